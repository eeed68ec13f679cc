#include "common/pubsub/subscriptions_handover.h"

#include "common/handover/state_coder.h"

/* A count of 0 ends the list. */
static bool
code_count(struct state_coder *coder, struct subscription_count *count)
{
	if (STATE_NUMBER(coder, count->count, UINT32_MAX) == 0)
		return false;
	STATE_NUMBER(coder, count->kind, SUBSCRIPTION_KINDS - 1);
	count->name = state_bytes(coder, count->name, UINT32_MAX);
	return !coder->has_failed;
}

void
subscriptions_encode(const struct subscriptions *subscriptions,
    enum subscriber whose, struct state_coder *coder)
{
	struct subscription_count count = {0};
	const uint64_t *counts;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		size_t place = 0;

		count.kind = kind;
		while (subscriptions_next(
		    subscriptions, kind, &place, &count.name, &counts)) {
			count.count = counts[whose];
			if (count.count > 0)
				(void)code_count(coder, &count);
		}
	}
	(void)code_count(coder, &(struct subscription_count){0});
}

bool
subscriptions_decode_next(
    struct state_coder *coder, struct subscription_count *out)
{
	return code_count(coder, out);
}

void
subscriptions_code_peer(struct subscriptions *totals, enum subscriber whose,
    struct subscriptions *peer, struct state_coder *coder)
{
	struct subscription_count count = {0};

	if (!coder->is_decoding) {
		subscriptions_encode(peer, whose, coder);
		return;
	}
	while (code_count(coder, &count))
		subscriptions_set_peer_count(
		    totals, whose, peer, count.kind, count.name, count.count);
}
