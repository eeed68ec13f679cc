/* The forms of these replies were compared with those of Redis 7.0.15. */
#include "common/base/buffer.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/cluster/cluster_replies.h"
#include "tests/support/suite.h"

#define ID_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define BULK(size, text) "$" size "\r\n" text "\r\n"
#define ALL_SLOTS ":0\r\n:16383\r\n"

static const struct cluster_map map = {
    .nodes = {{.id = ID_A, .host = "10.0.0.1", .port = 7000},
	{.id = ID_B, .host = "::1", .port = 7001}},
    .count = 2,
    .leader = 1,
    .epoch = 5,
    .sequence = 99,
};

static void
expect(cluster_reply *reply, unsigned protocol, const char *wanted)
{
	struct buffer out = {0};

	reply(&map, protocol, &out);
	buffer_append_byte(&out, '\0');
	CU_ASSERT_STRING_EQUAL((const char *)out.data, wanted);
	buffer_deinit(&out);
}

static void
slots_name_first_who_has_them(void)
{
	expect(cluster_reply_slots, 2,
	    "*1\r\n*4\r\n" ALL_SLOTS "*4\r\n" BULK("3", "::1") ":7001\r\n" BULK(
		"40", ID_B) "*0\r\n*4\r\n" BULK("8",
		"10.0.0.1") ":7000\r\n" BULK("40", ID_A) "*0\r\n");
	expect(cluster_reply_slots, 3,
	    "*1\r\n*4\r\n" ALL_SLOTS "*4\r\n" BULK("3", "::1") ":7001\r\n" BULK(
		"40", ID_B) "%0\r\n*4\r\n" BULK("8",
		"10.0.0.1") ":7000\r\n" BULK("40", ID_A) "%0\r\n");
}

#define SHARD_NODE(map, id, port, size, host, role_size, role)                 \
	map BULK("2", "id") BULK("40", id)                                     \
	    BULK("4", "port") ":" port "\r\n" BULK("2", "ip") BULK(size, host) \
		BULK("8", "endpoint") BULK(size, host) BULK("4", "role")       \
		    BULK(role_size, role)                                      \
			BULK("18", "replication-offset") ":99\r\n" BULK(       \
			    "6", "health") BULK("6", "online")

static void
shards_tell_of_each_node(void)
{
	expect(cluster_reply_shards, 2,
	    "*1\r\n*4\r\n" BULK("5", "slots") "*2\r\n" ALL_SLOTS BULK(
		"5", "nodes") "*2\r\n" SHARD_NODE("*14\r\n", ID_A, "7000", "8",
		"10.0.0.1", "7", "replica")
		SHARD_NODE("*14\r\n", ID_B, "7001", "3", "::1", "6", "master"));
	expect(cluster_reply_shards, 3,
	    "*1\r\n%2\r\n" BULK("5", "slots") "*2\r\n" ALL_SLOTS BULK(
		"5", "nodes") "*2\r\n" SHARD_NODE("%7\r\n", ID_A, "7000", "8",
		"10.0.0.1", "7", "replica")
		SHARD_NODE("%7\r\n", ID_B, "7001", "3", "::1", "6", "master"));
}

#define NODES                                                                \
	ID_A " 10.0.0.1:7000@0 myself,slave " ID_B " 0 0 5 connected\n" ID_B \
	     " ::1:7001@0 master - 0 0 5 connected 0-16383\n"

static void
nodes_are_lines(void)
{
	expect(cluster_reply_nodes, 2, "$212\r\n" NODES "\r\n");
	expect(cluster_reply_nodes, 3, "=216\r\ntxt:" NODES "\r\n");
	expect(cluster_reply_myid, 2, BULK("40", ID_A));
}

static void
all_slots_are_served(void)
{
	struct buffer out = {0};

	cluster_reply_info(&map, 2, &out);
	buffer_append_byte(&out, '\0');
	CU_ASSERT_PTR_NOT_NULL(strstr((const char *)out.data,
	    "cluster_state:ok\r\ncluster_slots_assigned:16384\r\n"
	    "cluster_slots_ok:16384\r\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr((const char *)out.data,
	    "cluster_known_nodes:2\r\ncluster_size:1\r\n"
	    "cluster_current_epoch:5\r\n"));
	buffer_deinit(&out);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(slots_name_first_who_has_them),
	    SUITE_CASE(shards_tell_of_each_node),
	    SUITE_CASE(nodes_are_lines),
	    SUITE_CASE(all_slots_are_served),
	};

	return suite_run(
	    "cluster_replies", cases, SUITE_COUNT(cases), argc, argv);
}
