#include "frontend/redis/cluster/cluster_topology.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/os/host.h"
#include "common/engine/shard/shard_map.h"

_Static_assert(SHARD_NODE_ID_BYTES == CLUSTER_MAP_ID_BYTES, "ids are copied");

static void
list_own_shard(struct topology_shard *shard, const struct cluster_map *own)
{
	*shard = (struct topology_shard){
	    .nodes = mem_new_array(own->count, sizeof(*shard->nodes)),
	    .count = own->count,
	    .master = own->leader,
	    .epoch = own->epoch,
	    .offset = own->sequence};
	for (size_t i = 0; i < own->count; i++) {
		struct topology_node *node = &shard->nodes[i];

		memcpy(node->id, own->nodes[i].id, sizeof(node->id));
		memcpy(node->host, own->nodes[i].host, sizeof(node->host));
		node->port = own->nodes[i].port;
		node->is_myself = i == 0;
	}
}

/* Adds the node if it has a cluster port. */
static void
add_node(struct topology_shard *shard, const struct shard_node *source)
{
	struct topology_node *node = &shard->nodes[shard->count];
	const char *port;

	if (!host_split(source->addresses[SHARD_PORT_CLUSTER], node->host,
		sizeof(node->host), &port))
		return;
	memcpy(node->id, source->id, sizeof(node->id));
	node->port = (unsigned)strtoul(port, NULL, 10);
	node->has_failed = !source->is_up;
	shard->count++;
}

/*
 * A shard that is down keeps a master, because many clients refuse a cluster
 * that has unassigned slots. Returns false if no node has a cluster port.
 */
static bool
list_other_shard(struct topology_shard *shard, const struct shard_info *info)
{
	const struct shard_node *master =
	    shard_info_choose_node(info, SHARD_PORT_CLUSTER);

	if (master == NULL)
		return false;
	*shard = (struct topology_shard){
	    .nodes = mem_new_array(info->node_count, sizeof(*shard->nodes)),
	    .epoch = info->term};
	add_node(shard, master);
	shard->nodes[0].has_failed |= info->problem == SHARD_UNREACHABLE;
	for (size_t i = 0; i < info->node_count; i++)
		if (&info->nodes[i] != master && info->nodes[i].is_up)
			add_node(shard, &info->nodes[i]);
	if (shard->count == 0)
		mem_free(shard->nodes);
	return shard->count > 0;
}

static void
add_range(struct cluster_topology *topology, size_t *capacity,
    const struct topology_range *range)
{
	size_t count = topology->range_count;

	if (count > 0 && topology->ranges[count - 1].shard == range->shard &&
	    topology->ranges[count - 1].last + 1 == range->first) {
		topology->ranges[count - 1].last = range->last;
		return;
	}
	topology->ranges =
	    array_reserve(topology->ranges, count, capacity, 8, sizeof(*range));
	topology->ranges[topology->range_count++] = *range;
}

static void
add_shards(struct cluster_topology *topology, const struct shard_map *shards,
    unsigned own_shard)
{
	const struct topology_shard *listed[SHARD_NUMBER_MAX + 1] = {NULL};
	size_t capacity = 0;

	listed[own_shard] = &topology->shards[0];
	for (size_t i = 0; i < shards->count; i++) {
		const struct shard_info *info = &shards->shards[i];

		if (info->table->shard != own_shard &&
		    list_other_shard(&topology->shards[topology->count], info))
			listed[info->table->shard] =
			    &topology->shards[topology->count++];
	}
	for (int slot = 0; slot < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(shards, slot);
		const struct topology_range range = {run.first, run.last,
		    run.owner != NULL ? listed[run.owner->table->shard] : NULL};

		if (range.shard != NULL)
			add_range(topology, &capacity, &range);
		slot = run.last + 1;
	}
}

void
cluster_topology_init(struct cluster_topology *topology,
    const struct cluster_map *own, const struct shard_map *shards,
    unsigned own_shard)
{
	size_t capacity = 0;

	*topology = (struct cluster_topology){
	    .shards = mem_new_array(1 + (shards != NULL ? shards->count : 0),
		sizeof(*topology->shards)),
	    .count = 1};
	list_own_shard(&topology->shards[0], own);
	if (shards != NULL)
		add_shards(topology, shards, own_shard);
	else
		add_range(topology, &capacity,
		    &(struct topology_range){
			0, KEY_SLOTS - 1, &topology->shards[0]});
}

void
cluster_topology_deinit(struct cluster_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++)
		mem_free(topology->shards[i].nodes);
	mem_free(topology->shards);
	mem_free(topology->ranges);
}
