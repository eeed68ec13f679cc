/* The forms of these replies were compared with those of Redis 7.0.15. */
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/engine/shard/shard_map.h"
#include "frontend/redis/cluster/cluster_replies.h"
#include "frontend/redis/cluster/cluster_topology.h"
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

/* Returns a reply as a string in `out`. Without `shards` it is unsharded. */
static const char *
get_reply(cluster_reply *reply, unsigned protocol,
    const struct shard_map *shards, struct buffer *out)
{
	struct cluster_topology topology;

	cluster_topology_init(&topology, &map, shards, 2);
	buffer_clear(out, 0);
	reply(&topology, protocol, out);
	buffer_append_byte(out, '\0');
	cluster_topology_deinit(&topology);
	return (const char *)out->data;
}

static void
expect(cluster_reply *reply, unsigned protocol, const char *wanted)
{
	struct buffer out = {0};

	(void)get_reply(reply, protocol, NULL, &out);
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

	(void)get_reply(cluster_reply_info, 2, NULL, &out);
	CU_ASSERT_PTR_NOT_NULL(strstr((const char *)out.data,
	    "cluster_state:ok\r\ncluster_slots_assigned:16384\r\n"
	    "cluster_slots_ok:16384\r\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr((const char *)out.data,
	    "cluster_known_nodes:2\r\ncluster_size:1\r\n"
	    "cluster_current_epoch:5\r\n"));
	buffer_deinit(&out);
}

static struct shard_info
shard_of(unsigned number, uint16_t first, uint16_t last)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct shard_info info = {
	    .table = slot_table_create(deployment, number, number), .term = 7};

	slot_table_set(
	    info.table, &(struct slot_range){first, last, SLOTS_SERVED, 1});
	return info;
}

static void
add_node(struct shard_info *info, const char *id, const char *address,
    bool is_up, bool is_leader)
{
	struct shard_node *node = shard_info_add_node(info);

	snprintf(node->id, sizeof(node->id), "%s", id);
	snprintf(node->addresses[SHARD_PORT_CLUSTER], SHARD_ADDRESS_BYTES, "%s",
	    address);
	node->is_up = is_up;
	node->is_leader = is_leader;
}

/* Shard 1 is down, 2 is this one, and 4 has no cluster port. */
static void
make_shards(struct shard_map *shards)
{
	struct shard_info info = shard_of(1, 0, 99);

	add_node(&info, "c", "down:1", false, false);
	shard_map_put(shards, &info);
	info = shard_of(2, 100, 199);
	slot_table_set(
	    info.table, &(struct slot_range){200, 299, SLOTS_SERVED, 2});
	add_node(&info, "stale", "stale:2", true, true);
	shard_map_put(shards, &info);
	info = shard_of(3, 300, 399);
	slot_table_set(
	    info.table, &(struct slot_range){500, 500, SLOTS_SERVED, 1});
	add_node(&info, "d", "follower:3", true, false);
	add_node(&info, "e", "[::3]:4", true, true);
	add_node(&info, "f", "gone:5", false, false);
	shard_map_put(shards, &info);
	info = shard_of(4, 600, 699);
	add_node(&info, "g", "", true, true);
	shard_map_put(shards, &info);
}

static void
other_shards_come_from_the_map(void)
{
	struct shard_map shards = {0};
	struct buffer out = {0};

	make_shards(&shards);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(get_reply(cluster_reply_nodes, 2, &shards, &out),
		" ::1:7001@0 master - 0 0 5 connected 100-299\n"
		"c down:1@0 master,fail - 0 0 7 disconnected 0-99\n"
		"e ::3:4@0 master - 0 0 7 connected 300-399 500\n"
		"d follower:3@0 slave e 0 0 7 connected\n\r\n"));
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(get_reply(cluster_reply_info, 2, &shards, &out),
		"cluster_state:ok\r\ncluster_slots_assigned:401\r\n"
		"cluster_slots_ok:301\r\ncluster_slots_pfail:0\r\n"
		"cluster_slots_fail:100\r\ncluster_known_nodes:5\r\n"
		"cluster_size:3\r\n"));
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(get_reply(cluster_reply_slots, 2, &shards, &out),
		"*4\r\n*3\r\n:0\r\n:99\r\n*4\r\n" BULK("4", "down")));
	shard_map_deinit(&shards);
	CU_ASSERT_PTR_NOT_NULL(strstr(
	    get_reply(cluster_reply_slots, 2, &shards, &out), "-CLUSTERDOWN"));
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
	    SUITE_CASE(other_shards_come_from_the_map),
	};

	return suite_run(
	    "cluster_replies", cases, SUITE_COUNT(cases), argc, argv);
}
