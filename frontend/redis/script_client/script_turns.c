#include "frontend/redis/script_client/script_turns.h"

#include "common/base/arithmetic.h"
#include "common/protocols/workers/script_message.h"

#define TURN_NS 5000000U

/* A connection counts as alone this long after the last script of another. */
#define SHARED_MS 1000U

void
script_turns_note_call(
    struct script_turns *turns, uint64_t client, uint64_t now_ms)
{
	if (turns->last_client != 0 && turns->last_client != client)
		turns->shared_end_ms = now_ms + SHARED_MS;
	turns->last_client = client;
}

void
script_turns_note_round(struct script_turns *turns, uint32_t count,
    uint64_t took_ns, uint64_t commit_ns)
{
	/* Each turn needs a commit, which should not take most of the time. */
	uint64_t turn_ns = u64_max(TURN_NS, 2 * commit_ns);
	uint32_t fitting = (uint32_t)u64_min(
	    u64_max(count * turn_ns / (took_ns + 1), 1), SCRIPTS_MAX);

	/* A short round is mostly message passing, so it lowers nothing. */
	if (took_ns > turn_ns || (turns->share != 0 && fitting > turns->share))
		turns->share = fitting;
}

uint32_t
script_turns_share(const struct script_turns *turns, uint64_t now_ms)
{
	return turns->share != 0 && now_ms < turns->shared_end_ms ? turns->share
								  : SCRIPTS_MAX;
}
