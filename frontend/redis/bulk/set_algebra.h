/*
 * set_algebra - unions, intersections and differences of sets and sorted sets.
 *
 * The result is produced in steps of bounded work, one chunk of one input at a
 * time. An intersection iterates over its smallest input and looks each member
 * up in the others, so its cost does not depend on their size. If the second
 * smallest is of a similar size, it loads the smallest and iterates over that
 * one. A difference iterates over its first input. It looks members up in
 * larger inputs, and loads smaller ones into one hash table. A union reads
 * every input once.
 *
 * A set may be an input of an operation on sorted sets: its members have the
 * score 1. Scores are aggregated in Redis's order, from the smallest input to
 * the largest, so that sums round as they do in Redis.
 *
 * Failure    That of value_view.h. A failed step changes nothing.
 * Ownership  The inputs are borrowed.
 */
#ifndef FRONTEND_REDIS_BULK_SET_ALGEBRA_H
#define FRONTEND_REDIS_BULK_SET_ALGEBRA_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/reader/value_chunks.h"

enum set_operation {
	SET_UNION,
	SET_INTERSECTION,
	SET_DIFFERENCE,
};

enum set_aggregate {
	SET_AGGREGATE_SUM,
	SET_AGGREGATE_MIN,
	SET_AGGREGATE_MAX,
};

struct set_input {
	struct value_view view;
	double weight;
};

struct set_expression {
	enum set_operation operation;
	enum set_aggregate aggregate;
	enum value_type type; /* of the result */
	const struct set_input *inputs;
	uint32_t input_count; /* at least 1 */
	uint64_t limit; /* an intersection ends after this many; 0: none */
};

struct set_algebra;

/* Estimates the bytes that are read; a lookup counts as a fixed number. */
uint64_t set_expression_cost(const struct set_expression *expression);

/*
 * `loaded_bytes` counts the inputs that concurrent operations hold in memory,
 * and must outlive the result. Beyond their budget, a slower way is chosen.
 */
struct set_algebra *set_algebra_create(
    const struct set_expression *expression, uint64_t *loaded_bytes);

/* Accepts NULL. */
void set_algebra_close(struct set_algebra *algebra);

/*
 * Appends the next elements of the result to `out`, possibly none, in no
 * particular order. A union is kept in memory until its last step.
 */
enum status set_algebra_next(struct set_algebra *algebra, struct buffer *out,
    struct error *err) MUST_CHECK;

/*
 * As set_algebra_next(), in bounded memory, for a caller that writes each step
 * into the collection `written` before the next one. A union may append a
 * member again, with a score that replaces the earlier one. A union of sorted
 * sets that fits the budget is loaded instead, and appended in order.
 */
enum status set_algebra_next_update(struct set_algebra *algebra,
    const struct value_view *written, struct buffer *out,
    struct error *err) MUST_CHECK;

struct set_progress {
	bool is_done;
	uint64_t count; /* of the elements that were appended */
	uint64_t cost; /* so far, as in set_expression_cost() */
	uint64_t kept_bytes; /* of the members that a union keeps in memory */
};

struct set_progress set_algebra_progress(const struct set_algebra *algebra);

#endif
