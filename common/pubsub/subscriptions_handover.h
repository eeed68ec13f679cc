/* subscriptions_handover - passes a table of subscriptions to a successor. */
#ifndef COMMON_PUBSUB_SUBSCRIPTIONS_HANDOVER_H
#define COMMON_PUBSUB_SUBSCRIPTIONS_HANDOVER_H

#include "common/pubsub/subscriptions.h"

struct state_coder;

struct subscription_count {
	enum subscription kind;
	struct slice name;
	uint64_t count;
};

/* Encodes the names for which `whose` has a count. */
void subscriptions_encode(const struct subscriptions *subscriptions,
    enum subscriber whose, struct state_coder *coder);

/* Returns false after the last of those names. */
bool subscriptions_decode_next(
    struct state_coder *coder, struct subscription_count *out);

/* Encodes a peer's table, or decodes it and adds it to the totals. */
void
subscriptions_code_peer(struct subscriptions *totals, enum subscriber whose,
    struct subscriptions *peer, struct state_coder *coder);

#endif
