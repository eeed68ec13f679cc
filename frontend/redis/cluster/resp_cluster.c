/* CLUSTER and what else only clients in Redis Cluster mode ask for. */
#include <string.h>

#include "common/codec/key_slot.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/redis/cluster/cluster_replies.h"
#include "frontend/redis/cluster/cluster_topology.h"
#include "frontend/redis/cluster/slot_stats.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/replies/resp_long_read.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

/* Of GETKEYSINSLOT, which then returns fewer keys than it may. */
#define KEYS_BYTES_MAX (RESP_REPLY_BYTES_MAX / 2)

/* The keys of a slot, so far. */
struct slot_visit {
	int64_t slot;
	uint64_t count_max;
	bool are_told;
	struct tcp_task *task;
};

static bool
is_full(const struct slot_visit *visit)
{
	return visit->task->count >= visit->count_max ||
	    buffer_size(&visit->task->gathered) > KEYS_BYTES_MAX;
}

static void
take_key(void *visitor, const struct tcp_entry *entry)
{
	struct slot_visit *visit = visitor;

	if (is_full(visit) || key_slot(entry->key) != visit->slot)
		return;
	visit->task->count++;
	if (visit->are_told)
		resp_write_bulk(&visit->task->gathered, entry->key);
}

/* Unless the slot is foreign, scans all keys: they are not stored by slot. */
static enum answer
visit_slot(struct resp_call *call, struct slot_visit *visit)
{
	const struct slot_table *table = tcp_store_slots(call->store);
	bool is_end =
	    table != NULL && !slot_table_serves(table, (int)visit->slot);
	struct error err;

	visit->task = call->task;
	call->task->is_started = true;
	if (!is_end &&
	    resp_scan_prefix(
		call, SLICE_EMPTY, take_key, visit, &is_end, &err) != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (!is_end && !is_full(visit))
		return ANSWER_AGAIN;
	if (visit->are_told)
		resp_write_array(call->out, call->task->count);
	else
		resp_write_integer(call->out, (int64_t)call->task->count);
	buffer_append_slice(call->out, buffer_slice(&call->task->gathered));
	return ANSWER_REPLIED;
}

static enum answer
step_count(struct resp_call *call)
{
	struct slot_visit visit = {.count_max = UINT64_MAX};

	if (!resp_take_integer(call, 2, &visit.slot))
		return ANSWER_REPLIED;
	if (visit.slot < 0 || visit.slot >= KEY_SLOTS)
		return resp_refuse(call, "ERR Invalid slot");
	return visit_slot(call, &visit);
}

static enum answer
count_keys(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_SCAN, step_count);
}

static enum answer
step_get(struct resp_call *call)
{
	struct slot_visit visit = {.are_told = true};
	int64_t count;

	if (!resp_take_integer(call, 2, &visit.slot) ||
	    !resp_take_integer(call, 3, &count))
		return ANSWER_REPLIED;
	if (visit.slot < 0 || visit.slot >= KEY_SLOTS || count < 0)
		return resp_refuse(call, "ERR Invalid slot or number of keys");
	visit.count_max = (uint64_t)count;
	return visit_slot(call, &visit);
}

static enum answer
get_keys(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_SCAN, step_get);
}

static enum answer
tell_slot(struct resp_call *call)
{
	resp_write_integer(call->out, key_slot(call->arguments[2]));
	return ANSWER_REPLIED;
}

/* ASKING changes nothing: no slot is ever on its way to another node. */
static enum answer
set_mode(struct resp_call *call)
{
	if (call->command->name[0] == 'r')
		call->session->is_readonly =
		    strcmp(call->command->name, "readonly") == 0;
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

static enum answer
refuse_change(struct resp_call *call)
{
	return resp_refuse(call,
	    "ERR nodes and slots cannot be changed with CLUSTER commands: use "
	    "`kvctl shard` to move slots, and `kvctl cluster` to create and "
	    "change clusters");
}

static void
load_topology(struct resp *resp, struct cluster_topology *topology)
{
	struct front *front = resp->tcp->front;
	const struct shard_map *map = NULL;
	const struct slot_table *table;
	struct error ignored;

	(void)!front_refresh(front, &ignored);
	cluster_map_refresh(resp->tcp->cluster, resp->session);
	if (view_reader_slots(front->reader) != NULL ||
	    front->shard->is_enabled)
		map = front_shard_client_map(front);
	table = view_reader_slots(front->reader);
	cluster_topology_init(topology, resp->tcp->cluster, map,
	    table != NULL ? table->shard : 0);
	topology->is_down = !routing_has_joined(front);
}

static enum answer
list_replicas(struct resp_call *call)
{
	struct cluster_topology topology;

	if (!resp_of(call)->tcp->front->is_sharded)
		return refuse_change(call);
	load_topology(resp_of(call), &topology);
	cluster_reply_replicas(&topology, call->arguments[2], call->out);
	cluster_topology_deinit(&topology);
	return ANSWER_REPLIED;
}

static const struct {
	const char *name;
	resp_handler *run;
	cluster_reply *reply; /* or this, of how the cluster is */
} served[] = {
    {"asking", set_mode, NULL},
    {"countkeysinslot", count_keys, NULL},
    {"getkeysinslot", get_keys, NULL},
    {"help", resp_run_help, NULL},
    {"info", NULL, cluster_reply_info},
    {"keyslot", tell_slot, NULL},
    {"myid", NULL, cluster_reply_myid},
    {"nodes", NULL, cluster_reply_nodes},
    {"readonly", set_mode, NULL},
    {"readwrite", set_mode, NULL},
    {"replicas", list_replicas, NULL},
    {"shards", NULL, cluster_reply_shards},
    {"slaves", list_replicas, NULL},
    {"slot-stats", slot_stats_run, NULL},
    {"slots", NULL, cluster_reply_slots},
};

/*
 * A node that starts without a majority may be a copy, and names no other
 * shard. A client would keep a partial map, but tries its next seed on
 * LOADING. redis-py 4 gives up on CLUSTERDOWN.
 */
static bool
lacks_map(struct front *front, cluster_reply *reply)
{
	return (reply == cluster_reply_slots ||
		   reply == cluster_reply_shards) &&
	    front_shard_is_starting(front) && front_shard_map(front)->count > 1;
}

enum answer
resp_run_cluster(struct resp_call *call)
{
	struct cluster_topology topology;
	size_t i = 0;

	/* Redis's exact text, by which clients detect a non-cluster server. */
	if (!call->session->is_cluster && !resp_runs_with_scripts(call))
		return resp_refuse(
		    call, "ERR This instance has cluster support disabled");
	while (i < sizeof(served) / sizeof(served[0]) &&
	    strcmp(served[i].name, call->command->name) != 0)
		i++;
	if (i == sizeof(served) / sizeof(served[0]))
		return refuse_change(call);
	if (served[i].run != NULL)
		return served[i].run(call);
	if (lacks_map(resp_of(call)->tcp->front, served[i].reply))
		return resp_refuse(call,
		    "LOADING this node has had no leader since its start: "
		    "ask another shard for the slots");
	load_topology(resp_of(call), &topology);
	served[i].reply(&topology, resp_protocol(call), call->out);
	cluster_topology_deinit(&topology);
	return ANSWER_REPLIED;
}
