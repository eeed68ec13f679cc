#include "frontend/redis/cluster/cluster_map.h"
#include "tests/support/suite.h"

#define MEMBER(name, id, rest) \
	"{\"name\":\"" name "\",\"id\":\"000000000000000" id "\"," rest "}"
#define AT(address) "\"up\":true,\"cluster_addr\":\"" address "\""
#define REPORT(leader, members)                                         \
	"{\"cluster\":\"ffffffffffffffffffffffffffffffff\",\"term\":7," \
	"\"leader\":\"" leader "\",\"members\":[" members "]}"
#define SELF MEMBER("n1", "1", "\"self\":true,\"up\":true")
#define ID(digit) "000000000000000" digit "ffffffffffffffffffffffff"

static struct cluster_map
take(const char *report)
{
	struct cluster_map map = {
	    .count = 9, .leader = 8, .address_key = "cluster_addr"};

	cluster_map_take(&map, slice_of_string(report));
	return map;
}

static void
the_leader_has_the_slots(void)
{
	struct cluster_map map = take(REPORT("n3",
	    MEMBER("n2", "2", AT("10.0.0.2:7000")) "," SELF "," MEMBER(
		"n3", "3", AT("[::1]:7001"))));

	CU_ASSERT_EQUAL(map.count, 3);
	CU_ASSERT_EQUAL(map.leader, 2);
	CU_ASSERT_EQUAL(map.epoch, 7);
	CU_ASSERT_TRUE(map.has_leader);
	CU_ASSERT_TRUE(map.nodes[2].is_leader);
	CU_ASSERT_EQUAL(map.nodes[2].server_id, 3);
	CU_ASSERT_STRING_EQUAL(map.nodes[0].id, ID("1"));
	CU_ASSERT_STRING_EQUAL(map.nodes[1].host, "10.0.0.2");
	CU_ASSERT_EQUAL(map.nodes[1].port, 7000);
	CU_ASSERT_STRING_EQUAL(map.nodes[2].id, ID("3"));
	CU_ASSERT_STRING_EQUAL(map.nodes[2].host, "::1");
	CU_ASSERT_EQUAL(map.nodes[2].port, 7001);
}

/* Then it passes writes on, or holds them until there is a leader. */
static void
this_node_has_them_while_no_leader_can_be_reached(void)
{
	static const char *const reports[] = {
	    REPORT("n1", SELF "," MEMBER("n2", "2", AT("10.0.0.2:7000"))),
	    REPORT("", SELF "," MEMBER("n2", "2", AT("10.0.0.2:7000"))),
	    /* One of an older release has no such port, or does not say so. */
	    REPORT("n3",
		SELF "," MEMBER("n2", "2", AT("10.0.0.2:7000")) "," MEMBER(
		    "n3", "3", AT(""))),
	    REPORT("n3",
		SELF "," MEMBER("n2", "2", AT("10.0.0.2:7000")) "," MEMBER(
		    "n3", "3", "\"up\":true")),
	    REPORT("n3",
		SELF "," MEMBER("n2", "2", AT("10.0.0.2:7000")) "," MEMBER("n3",
		    "3", "\"up\":false,\"cluster_addr\":\"10.0.0.3:7000\"")),
	};

	for (size_t i = 0; i < SUITE_COUNT(reports); i++) {
		struct cluster_map map = take(reports[i]);

		CU_ASSERT_EQUAL(map.leader, 0);
		CU_ASSERT_EQUAL(map.count, 2);
		CU_ASSERT_EQUAL(map.has_leader, i != 1 && i != 4);
	}
}

#define DOWN MEMBER("n2", "2", "\"cluster_addr\":\"h:2\",\"version\":\"0.5.0\"")
#define UNKNOWN MEMBER("n4", "4", "\"version\":\"\"")
#define WITHOUT_PORT MEMBER("n5", "5", "\"version\":\"0.5.0\"")

static void
nodes_that_are_down_come_last(void)
{
	static const char report[] = REPORT("n3",
	    DOWN "," UNKNOWN "," WITHOUT_PORT "," SELF
		 "," MEMBER("n3", "3", AT("h:3")));
	struct cluster_map map = {
	    .address_key = "cluster_addr", .looked_ms = 100};

	cluster_map_take(&map, slice_of_string(report));
	map.looked_ms = 200;
	cluster_map_take(&map, slice_of_string(report));
	CU_ASSERT_EQUAL(map.count, 2);
	CU_ASSERT_EQUAL(map.leader, 1);
	CU_ASSERT_EQUAL(map.down_count, 1);
	CU_ASSERT_EQUAL(map.unknown_count, 1);
	CU_ASSERT_EQUAL(map.nodes[2].port, 2);
	CU_ASSERT_EQUAL(map.nodes[2].down_since_ms, 100);
}

static void
a_member_counts_before_its_first_hello(void)
{
	struct cluster_map map = take(REPORT(
	    "n2", SELF "," MEMBER("n2", "2", "\"up\":true,\"version\":\"\"")));

	CU_ASSERT_EQUAL(map.count, 1);
	CU_ASSERT_EQUAL(map.unknown_count, 1);
}

#define REPLICA(name, id, role) \
	MEMBER(name, id,        \
	    AT("h:2") ",\"reports_replica\":true,\"role\":\"" role "\"")

static void
a_replica_follows_a_listed_leader(void)
{
	static const char *const reports[] = {
	    REPORT("n1", SELF "," REPLICA("n2", "2", "standby")),
	    REPORT("n1", SELF "," REPLICA("n2", "2", "spare")),
	    REPORT("n1", SELF "," MEMBER("n2", "2", AT("h:2"))),
	    REPORT("n2", SELF "," REPLICA("n2", "2", "voter")),
	    REPORT("", SELF "," REPLICA("n2", "2", "voter")),
	    REPORT("n3",
		SELF
		"," REPLICA("n2", "2", "voter") "," MEMBER("n3", "3", AT(""))),
	};

	for (size_t i = 0; i < SUITE_COUNT(reports); i++) {
		struct cluster_map map = take(reports[i]);

		CU_ASSERT_EQUAL(cluster_map_is_replica(&map, 1), i == 0);
	}
}

static void
a_node_without_a_cluster_is_alone(void)
{
	static const char *const reports[] = {"", "{", "[]",
	    "{\"role\":\"waiting for storaged\"}", REPORT("", ""),
	    "{\"members\":[1,null,{}]}"};

	for (size_t i = 0; i < SUITE_COUNT(reports); i++) {
		struct cluster_map map = take(reports[i]);

		CU_ASSERT_EQUAL(map.leader, 0);
		CU_ASSERT_EQUAL(map.count, 1);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_leader_has_the_slots),
	    SUITE_CASE(this_node_has_them_while_no_leader_can_be_reached),
	    SUITE_CASE(nodes_that_are_down_come_last),
	    SUITE_CASE(a_member_counts_before_its_first_hello),
	    SUITE_CASE(a_replica_follows_a_listed_leader),
	    SUITE_CASE(a_node_without_a_cluster_is_alone),
	};

	return suite_run("cluster_map", cases, SUITE_COUNT(cases), argc, argv);
}
