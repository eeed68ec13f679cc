/*
 * resp_scores - what the commands on sorted sets share: scores as text, and
 * ranges.
 *
 * An absent key is a set without members.
 */
#ifndef FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_SCORES_H
#define FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_SCORES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/sorted_set.h"
#include "frontend/redis/commands/collections/resp_ordered.h"

/*
 * Parses what strtod() accepts, up to a NUL, and leaves its errno. Returns
 * false if the text is not a number, or has trailing characters.
 */
bool resp_parse_number(struct slice text, double *out);

/* Parses a score. Returns false if Redis would reject the text. */
bool resp_parse_score(struct slice text, double *out);

/*
 * Parses the score at argument `index`. Returns false after writing the error.
 */
bool resp_take_score(struct resp_call *call, uint32_t index, double *out);

/* Adds a member with its score to a list. */
void resp_add_scored(struct buffer *list, struct slice member, double score);

/*
 * Stores the `count` encoded members in `row` as the whole value of the key at
 * argument `index`, and replies with their number. Frees `row`.
 */
enum answer resp_store_scored(
    struct resp_call *call, uint32_t index, struct buffer *row, uint32_t count);

/* Finds a member of the set at an argument; false as resp_open_ordered(). */
bool resp_find_score(struct resp_call *call, uint32_t index,
    const struct value_tree *set, struct slice member, double *score,
    bool *found);

struct resp_score {
	double score;
	bool found;
};

/*
 * Finds the members from argument 2 on, in the set of argument 1. Returns NULL
 * where resp_find_score() would return false.
 */
const struct resp_score *resp_find_scores(struct resp_call *call);

/* How a range is specified. */
enum range_kind {
	RANGE_BY_RANK,
	RANGE_BY_SCORE,
	RANGE_BY_MEMBER,
	RANGE_ANY, /* as the options say, also whether it is backwards */
	RANGE_TO_STORE, /* the same, but no scores are asked for */
};

/* A range as given in a command. Its bounds are borrowed from the arguments. */
struct resp_range {
	struct sorted_set_range range;
	uint8_t scores[2][SCORE_BYTES]; /* of its places */
	bool may_have_scores;
	bool has_scores; /* WITHSCORES */
	/* The arguments of LIMIT: */
	int64_t offset; /* negative: past the end */
	int64_t limit; /* negative: all */
};

/*
 * Takes the bounds in two arguments, the first of which is the lower one; false
 * after it has written the error.
 */
bool resp_take_bounds(struct resp_call *call, uint32_t first, uint32_t last,
    enum range_kind kind, struct resp_range *out);

/*
 * Like resp_take_bounds(), for a range at argument `index` and the options
 * after it. Unless the kind is RANGE_ANY, the caller sets the direction.
 */
bool resp_take_range(struct resp_call *call, uint32_t index,
    enum range_kind kind, struct resp_range *range);

/* Parses the range of a ZREMRANGEBY command; false after writing the error. */
bool resp_parse_removed_range(struct resp_call *call, struct resp_range *out);

#endif
