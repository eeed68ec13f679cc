/*
 * resp_ordered - helpers shared by the list, sorted set and stream commands.
 *
 * Reads descend the tree of elements in place, as it is stored. Writes become
 * an ELEMENTS command (common/engine/types/ordered_change.h). An absent key is
 * treated as an empty value.
 */
#ifndef FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_ORDERED_H
#define FRONTEND_REDIS_COMMANDS_COLLECTIONS_RESP_ORDERED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"

/*
 * Opens the value of the key at argument `index`. It is valid until the call
 * ends. Returns false on an error or a wait: the caller then returns
 * resp_unread().
 */
bool resp_open_ordered(struct resp_call *call, uint32_t index,
    enum value_type type, struct value_tree *out);

/* Where a visitor of elements writes: to `out`, from `mark` on. */
struct resp_collection {
	bool (*add)(
	    void *context, uint64_t rank, const struct element *element);
	void *context;
	const struct buffer *out;
	size_t mark;
};

/* As tree_visit(), but fails at RESP_COLLECTED_BYTES_MAX of output. */
enum status
resp_collect(const struct tree *tree, const struct tree_range *range,
    const struct resp_collection *collection, struct error *err) MUST_CHECK;

/* Whether they are few enough for this worker. False: another one replies. */
bool resp_may_read(
    struct resp_call *call, const struct value_tree *value, uint64_t count);

/* An index that counts from the end where it is negative, as Redis has it. */
struct resp_span {
	int64_t first;
	int64_t last;
};

/* Which ranks they are: from `from` up to, not including, `end`. */
struct tree_range resp_span_range(struct resp_span span, uint64_t count);

/* Queues what the change says, for the key of argument 1. */
enum answer
resp_queue_change(struct resp_call *call, const struct ordered_change *change);

/*
 * As resp_queue_change(), with the arguments from `first` on as elements,
 * without values.
 */
enum answer resp_queue_change_of(struct resp_call *call,
    const struct ordered_change *change, uint32_t first);

/* BLPOP and its like, without the timeout and without waiting. */
enum answer resp_pop_first(struct resp_call *call);

/*
 * Takes an argument that is LEFT or RIGHT, of sorted sets MIN or MAX; false
 * after writing the error.
 */
bool resp_take_end(struct resp_call *call, uint32_t index, bool *is_last);

#endif
