#include <stdio.h>
#include <string.h>

#include "kvctl/cluster/cluster_advice.h"
#include "common/protocols/status/cluster_voters.h"
#include "tests/support/suite.h"

#define NOW_S 1700000000

#define AWAY(name)                                                           \
	name " is unreachable: start it or, if its disk is lost, run kvctl " \
	     "cluster remove " name "\n"

/* Members as "a+ b- c~": up, away, and up but no voter. */
static json_t *
make_members(const char *text)
{
	static const char *const ups[] = {"true", "false", "true"};
	json_t *members = json_array();
	char member[200];

	for (; text[0] != '\0'; text += text[2] == ' ' ? 3 : 2) {
		size_t how = (size_t)(strchr("+-~", text[1]) - "+-~");

		snprintf(member, sizeof(member),
		    "{\"name\":\"%c\",\"up\":%s,\"role\":\"%s\","
		    "\"version\":\"1\"}",
		    text[0], ups[how], how == 2 ? "standby" : "voter");
		json_array_append_new(members, json_loads(member, 0, NULL));
	}
	return members;
}

static json_t *
make_status(const char *role, const char *leader, const char *members)
{
	return json_pack("{s:s,s:s,s:s,s:s,s:o,s:[]}", "node", "a", "role",
	    role, "leader", leader, "store", "up", "members",
	    make_members(members), "troubles");
}

/* Takes the status. */
static void
expect(json_t *status, const char *advice)
{
	struct buffer out = {0};

	CU_ASSERT_PTR_NOT_NULL_FATAL(status);
	cluster_advice(status, NOW_S, &out);
	buffer_append_byte(&out, 0);
	CU_ASSERT_STRING_EQUAL((char *)buffer_slice(&out).data, advice);
	buffer_deinit(&out);
	json_decref(status);
}

static void
a_cluster_that_is_well_needs_none(void)
{
	expect(make_status("leader", "a", "a+ b+ c+"), "");
	expect(make_status("leader", "a", "a+"), "");
	expect(make_status("leader", "a", "a+ b+ c+ d~ e~ f~"), "");
}

static void
a_lost_node_is_named_with_what_it_means(void)
{
	expect(make_status("leader", "a", "a+ b+ c-"),
	    "2 of the 3 voters are up: if one more fails, writes become "
	    "unavailable\n" AWAY("c"));
	expect(make_status("leader", "a", "a+ b+ c+ d+ e-"), AWAY("e"));
}

static void
a_certificate_that_ends_soon_is_to_be_renewed(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+ d+");
	json_t *members = json_object_get(status, "members");
	static const long long left_s[] = {7 * 86400, 7200, -1};

	for (size_t i = 0; i < 3; i++)
		json_object_set_new(json_array_get(members, i),
		    "certificate_end_s", json_integer(NOW_S + left_s[i]));
	expect(status,
	    "the certificate of b expires in 2 hours: renew that node's "
	    "cluster.tls_... files; they are reloaded automatically\n"
	    "the certificate of c has expired: renew that node's "
	    "cluster.tls_... files; they are reloaded automatically\n");
}

/* Whoever believed that it is lost would remove it. */
static void
who_is_refused_for_its_certificate_is_not_called_lost(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+ d- e-");
	json_t *members = json_object_get(status, "members");

	json_object_set_new(json_array_get(members, 3), "certificate_end_s",
	    json_integer(NOW_S - 1));
	json_object_set_new(status, "troubles",
	    json_pack("[{s:s,s:s,s:s}]", "peer", "e", "kind", "tls", "text",
		"has not answered: no TLS between these two: ..."));
	json_incref(status);
	expect(status,
	    "3 of the 5 voters are up: if one more fails, writes become "
	    "unavailable\n"
	    "the certificate of d has expired: renew that node's "
	    "cluster.tls_... files; they are reloaded automatically\n"
	    "a reports about e: it has not answered: no TLS between these two: "
	    "...\n");
	CU_ASSERT_FALSE(
	    cluster_is_refused(status, json_array_get(members, 1), NOW_S));
	CU_ASSERT_TRUE(
	    cluster_is_refused(status, json_array_get(members, 3), NOW_S));
	CU_ASSERT_TRUE(
	    cluster_is_refused(status, json_array_get(members, 4), NOW_S));
	json_decref(status);
}

/* It answers, and yet is to be replaced. */
static void
who_came_back_with_an_older_disk_is_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+ d-");

	json_object_set_new(
	    json_array_get(json_object_get(status, "members"), 3), "lost_index",
	    json_integer(2000));
	expect(status,
	    "3 of the 4 voters are up: if one more fails, writes become "
	    "unavailable\n"
	    "d restarted with an older copy of its disk, lacks some of the "
	    "entries up to 2000 that it had acknowledged, and is excluded: run "
	    "kvctl cluster remove d, start it with a new, empty -data-dir, and "
	    "run kvctl cluster add d --voter\n");
}

/* One with data of its own is not to be taken in, and lose them. */
static void
a_stranger_with_other_data_is_not_to_be_added(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");

	json_object_set_new(status, "strangers",
	    json_pack("[{s:s,s:s,s:I}]", "name", "d", "data", "other",
		"written_ms", (json_int_t)86400000));
	json_object_set_new(status, "written_ms", json_integer(60000));
	expect(status,
	    "d has its own data, last written 1970-01-02 00:00 UTC; the "
	    "cluster was created from data last written 1970-01-01 00:01 UTC: "
	    "if that data is not needed, start d with a new, empty "
	    "-data-dir\n");
}

static void
writes_need_a_leader_and_enough_voters_with_room(void)
{
	static const struct {
		const char *leader;
		const char *members;
		const char *space; /* of b */
		bool are_taken;
	} cases[] = {
	    {"a", "a+ b+ c+", "ok", true},
	    {"a", "a+ b+ c-", "ok", true},
	    {"a", "a+ b+ c-", "soft", false},
	    {"a", "a+ b- c-", "ok", false},
	    {"", "a+ b+ c-", "ok", false},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		json_t *status =
		    make_status("leader", cases[i].leader, cases[i].members);

		json_object_set_new(
		    json_array_get(json_object_get(status, "members"), 1),
		    "space", json_string(cases[i].space));
		CU_ASSERT_EQUAL(
		    cluster_takes_writes(status), cases[i].are_taken);
		json_decref(status);
	}
}

static void
without_a_leader_it_says_how_many_are_needed(void)
{
	expect(make_status("candidate", "", "a+ b- c-"),
	    "there is no leader, so writes are unavailable: 1 of the 3 voters "
	    "are up as seen by a, and 2 are needed\n"
	    "if the other voters are permanently lost, run kvctl cluster "
	    "recover DIR on a surviving node\n"
	    "b is unreachable: start it\n"
	    "c is unreachable: start it\n");
	expect(make_status("candidate", "", "a+ b+ c-"),
	    "there is no leader, so writes are unavailable: 2 of the 3 voters "
	    "are up as seen by a, and 2 are needed\n"
	    "c is unreachable: start it\n");
}

static void
versions_that_differ_are_told(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");
	json_t *member = json_array_get(json_object_get(status, "members"), 1);

	json_object_set_new(member, "version", json_string("2"));
	expect(status,
	    "b runs version 2, but a runs 1: install the same version on "
	    "both\n");
}

static void
a_disk_that_hangs_is_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");
	json_t *member = json_array_get(json_object_get(status, "members"), 1);

	json_object_set_new(member, "disk_wait_ms", json_integer(750));
	json_incref(status);
	expect(status, "");
	json_object_set_new(member, "disk_wait_ms", json_integer(3750));
	expect(status,
	    "the disk of b has not responded for 3 s: check the disk; until it "
	    "responds, requests to that node time out, and the other nodes "
	    "continue without it\n");
}

static void
disks_without_room_are_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");
	const json_t *members = json_object_get(status, "members");

	json_object_set_new(
	    json_array_get(members, 0), "space", json_string("ok"));
	json_object_set_new(
	    json_array_get(members, 1), "space", json_string("hard"));
	json_incref(status);
	expect(status,
	    "the disk of b is full: free some space; until then that node "
	    "accepts no writes and may lag, and afterwards it resumes "
	    "automatically\n");
	json_object_set_new(
	    json_array_get(members, 2), "space", json_string("soft"));
	expect(status,
	    "1 of the 3 voters have free disk space, and 2 are needed: writes "
	    "are refused, except possibly deletes\n"
	    "the disk of b is full: free some space; until then that node "
	    "accepts no writes and may lag, and afterwards it resumes "
	    "automatically\n"
	    "the disk of c is low on space: free some space, or delete keys\n");
}

static void
who_holds_other_data_is_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");
	const json_t *members = json_object_get(status, "members");

	json_object_set_new(
	    json_array_get(members, 0), "data", json_string("equal"));
	json_object_set_new(
	    json_array_get(members, 1), "data", json_string("wrong"));
	json_object_set_new(
	    json_array_get(members, 2), "data", json_string("unclear"));
	expect(status,
	    "b has data that differs from the majority: it will repair its "
	    "data from a peer automatically; if it does not, see its log\n"
	    "the data of c differs from other nodes, and no majority agrees: "
	    "make a checkpoint of each node, and compare their kvctl db dump "
	    "output\n");
}

static void
who_heals_is_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+");
	const json_t *members = json_object_get(status, "members");

	json_object_set_new(
	    json_array_get(members, 0), "health", json_string("sound"));
	json_object_set_new(
	    json_array_get(members, 1), "health", json_string("healing"));
	json_object_set_new(
	    json_array_get(members, 2), "health", json_string("waiting"));
	expect(status,
	    "b has damaged tables: it is repairing its data from a peer\n"
	    "c has damaged tables: it will repair its data from a peer "
	    "automatically; if it does not, see its log\n");
}

static void
what_a_node_says_of_its_peers_is_told_once(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+ d- e+");

	json_object_set_new(status, "troubles",
	    json_pack("[{s:s,s:s,s:s},{s:s,s:s,s:s}]", "peer", "d", "kind",
		"silent", "text", "has not answered", "peer", "x", "kind",
		"other", "text", "belongs to another cluster"));
	expect(status,
	    AWAY("d") "a reports about x: it belongs to another cluster\n");
}

static void
the_kind_of_a_trouble_overrides_its_text(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c+ d- e-");
	json_t *members = json_object_get(status, "members");

	json_object_set_new(status, "troubles",
	    json_pack("[{s:s,s:s,s:s},{s:s,s:s,s:s}]", "peer", "d", "kind",
		"silent", "text", "says no TLS or other word", "peer", "e",
		"kind", "tls", "text", "has not answered"));
	CU_ASSERT_FALSE(
	    cluster_is_refused(status, json_array_get(members, 3), NOW_S));
	CU_ASSERT_TRUE(
	    cluster_is_refused(status, json_array_get(members, 4), NOW_S));
	json_decref(status);
}

static void
a_node_that_waits_for_others_says_so(void)
{
	json_t *status = make_status("forming", "", "");

	json_object_set_new(status, "troubles",
	    json_pack("[{s:s,s:s,s:s}]", "peer", "b", "kind", "silent", "text",
		"has not answered"));
	expect(status,
	    "a is not in a cluster yet: it forms one when all its configured "
	    "peers respond and agree; to join an existing cluster, run kvctl "
	    "cluster add a on a member\n"
	    "a reports about b: it has not answered\n");
}

static void
who_could_join_or_vote_is_named(void)
{
	json_t *status = make_status("leader", "a", "a+ d~");
	json_t *standby = json_array_get(json_object_get(status, "members"), 1);
	json_t *others = make_members("b+ c+");

	json_object_set_new(standby, "lag_ms", json_integer(5000));
	json_object_set_new(standby, "match_index", json_integer(700));
	json_object_set_new(status, "strangers",
	    json_pack("[{s:s,s:s}]", "name", "x", "address", "h:1"));
	json_incref(status);
	expect(
	    status, "x, at h:1, is waiting to join: run kvctl cluster add x\n");
	json_object_set_new(standby, "lag_ms", json_integer(80));
	json_object_del(status, "strangers");
	json_incref(status);
	expect(status,
	    "d has caught up, but is not a voter: run kvctl cluster promote "
	    "d\n");

	/* Three voters need no fourth. */
	json_array_extend(json_object_get(status, "members"), others);
	json_decref(others);
	expect(status, "");
	expect(make_status("leader", "a", "a+ b+ c+ d+ e+ f+"),
	    "six voters stop if three fail; if they are at two sites, give the "
	    "votes to one: run kvctl cluster switch NODE...\n");
}

static void
differences_from_the_members_file_are_named(void)
{
	json_t *status = make_status("leader", "a", "a+ b+ c~ d+");

	json_object_set_new(
	    status, "listed", json_pack("[sss]", "a", "b", "c"));
	json_object_set_new(status, "strangers",
	    json_pack("[{s:s,s:s}]", "name", "x", "address", "h:1"));
	expect(status,
	    "c is in the members file, and becomes a voter when it has started "
	    "and caught up\n"
	    "d is not in the members file, and is removed when three listed "
	    "nodes are voters and have a quorum\n"
	    "x is waiting to join, but is not in the members file\n");
}

static void
a_node_that_was_removed_says_so_alone(void)
{
	json_t *status = make_status("follower", "", "a+ b- c-");

	json_object_set_new(status, "removed", json_true());
	expect(status,
	    "a was removed from its cluster: stop it, or start it with a new, "
	    "empty -data-dir and add it again\n");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_cluster_that_is_well_needs_none),
	    SUITE_CASE(a_lost_node_is_named_with_what_it_means),
	    SUITE_CASE(a_certificate_that_ends_soon_is_to_be_renewed),
	    SUITE_CASE(who_is_refused_for_its_certificate_is_not_called_lost),
	    SUITE_CASE(who_came_back_with_an_older_disk_is_named),
	    SUITE_CASE(a_stranger_with_other_data_is_not_to_be_added),
	    SUITE_CASE(writes_need_a_leader_and_enough_voters_with_room),
	    SUITE_CASE(without_a_leader_it_says_how_many_are_needed),
	    SUITE_CASE(versions_that_differ_are_told),
	    SUITE_CASE(a_disk_that_hangs_is_named),
	    SUITE_CASE(disks_without_room_are_named),
	    SUITE_CASE(who_holds_other_data_is_named),
	    SUITE_CASE(who_heals_is_named),
	    SUITE_CASE(what_a_node_says_of_its_peers_is_told_once),
	    SUITE_CASE(the_kind_of_a_trouble_overrides_its_text),
	    SUITE_CASE(a_node_that_waits_for_others_says_so),
	    SUITE_CASE(who_could_join_or_vote_is_named),
	    SUITE_CASE(differences_from_the_members_file_are_named),
	    SUITE_CASE(a_node_that_was_removed_says_so_alone),
	};

	return suite_run(
	    "cluster_advice", cases, SUITE_COUNT(cases), argc, argv);
}
