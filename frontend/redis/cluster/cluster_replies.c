#include "frontend/redis/cluster/cluster_replies.h"

#include <inttypes.h>

#include "common/codec/key_slot.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/protocol/resp_writer.h"

void
cluster_reply_info(
    const struct cluster_map *map, unsigned protocol, struct buffer *out)
{
	struct buffer text = {0};

	buffer_printf(&text,
	    "cluster_state:ok\r\ncluster_slots_assigned:%d\r\n"
	    "cluster_slots_ok:%d\r\ncluster_slots_pfail:0\r\n"
	    "cluster_slots_fail:0\r\ncluster_known_nodes:%zu\r\n"
	    "cluster_size:1\r\ncluster_current_epoch:%" PRIu64
	    "\r\ncluster_my_epoch:%" PRIu64
	    "\r\ncluster_stats_messages_sent:0\r\n"
	    "cluster_stats_messages_received:0\r\n"
	    "total_cluster_links_buffer_limit_exceeded:0\r\n",
	    KEY_SLOTS, KEY_SLOTS, map->count, map->epoch, map->epoch);
	resp_write_verbatim(out, protocol, buffer_slice(&text));
	buffer_deinit(&text);
}

void
cluster_reply_myid(
    const struct cluster_map *map, unsigned protocol, struct buffer *out)
{
	resp_write_bulk_string(out, map->nodes[0].id);
}

/* There is no cluster bus, so its port is reported as 0. */
void
cluster_reply_nodes(
    const struct cluster_map *map, unsigned protocol, struct buffer *out)
{
	struct buffer text = {0};

	for (size_t i = 0; i < map->count; i++) {
		const struct cluster_map_node *node = &map->nodes[i];

		buffer_printf(&text,
		    "%s %s:%u@0 %s%s %s 0 0 %" PRIu64 " connected", node->id,
		    node->host, node->port, i == 0 ? "myself," : "",
		    i == map->leader ? "master" : "slave",
		    i == map->leader ? "-" : map->nodes[map->leader].id,
		    map->epoch);
		if (i == map->leader)
			buffer_printf(&text, " 0-%d", KEY_SLOTS - 1);
		buffer_append_byte(&text, '\n');
	}
	resp_write_verbatim(out, protocol, buffer_slice(&text));
	buffer_deinit(&text);
}

void
cluster_reply_shards(
    const struct cluster_map *map, unsigned protocol, struct buffer *out)
{
	resp_write_array(out, 1);
	resp_write_map(out, protocol, 2);
	resp_write_bulk_string(out, "slots");
	resp_write_array(out, 2);
	resp_write_integer(out, 0);
	resp_write_integer(out, KEY_SLOTS - 1);
	resp_write_bulk_string(out, "nodes");
	resp_write_array(out, map->count);
	for (size_t i = 0; i < map->count; i++) {
		const struct cluster_map_node *node = &map->nodes[i];

		resp_write_map(out, protocol, 7);
		resp_write_pair(out, "id", node->id);
		resp_write_number(out, "port", node->port);
		resp_write_pair(out, "ip", node->host);
		resp_write_pair(out, "endpoint", node->host);
		resp_write_pair(
		    out, "role", i == map->leader ? "master" : "replica");
		resp_write_number(
		    out, "replication-offset", (int64_t)map->sequence);
		resp_write_pair(out, "health", "online");
	}
}

/* The last of a node's fields has its other names, of which there is none. */
static void
write_node(
    const struct cluster_map_node *node, unsigned protocol, struct buffer *out)
{
	resp_write_array(out, 4);
	resp_write_bulk_string(out, node->host);
	resp_write_integer(out, node->port);
	resp_write_bulk_string(out, node->id);
	resp_write_map(out, protocol, 0);
}

void
cluster_reply_slots(
    const struct cluster_map *map, unsigned protocol, struct buffer *out)
{
	resp_write_array(out, 1);
	resp_write_array(out, 2 + map->count);
	resp_write_integer(out, 0);
	resp_write_integer(out, KEY_SLOTS - 1);
	write_node(&map->nodes[map->leader], protocol, out);
	for (size_t i = 0; i < map->count; i++)
		if (i != map->leader)
			write_node(&map->nodes[i], protocol, out);
}
