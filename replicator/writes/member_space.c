#include "replicator/writes/member_space.h"

#include "common/ipc/lease_page.h"
#include "common/os/clock.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/admission.h"
#include "replicator/writes/writes.h"

void
member_space_judge(const struct writes_options *options, size_t quorum,
    struct admission *admission)
{
	struct admission_member members[CONFIGURATION_SERVERS_MAX];
	struct replicator_member member;
	struct lease_voters voters = {.quorum_size = (unsigned)quorum};
	struct space_room room = options->find_room(options->context);
	size_t count = 0;

	/* A member that waits for a snapshot applies nothing to learn it. */
	replicator_note_space(options->replicator, room.state);
	replicator_note_drain_room(options->replicator, room.drain_bytes);
	for (size_t i = 0; replicator_member(options->replicator, i, &member);
	     i++) {
		members[count++] = (struct admission_member){
		    .name = member.server->name,
		    .space = member.hello->space,
		    .drain_bytes = hello_drain_bytes(member.hello),
		    .is_voter = member.server->role == SERVER_VOTER,
		    .is_up = member.is_up,
		    .is_self = member.is_self,
		};
		if (member.server->role != SERVER_VOTER)
			continue;
		voters.count++;
		voters.down_count += !member.is_up;
		if (member.is_self)
			voters.own_id = member.server->id;
	}
	lease_page_set_voters(options->lease_page, &voters);
	/*
	 * A member that followed until its disk was full could never compact
	 * again. It falls behind earlier, if the cluster can do without it.
	 */
	replicator_pause_log(options->replicator,
	    room.is_for_compaction &&
		admission_can_spare_self(members, count, quorum));
	admission_judge(admission, members, count, quorum,
	    clock_monotonic_ms(options->clock));
}

void
member_space_publish(const struct writes_options *options,
    const struct admission *admission, bool has_quorum)
{
	enum lease_refusal refusal =
	    has_quorum ? LEASE_REFUSAL_NONE : LEASE_REFUSAL_NO_LEADER;

	if (admission->space != SPACE_OK)
		refusal = LEASE_REFUSAL_NO_SPACE;
	lease_page_set_drain_bytes(
	    options->lease_page, admission->quorum_drain_bytes);
	lease_page_set_refusal(options->lease_page, refusal);
}
