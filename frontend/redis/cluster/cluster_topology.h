/*
 * cluster_topology - the shards, nodes and slots that CLUSTER reports.
 *
 * This node's own shard comes from its cluster map, which is current. The other
 * shards come from the map of shards. A store without that map is one shard.
 *
 * Ownership  A topology has copies of everything.
 * Threads    Pure.
 */
#ifndef FRONTEND_REDIS_CLUSTER_CLUSTER_TOPOLOGY_H
#define FRONTEND_REDIS_CLUSTER_CLUSTER_TOPOLOGY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "frontend/redis/cluster/cluster_map.h"

struct shard_map;

struct topology_node {
	char id[CLUSTER_MAP_ID_BYTES];
	char host[CLUSTER_MAP_HOST_BYTES];
	unsigned port;
	bool is_myself;
	bool has_failed; /* only a master is listed then */
};

struct topology_shard {
	struct topology_node *nodes;
	size_t count;
	size_t master; /* index of the node that clients are sent to */
	uint64_t epoch;
	uint64_t offset; /* 0 for another shard */
};

struct topology_range {
	int first;
	int last;
	const struct topology_shard *shard;
};

struct cluster_topology {
	struct topology_shard
	    *shards; /* this node's first, and it first there */
	size_t count;
	struct topology_range *ranges; /* ascending; without unowned slots */
	size_t range_count;
	bool is_down; /* this node serves no keys; set by the caller */
};

/*
 * `shards` is NULL for an unsharded store, and otherwise `own_shard` is the
 * number of this node's shard. A shard without a cluster port is left out.
 */
void cluster_topology_init(struct cluster_topology *topology,
    const struct cluster_map *own, const struct shard_map *shards,
    unsigned own_shard);
void cluster_topology_deinit(struct cluster_topology *topology);

#endif
