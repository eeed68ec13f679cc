#include "replicator/node/transfer_target.h"

#include "common/ipc/cluster_report.h"
#include "replicator/node/replicator.h"

/* Each outweighs all before it; the lowest are those of space_state.h. */
#define BURDEN_UNSOUND 4u
#define BURDEN_BEHIND 8u
/* Who is elected needs its own vote on disk first. */
#define BURDEN_HANGS 16u

static unsigned
burden_of(const struct replicator_member *member, unsigned patience_ms)
{
	unsigned burden = member->hello->space;

	if (member->hello->health != STORE_SOUND)
		burden += BURDEN_UNSOUND;
	if (member->lag_bytes > TRANSFER_LAG_BYTES_MAX ||
	    member->store_lag_ms > CLUSTER_STORE_LAG_MS_MAX)
		burden += BURDEN_BEHIND;
	if (member->hello->disk_wait_ms > patience_ms)
		burden += BURDEN_HANGS;
	return burden;
}

/* Of two that could lead; `b` may be NULL. */
static bool
is_before(const struct replicator_member *a, const struct replicator_member *b,
    unsigned patience_ms)
{
	unsigned burden = burden_of(a, patience_ms);

	if (b == NULL || burden != burden_of(b, patience_ms))
		return b == NULL || burden < burden_of(b, patience_ms);
	if (replicator_member_is_current(a) != replicator_member_is_current(b))
		return replicator_member_is_current(a);
	if (a->hello->leader_priority != b->hello->leader_priority)
		return a->hello->leader_priority > b->hello->leader_priority;
	return a->match_index > b->match_index;
}

static bool
is_preferred(const struct replicator_member *member,
    const struct replicator_member *leader, unsigned patience_ms)
{
	return burden_of(member, patience_ms) == 0 &&
	    replicator_member_is_current(member) &&
	    member->hello->leader_priority > leader->hello->leader_priority;
}

uint64_t
transfer_target_pick(const struct replicator_member *members, size_t count,
    unsigned patience_ms, enum transfer_choice choice)
{
	const struct replicator_member *target = NULL;
	const struct replicator_member *leader = NULL;
	unsigned limit = BURDEN_HANGS; /* the target has less to bear */

	for (size_t i = 0; i < count; i++) {
		unsigned burden = burden_of(&members[i], patience_ms);

		if (!members[i].is_self)
			continue;
		leader = &members[i];
		if (choice == TRANSFER_TO_BETTER && burden < limit)
			limit = burden;
	}
	for (size_t i = 0; i < count; i++) {
		const struct replicator_member *member = &members[i];

		if (!member->is_self && member->is_up &&
		    member->server->role == SERVER_VOTER &&
		    burden_of(member, patience_ms) < limit &&
		    is_before(member, target, patience_ms))
			target = member;
	}
	if (target == NULL ||
	    (choice == TRANSFER_TO_PREFERRED &&
		(leader == NULL || !is_preferred(target, leader, patience_ms))))
		return 0;
	return target->server->id;
}
