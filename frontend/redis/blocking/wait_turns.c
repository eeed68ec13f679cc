#include "frontend/redis/blocking/wait_turns.h"

#include <string.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/blocking/wait_table.h"

#define CHANNEL MESSAGES_OWN_PREFIX "waits"
#define GROUP_CHANNEL MESSAGES_OWN_PREFIX "group-waits"

#define CLAIMS_MAX 4096u

/* A claim has priority only if its client has waited this much longer. */
#define AHEAD_MS 100u

/* Aims to keep any client from waiting a second while others are served. */
#define OVERDUE_MS 800u

/* A claim from another worker. */
struct claim {
	unsigned database;
	struct buffer key;
	bool has_group;
	struct buffer group;
	uint64_t count; /* elements still to leave to that worker */
	uint64_t since_ms;
	/* At the time of the claim; it may have been served since. */
	uint64_t waited_ms;
	uint64_t end_ms;
	TAILQ_ENTRY(claim) link;
};

struct wait_turns {
	struct front *front;
	TAILQ_HEAD(, claim) claims; /* the oldest first */
	unsigned count;
	bool is_speaking;
	struct buffer text;
};

static void
claim_free(struct wait_turns *turns, struct claim *claim)
{
	TAILQ_REMOVE(&turns->claims, claim, link);
	turns->count--;
	buffer_deinit(&claim->key);
	buffer_deinit(&claim->group);
	mem_free(claim);
}

void
wait_turns_claim(struct wait_turns *turns, const struct wait_key *key,
    const struct wait_key *group, uint32_t count, uint64_t since_ms)
{
	struct message message = {.is_sharded = true,
	    .channel =
		slice_of_string(group != NULL ? GROUP_CHANNEL : CHANNEL)};

	if (turns->front->messages == NULL)
		return;
	buffer_clear(&turns->text, 4096);
	varint_append(&turns->text, key->named.space);
	varint_append(&turns->text, count);
	varint_append(&turns->text, loop_now_ms(turns->front->loop) - since_ms);
	if (group != NULL)
		sized_append(&turns->text, group->named.name);
	buffer_append_slice(&turns->text, key->named.name);
	message.text = buffer_slice(&turns->text);
	turns->is_speaking = true;
	messages_publish(turns->front->messages, &message);
	turns->is_speaking = false;
}

/*
 * Returns true if the claim has priority over a local client blocked since
 * `since_ms`. Elements left to a claimant stay unused until its pop arrives,
 * and under load all clients wait long. So the claimant must have waited twice
 * as long, or be overdue.
 */
static bool
goes_first(const struct claim *claim, uint64_t since_ms, uint64_t now_ms)
{
	return claim->since_ms + AHEAD_MS <= since_ms &&
	    (claim->waited_ms >= 2 * (now_ms - since_ms) ||
		now_ms - claim->since_ms >= OVERDUE_MS);
}

static bool
is_claim_for(const struct claim *claim, const struct wait_key *key,
    const struct wait_key *group)
{
	return claim->database == key->named.space &&
	    slice_equal(buffer_slice(&claim->key), key->named.name) &&
	    claim->has_group == (group != NULL) &&
	    (group == NULL ||
		slice_equal(buffer_slice(&claim->group), group->named.name));
}

uint64_t
wait_turns_leave(struct wait_turns *turns, const struct wait_key *key,
    const struct wait_key *group, uint64_t count, uint64_t since_ms)
{
	uint64_t now_ms = loop_now_ms(turns->front->loop);
	struct claim *claim = TAILQ_FIRST(&turns->claims);
	uint64_t left = 0;

	while (claim != NULL && left < count) {
		struct claim *next = TAILQ_NEXT(claim, link);
		uint64_t most = count - left;

		if (claim->end_ms <= now_ms || claim->count == 0) {
			claim_free(turns, claim);
		} else if (goes_first(claim, since_ms, now_ms) &&
		    is_claim_for(claim, key, group)) {
			most = claim->count < most ? claim->count : most;
			claim->count -= most;
			left += most;
		}
		claim = next;
	}
	return left;
}

bool
wait_turns_hear(struct wait_turns *turns, const struct message *message)
{
	uint64_t now_ms = loop_now_ms(turns->front->loop);
	bool has_group =
	    slice_equal(message->channel, slice_of_string(GROUP_CHANNEL));
	struct slice text = message->text;
	struct slice group = SLICE_EMPTY;
	struct claim *claim;
	uint64_t database;
	uint64_t waited_ms;
	uint64_t count;

	if (!message->is_sharded ||
	    (!has_group &&
		!slice_equal(message->channel, slice_of_string(CHANNEL))))
		return false;
	if (turns->is_speaking || !varint_take(&text, &database) ||
	    !varint_take(&text, &count) || !varint_take(&text, &waited_ms) ||
	    waited_ms > now_ms || (has_group && !sized_take(&text, &group)))
		return true;
	if (turns->count == CLAIMS_MAX)
		claim_free(turns, TAILQ_FIRST(&turns->claims));
	claim = mem_new(sizeof(*claim));
	claim->database = (unsigned)database;
	/* Leave twice as many: the claimant learns of some too late. */
	claim->count = 2 * count;
	claim->since_ms = now_ms - waited_ms;
	claim->waited_ms = waited_ms;
	claim->end_ms = now_ms + WAIT_CLAIM_MS;
	buffer_append_slice(&claim->key, text);
	claim->has_group = has_group;
	buffer_append_slice(&claim->group, group);
	TAILQ_INSERT_TAIL(&turns->claims, claim, link);
	turns->count++;
	return true;
}

struct wait_turns *
wait_turns_create(struct front *front)
{
	struct wait_turns *turns = mem_new(sizeof(*turns));

	turns->front = front;
	TAILQ_INIT(&turns->claims);
	return turns;
}

void
wait_turns_close(struct wait_turns *turns)
{
	if (turns == NULL)
		return;
	while (!TAILQ_EMPTY(&turns->claims))
		claim_free(turns, TAILQ_FIRST(&turns->claims));
	buffer_deinit(&turns->text);
	mem_free(turns);
}
