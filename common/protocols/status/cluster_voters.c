#include "common/protocols/status/cluster_voters.h"

#include "common/codec/json_field.h"

struct voters
cluster_count_voters(const json_t *status)
{
	const json_t *members = json_object_get(status, "members");
	struct voters voters = {0};
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		if (!field_is(member, "role", "voter"))
			continue;
		voters.count++;
		voters.up += field_is_true(member, "up");
		voters.with_room += field_is_true(member, "up") &&
		    !field_is(member, "space", "soft") &&
		    !field_is(member, "space", "hard");
	}
	voters.majority = voters.count / 2 + 1;
	voters.needed = (size_t)field_number(status, "quorum_size");
	if (voters.needed < voters.majority)
		voters.needed = voters.majority;
	return voters;
}

bool
cluster_takes_writes(const json_t *status)
{
	struct voters voters = cluster_count_voters(status);

	return !field_is_true(status, "removed") &&
	    !field_is(status, "leader", "") &&
	    field_is(status, "write_refusal", "") &&
	    voters.with_room >= voters.needed;
}

/* A node that lags may not know yet that its leader is a voter. */
bool
cluster_is_voter(const json_t *status, const json_t *member)
{
	return field_is(member, "role", "voter") ||
	    field_is(member, "name", field_text(status, "leader"));
}

bool
cluster_advertises(const json_t *status, const json_t *member)
{
	const json_t *other;
	size_t i;

	if (cluster_is_voter(status, member))
		return true;
	json_array_foreach(json_object_get(status, "members"), i, other)
	{
		if (field_is_true(other, "self"))
			return !field_is(other, "role", "voter");
	}
	return false;
}
