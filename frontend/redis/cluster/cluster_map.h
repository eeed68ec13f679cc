/*
 * cluster_map - the topology shown to clients in Redis Cluster mode: the nodes
 * that they can reach, and the one that owns all slots.
 *
 * A single node owns the slots itself. Otherwise the leader does, so that
 * writes need not be forwarded by another node. The Sentinel port keeps such
 * maps of other ports.
 *
 * Ownership  The front is borrowed.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_CLUSTER_CLUSTER_MAP_H
#define FRONTEND_REDIS_CLUSTER_CLUSTER_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "common/base/slice.h"
#include "common/ipc/cluster_request.h"
#include "common/os/path.h"
#include "common/worker/config_key.h"

#define CLUSTER_MAP_NODES_MAX 16
#define CLUSTER_MAP_ID_BYTES 41
#define CLUSTER_MAP_HOST_BYTES 320

struct front;
struct session;

struct cluster_map_node {
	char id[CLUSTER_MAP_ID_BYTES]; /* 40 hexadecimal digits */
	char host[CLUSTER_MAP_HOST_BYTES];
	unsigned port;
	uint64_t server_id;
	char name[CLUSTER_NAME_BYTES_MAX + 1];
	bool is_voter;
	bool is_leader;
	bool is_up;
	uint64_t lag_ms; /* only the leader knows it */
	uint64_t down_since_ms; /* on the loop's clock */
	/* As a follower, it reports the role slave at its regular port. */
	bool reports_replica;
};

struct cluster_map {
	struct cluster_map_node nodes[CLUSTER_MAP_NODES_MAX]; /* this first */
	size_t count; /* of the nodes that are up */
	size_t down_count; /* of the nodes after those, which are down */
	size_t unknown_count; /* of members whose ports are not known yet */
	size_t leader; /* index of the node that owns the slots */
	bool has_leader; /* a leader is reachable, whether listed or not */
	bool is_copying; /* this node is fetching a snapshot */
	uint64_t quorum_size;
	uint64_t epoch; /* grows with each leader */
	uint64_t sequence; /* the last one applied on this node */
	/* For cluster_map.c. */
	const struct front *front;
	enum config_key own_address;
	const char *address_key;
	char own_host[CLUSTER_MAP_HOST_BYTES]; /* as configured */
	char path[PATH_BYTES_MAX]; /* of common/ipc/cluster_report.h */
	struct stat seen; /* the one that was read last */
	uint64_t looked_ms;
};

/*
 * Both name one port: `own_address` in the worker's settings, and `address_key`
 * for each member in the report. That string is borrowed.
 */
struct cluster_map *cluster_map_create(const struct front *front,
    enum config_key own_address, const char *address_key);

/* Reads this node's address from the worker's current settings. */
void cluster_map_reconfigure(struct cluster_map *map);

/* NULL is allowed. */
void cluster_map_close(struct cluster_map *map);

/* Updates the map from the replicator's report: cluster_report.h. */
void cluster_map_take(struct cluster_map *map, struct slice report);

/*
 * Returns the node that owns all slots, as far as is known. Returns NULL if
 * that is this node, or if no leader is known.
 */
const struct cluster_map_node *cluster_map_leader(struct cluster_map *map);

/*
 * Returns true if the node at `index`, which may be down, is a follower that
 * reports the leader of this map as its master.
 */
bool cluster_map_is_replica(const struct cluster_map *map, size_t index);

/* Reads the replicator's report if it has changed. */
void cluster_map_poll(struct cluster_map *map);

/*
 * If `node` is this one, sets its host: the configured one, or if that is a
 * wildcard, the address to which the client has connected.
 */
void cluster_map_locate(const struct cluster_map *map,
    const struct session *session, struct cluster_map_node *node);

/* Updates the map, with this node at the address that the client used. */
void
cluster_map_refresh(struct cluster_map *map, const struct session *session);

#endif
