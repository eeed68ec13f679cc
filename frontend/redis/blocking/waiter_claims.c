#include "frontend/redis/blocking/waiter_claims.h"

#include "frontend/redis/blocking/wait_turns.h"
#include "frontend/redis/blocking/waiters_private.h"

/*
 * How long elements are left to another worker's claim, from when they are
 * visible: enough for it to see the change and send its pop.
 */
#define LEAVE_MS 4u

/* Delay before repeating a claim whose elements were missed. */
#define CLAIM_AGAIN_MS 50u

/* A claim is for at most this many clients. It is repeated for the others. */
#define CLAIM_CLIENTS_MAX 256u

static struct wait_key *
queue_of(struct wait_key *key, struct wait_key *group)
{
	return group != NULL ? group : key;
}

uint64_t
waiter_claims_share(struct waiters *waiters, struct wait_key *key,
    struct wait_key *group, uint64_t pushed)
{
	struct wait_key *queue = queue_of(key, group);
	const struct waiter *first = TAILQ_FIRST(&queue->places)->waiter;
	uint64_t left = wait_turns_leave(
	    waiters->turns, key, group, pushed, first->since_ms);

	queue->will_leave |= left > 0;
	/* A pop of several elements would also take those that were left. */
	if (first->count != 1 &&
	    (queue->will_leave || queue->left_until_ms != 0))
		return 0;
	return pushed - left;
}

/*
 * The key was written, and yet has nothing for the queue. If the oldest client
 * has waited WAIT_LONG_MS, other workers are starving it, so broadcast a claim
 * on the next elements.
 */
static void
claim_if_starving(
    struct waiters *waiters, struct wait_key *key, struct wait_key *group)
{
	struct wait_key *queue = queue_of(key, group);
	uint64_t now_ms = loop_now_ms(waiters->front->loop);
	const struct waiter *first = TAILQ_FIRST(&queue->places)->waiter;
	uint64_t waited_ms = now_ms - first->since_ms;
	uint64_t interval_ms = waited_ms < WAIT_LONG_MS + WAIT_CLAIM_MS
	    ? WAIT_CLAIM_MS
	    : CLAIM_AGAIN_MS;
	const struct blocked_key_link *place;
	uint32_t count = 0;

	if (first->reads || first->is_consumer != (group != NULL) ||
	    waited_ms < WAIT_LONG_MS ||
	    now_ms - queue->claimed_ms < interval_ms)
		return;
	/* The change feed reports keys, so the key also records a claim. */
	queue->claimed_ms = key->claimed_ms = now_ms;
	TAILQ_FOREACH(place, &queue->places, link) {
		if (count == CLAIM_CLIENTS_MAX ||
		    now_ms - place->waiter->since_ms < WAIT_LONG_MS)
			break;
		count++;
	}
	wait_turns_claim(waiters->turns, key, group, count, first->since_ms);
}

bool
waiter_claims_defer(struct waiters *waiters, struct wait_key *key,
    struct wait_key *group, uint64_t available)
{
	struct wait_key *queue = queue_of(key, group);
	uint64_t now_ms = loop_now_ms(waiters->front->loop);

	if (available == 0) {
		queue->left_until_ms = 0;
		if (key->has_news)
			claim_if_starving(waiters, key, group);
		return false;
	}
	/* The elements may have arrived at a third worker. */
	if (key->has_news && queue->left_until_ms == 0 && !queue->will_leave)
		queue->will_leave =
		    wait_turns_leave(waiters->turns, key, group, 1,
			TAILQ_FIRST(&queue->places)->waiter->since_ms) > 0;
	/* Further pushes do not extend the time, so no element stays unused. */
	if (queue->left_until_ms == 0 && queue->will_leave)
		queue->left_until_ms = now_ms + LEAVE_MS;
	queue->will_leave = false;
	if (queue->left_until_ms <= now_ms) {
		queue->left_until_ms = 0;
		return false;
	}
	wait_table_note(&waiters->table, key);
	if (!loop_timer_is_running(waiters->later))
		loop_timer_start(waiters->later, queue->left_until_ms - now_ms);
	return true;
}
