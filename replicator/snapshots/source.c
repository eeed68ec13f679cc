#include "replicator/snapshots/source.h"

#include "replicator/node/replicator.h"

#define DISTANT_NS 10000000

bool
source_is_distant(const struct replicator_member *member)
{
	return member->link.round_trip_ns >= DISTANT_NS;
}

static bool
is_available(const struct replicator_member *member)
{
	return !member->is_self && member->link.is_up &&
	    member->hello->health == STORE_SOUND;
}

uint64_t
source_pick(const struct replicator_member *members, size_t count,
    uint64_t leader, unsigned attempt)
{
	uint64_t sources[CONFIGURATION_SERVERS_MAX + 1];
	size_t source_count = 0;
	bool has_leader = leader != 0;
	bool is_leader_distant = false;

	for (size_t i = 0; i < count; i++) {
		if (members[i].server->id != leader)
			continue;
		has_leader = !members[i].is_self &&
		    members[i].hello->health == STORE_SOUND;
		is_leader_distant = source_is_distant(&members[i]);
	}
	for (size_t i = 0; i < count && is_leader_distant; i++)
		if (is_available(&members[i]) &&
		    !source_is_distant(&members[i]))
			sources[source_count++] = members[i].server->id;
	if (has_leader)
		sources[source_count++] = leader;
	for (size_t i = 0; i < count; i++)
		if (is_available(&members[i]) &&
		    members[i].server->id != leader &&
		    (!is_leader_distant || source_is_distant(&members[i])))
			sources[source_count++] = members[i].server->id;
	return source_count == 0 ? 0 : sources[attempt % source_count];
}
