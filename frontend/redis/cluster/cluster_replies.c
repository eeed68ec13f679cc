#include "frontend/redis/cluster/cluster_replies.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "frontend/redis/cluster/cluster_topology.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

static size_t
count_ranges(
    const struct cluster_topology *topology, const struct topology_shard *shard)
{
	size_t count = 0;

	for (size_t i = 0; i < topology->range_count; i++)
		count += topology->ranges[i].shard == shard;
	return count;
}

/*
 * The state is "ok" while other shards are down, as in Redis without
 * cluster-require-full-coverage: ioredis leaves a cluster that reports "fail".
 */
void
cluster_reply_info(const struct cluster_topology *topology, unsigned protocol,
    struct buffer *out)
{
	struct buffer text = {0};
	int assigned = 0;
	int failed = 0;
	size_t nodes = 0;
	size_t size = 0;
	uint64_t epoch = 0;

	for (size_t i = 0; i < topology->range_count; i++) {
		const struct topology_range *range = &topology->ranges[i];
		const struct topology_shard *shard = range->shard;

		assigned += range->last - range->first + 1;
		if (shard->nodes[shard->master].has_failed)
			failed += range->last - range->first + 1;
	}
	for (size_t i = 0; i < topology->count; i++) {
		nodes += topology->shards[i].count;
		size += count_ranges(topology, &topology->shards[i]) > 0;
		epoch = u64_max(epoch, topology->shards[i].epoch);
	}
	buffer_printf(&text,
	    "cluster_state:%s\r\ncluster_slots_assigned:%d\r\n"
	    "cluster_slots_ok:%d\r\ncluster_slots_pfail:0\r\n"
	    "cluster_slots_fail:%d\r\ncluster_known_nodes:%zu\r\n"
	    "cluster_size:%zu\r\ncluster_current_epoch:%" PRIu64
	    "\r\ncluster_my_epoch:%" PRIu64
	    "\r\ncluster_stats_messages_sent:0\r\n"
	    "cluster_stats_messages_received:0\r\n"
	    "total_cluster_links_buffer_limit_exceeded:0\r\n",
	    topology->is_down ? "fail" : "ok", assigned, assigned - failed,
	    failed, nodes, size, epoch, topology->shards[0].epoch);
	resp_write_verbatim(out, protocol, buffer_slice(&text));
	buffer_deinit(&text);
}

void
cluster_reply_myid(const struct cluster_topology *topology, unsigned protocol,
    struct buffer *out)
{
	resp_write_bulk_string(out, topology->shards[0].nodes[0].id);
}

/* There is no cluster bus, so its port is reported as 0. */
static void
describe_node(const struct cluster_topology *topology,
    const struct topology_shard *shard, size_t index, struct buffer *text)
{
	const struct topology_node *node = &shard->nodes[index];
	bool is_master = index == shard->master;

	buffer_printf(text, "%s %s:%u@0 %s%s%s %s 0 0 %" PRIu64 " %s", node->id,
	    node->host, node->port, node->is_myself ? "myself," : "",
	    is_master ? "master" : "slave", node->has_failed ? ",fail" : "",
	    is_master ? "-" : shard->nodes[shard->master].id, shard->epoch,
	    node->has_failed ? "disconnected" : "connected");
	for (size_t i = 0; is_master && i < topology->range_count; i++) {
		const struct topology_range *range = &topology->ranges[i];

		if (range->shard != shard)
			continue;
		buffer_printf(text, " %d", range->first);
		if (range->last > range->first)
			buffer_printf(text, "-%d", range->last);
	}
}

void
cluster_reply_nodes(const struct cluster_topology *topology, unsigned protocol,
    struct buffer *out)
{
	struct buffer text = {0};

	for (size_t i = 0; i < topology->count; i++)
		for (size_t k = 0; k < topology->shards[i].count; k++) {
			describe_node(topology, &topology->shards[i], k, &text);
			buffer_append_byte(&text, '\n');
		}
	resp_write_verbatim(out, protocol, buffer_slice(&text));
	buffer_deinit(&text);
}

static void
write_replicas(const struct cluster_topology *topology,
    const struct topology_shard *shard, struct buffer *out)
{
	struct buffer text = {0};

	resp_write_array(out, shard->count - 1);
	for (size_t i = 0; i < shard->count; i++) {
		if (i == shard->master)
			continue;
		buffer_clear(&text, SIZE_MAX);
		describe_node(topology, shard, i, &text);
		resp_write_bulk(out, buffer_slice(&text));
	}
	buffer_deinit(&text);
}

void
cluster_reply_replicas(const struct cluster_topology *topology, struct slice id,
    struct buffer *out)
{
	for (size_t i = 0; i < topology->count; i++) {
		const struct topology_shard *shard = &topology->shards[i];

		for (size_t k = 0; k < shard->count; k++) {
			if (!slice_equal(
				id, slice_of_string(shard->nodes[k].id)))
				continue;
			if (k == shard->master)
				write_replicas(topology, shard, out);
			else
				resp_write_error(out,
				    "ERR The specified node is not a master");
			return;
		}
	}
	resp_write_error(out, "ERR Unknown node %.*s", TEXT_SHOWN(id, 128));
}

static void
write_shard(const struct cluster_topology *topology,
    const struct topology_shard *shard, unsigned protocol, struct buffer *out)
{
	resp_write_map(out, protocol, 2);
	resp_write_bulk_string(out, "slots");
	resp_write_array(out, 2 * count_ranges(topology, shard));
	for (size_t i = 0; i < topology->range_count; i++)
		if (topology->ranges[i].shard == shard) {
			resp_write_integer(out, topology->ranges[i].first);
			resp_write_integer(out, topology->ranges[i].last);
		}
	resp_write_bulk_string(out, "nodes");
	resp_write_array(out, shard->count);
	for (size_t i = 0; i < shard->count; i++) {
		const struct topology_node *node = &shard->nodes[i];

		resp_write_map(out, protocol, 7);
		resp_write_pair(out, "id", node->id);
		resp_write_number(out, "port", node->port);
		resp_write_pair(out, "ip", node->host);
		resp_write_pair(out, "endpoint", node->host);
		resp_write_pair(
		    out, "role", i == shard->master ? "master" : "replica");
		resp_write_number(
		    out, "replication-offset", (int64_t)shard->offset);
		resp_write_pair(
		    out, "health", node->has_failed ? "fail" : "online");
	}
}

void
cluster_reply_shards(const struct cluster_topology *topology, unsigned protocol,
    struct buffer *out)
{
	resp_write_array(out, topology->count);
	for (size_t i = 0; i < topology->count; i++)
		write_shard(topology, &topology->shards[i], protocol, out);
}

/* The last of a node's fields has its other names, of which there is none. */
static void
write_node(
    const struct topology_node *node, unsigned protocol, struct buffer *out)
{
	resp_write_array(out, 4);
	resp_write_bulk_string(out, node->host);
	resp_write_integer(out, node->port);
	resp_write_bulk_string(out, node->id);
	resp_write_map(out, protocol, 0);
}

void
cluster_reply_slots(const struct cluster_topology *topology, unsigned protocol,
    struct buffer *out)
{
	/* After an error a client asks another node, and keeps its own map. */
	if (topology->range_count == 0) {
		resp_write_error(out,
		    "CLUSTERDOWN this node knows no owner of any slot; see "
		    "'kvctl shard status'");
		return;
	}
	resp_write_array(out, topology->range_count);
	for (size_t i = 0; i < topology->range_count; i++) {
		const struct topology_range *range = &topology->ranges[i];
		const struct topology_shard *shard = range->shard;

		resp_write_array(out, 2 + shard->count);
		resp_write_integer(out, range->first);
		resp_write_integer(out, range->last);
		write_node(&shard->nodes[shard->master], protocol, out);
		for (size_t k = 0; k < shard->count; k++)
			if (k != shard->master)
				write_node(&shard->nodes[k], protocol, out);
	}
}
