/*
 * resp_staged - how a command in a transaction worker stores a large
 * collection (bulk/README.md).
 *
 * The command describes the collection by a recipe. On the first run
 * resp_staged_find() requests a build and aborts the transaction. When the
 * transaction runs again, it finds the finished collection, and the command
 * only has to move it to its key.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_STAGED_H
#define FRONTEND_REDIS_COMMANDS_RESP_STAGED_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/command.h"
#include "frontend/redis/bulk/recipe.h"
#include "frontend/redis/bulk/staged_value.h"
#include "frontend/redis/commands/resp_handlers.h"

#define RESP_UNCOMMITTED_SEQUENCE                                            \
	"a write has no sequence before it commits; send KV.SEQUENCE after " \
	"the transaction"

struct function_compiler;

/* The state of one run of a transaction, kept by the worker. */
struct resp_staging {
	uint32_t client;
	const struct function_compiler *compiler; /* for FUNCTION LOAD */
	const volatile sig_atomic_t *is_stopped; /* by scripts.timeout */
	bool is_forbidden; /* the frontend will not build for it */
	bool is_disk_short;
	/* Other transactions have written to the overlay before this one. */
	bool follows_others;
	uint32_t used_count; /* of staged values */
	/* Not empty: the transaction is aborted, and waits for this build. */
	struct buffer request;
	/*
	 * A command sets `has_fallback` if it can be staged instead. If its
	 * group is too large, the worker sets `needs_fallback` and runs it
	 * again.
	 */
	bool has_fallback;
	bool needs_fallback;
	/* KV.SEQUENCE has met an uncommitted write, which has no sequence. */
	bool needs_sequence;
	/*
	 * If not 0, the queued group only replaces its key with this number of
	 * elements, which is also the reply.
	 */
	uint64_t stored_count;
};

struct staged_value {
	struct staged_key receipt_key;
	struct build_receipt receipt;
	uint64_t count; /* of its elements */
};

/* Returns true if a collection is too large to be written by one group. */
bool resp_staged_is_large(uint64_t count, uint64_t bytes);

/* Returns true if each element fits in a mutation. */
bool resp_are_elements_small(struct packed value);

/* Returns the target that replaces a collection, and keeps its deadline. */
struct command resp_staged_replacement(
    const struct resp_call *call, const struct value_view *view);

/*
 * Returns false outside a transaction worker, if the recipe is too large to
 * send, and if the transaction itself has changed a large input: a frontend
 * cannot read those changes.
 */
bool resp_staged_is_possible(
    const struct resp_call *call, const struct recipe *recipe);

/*
 * Finds the collection that was built for a possible recipe. Returns false
 * after writing an error; if there is no such collection, it has also requested
 * the build.
 */
bool resp_staged_find(struct resp_call *call, const struct recipe *recipe,
    struct staged_value *out);

/*
 * Queues the group that makes `value` the value of a key. `target` has the key,
 * its conditions and its expiry, as a PUT would. With NULL, the group only
 * discards the value.
 */
enum answer resp_staged_queue_move(struct resp_call *call,
    const struct staged_value *value, const struct command *target);

/*
 * Finds the collection and queues its move. PENDING_COUNT and PENDING_LENGTH
 * reply with the number of its elements.
 */
enum answer resp_staged_store(struct resp_call *call,
    const struct recipe *recipe, const struct command *target);

#endif
