/*
 * delivery_budget - keeps XREADGROUP and XAUTOCLAIM within the limits of a
 * batch, however far behind their consumers are.
 *
 * storaged delivers up to DELIVERY_BYTES_MAX from each stream, and refuses a
 * group that returns and rewrites over 64 MiB in all. A consumer of many
 * streams would repeat such a command for ever. So the frontend measures what
 * the encoded deliveries would do, and lowers their counts. That needs no new
 * log format.
 *
 * The measurement reads this node's store, which may lack recent writes. If
 * storaged then refuses the command, the client's retry sees those writes.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STREAMS_DELIVERY_BUDGET_H
#define FRONTEND_REDIS_COMMANDS_STREAMS_DELIVERY_BUDGET_H

#include <stdbool.h>
#include <stddef.h>

#include "common/engine/command/batch.h"

struct tcp_store;

/* The deliveries of one request so far. Zeroed: none. */
struct delivery_budget {
	size_t spent_bytes; /* of entries and pending records */
	size_t reply_bytes; /* an estimate, which includes XCLAIM */
};

/* Returns false if the batch has no command on a consumer group. */
static inline bool
delivery_budget_is_needed(const struct batch_builder *batch)
{
	return (batch->end.features & FEATURE_GROUPS) != 0;
}

/*
 * Fits the deliveries among the groups after `begun` into the budget, and
 * charges them. Returns false, and changes nothing, if store->ask() would have
 * to wait for the disk. A stream that cannot be read is left to storaged.
 */
bool delivery_budget_apply(struct delivery_budget *budget,
    const struct tcp_store *store, struct batch_builder *batch,
    const struct batch_mark *begun) MUST_CHECK;

/* As delivery_budget_apply(), but waits for the disk. */
void delivery_budget_apply_blocking(struct delivery_budget *budget,
    const struct tcp_store *store, struct batch_builder *batch,
    const struct batch_mark *begun);

#endif
