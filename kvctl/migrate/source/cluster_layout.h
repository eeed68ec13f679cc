/*
 * cluster_layout - the shards of a Redis Cluster, from the reply to CLUSTER
 * NODES.
 */
#ifndef KVCTL_MIGRATE_SOURCE_CLUSTER_LAYOUT_H
#define KVCTL_MIGRATE_SOURCE_CLUSTER_LAYOUT_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "kvctl/migrate/target/key_range.h"
#include "common/client/redis/redis_address.h"

/* A master that has slots. */
struct cluster_shard {
	struct slot_set slots;
	unsigned first_slot;
	char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	/* The master, and as many of its replicas as fit. */
	char peers[REDIS_ADDRESS_PEERS_BYTES_MAX];
};

struct cluster_layout {
	struct cluster_shard *shards; /* ordered by their first slot */
	unsigned count;
	/* Of the division of the slots. A failover does not change it. */
	uint64_t fingerprint;
};

/*
 * Returns INVALID unless each slot has exactly one master, and none is being
 * migrated. A node reports only its own migrations.
 */
enum status cluster_layout_parse(struct slice nodes, struct cluster_layout *out,
    struct error *err) MUST_CHECK;

/* A zeroed layout is allowed. */
void cluster_layout_deinit(struct cluster_layout *layout);

/* Returns the id of the node that has sent the reply, or an empty slice. */
struct slice cluster_nodes_own_id(struct slice nodes);

/* Consumes the reply up to the master's next replica, or returns false. */
bool cluster_nodes_next_replica(struct slice *nodes, struct slice master_id,
    struct slice *id, char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX]);

#endif
