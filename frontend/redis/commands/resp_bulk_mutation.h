/*
 * resp_bulk_mutation - SADD, HSET, ZADD, RPUSH, XACK and their siblings with
 * very many arguments.
 *
 * storaged counts each bucket and tree node that a group rewrites, and refuses
 * the group at 64 MiB. These functions estimate that cost. If it is too high, a
 * transaction worker has the mutation applied to a copy of the collection, in
 * many groups (resp_staged.h).
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_BULK_MUTATION_H
#define FRONTEND_REDIS_COMMANDS_RESP_BULK_MUTATION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/limits.h"
#include "frontend/redis/commands/resp_handlers.h"

/* HSET and its siblings are small with at most this many short arguments. */
#define BULK_ARGUMENTS_MIN 16U

/* The bytes that one group may rewrite, less a margin for estimation error. */
#define REWRITTEN_BYTES_MAX ((uint64_t)BATCH_EXPANSION_BYTES_MAX / 4 * 3)

/*
 * A collection is rebuilt by choice only if it is at most this many times as
 * large as the change.
 */
#define REBUILD_RATIO_MAX 4U

struct value_view;

/* Returns true if the arguments are long enough for a bulk write. */
bool resp_has_long_arguments(const struct resp_call *call);

/* Returns false if the row and the arguments show that the write is small. */
static inline bool
resp_may_be_bulk(const struct resp_call *call)
{
	uint64_t flags = call->command->flags;

	if ((flags & CMD_BULK_BY_ARGUMENTS) == 0)
		return (flags & CMD_BULK_BY_VALUE) != 0;
	return call->count > BULK_ARGUMENTS_MIN ||
	    (call->count > 4 && resp_has_long_arguments(call));
}

/* A larger request takes the write route, which refuses it if it must. */
bool resp_has_memory_to_offload(uint64_t bytes);

/* Returns true if the call, applied to `view`, needs a transaction worker. */
bool resp_has_bulk_arguments(const struct resp_call *call,
    const struct value_view *view, bool has_pending_writes);

/*
 * Applies a mutation to a copy of the key at argument 1. Returns false, and
 * does nothing, outside a transaction worker or if it can be applied in place.
 */
bool resp_bulk_mutate(
    struct resp_call *call, struct slice mutation, enum answer *answer);

#endif
