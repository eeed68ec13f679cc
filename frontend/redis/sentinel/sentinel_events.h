/*
 * sentinel_events - publishes Sentinel's events to the subscribers at the
 * Sentinel port, by comparing the cluster with its state at the previous call.
 *
 *     +sdown, -sdown   this node has lost the leader, a replica or a Sentinel,
 *                      or has found it again
 *     +switch-master   another node is the master, or the first one is known
 *     +slave           follows it, for the previous master; or a replica has
 *                      become reachable
 *     +sentinel        another node's Sentinel port has become reachable
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SENTINEL_SENTINEL_EVENTS_H
#define FRONTEND_REDIS_SENTINEL_SENTINEL_EVENTS_H

#include <stdbool.h>

#include "frontend/redis/cluster/cluster_map.h"

struct sentinel;
struct state_coder;

struct sentinel_instances {
	struct cluster_map_node nodes[CLUSTER_MAP_NODES_MAX];
	size_t count;
};

/* The state that subscribers were last sent. Zeroed at first. */
struct sentinel_events {
	bool has_master;
	bool is_master_down;
	struct cluster_map_node master;
	struct sentinel_instances replicas;
	struct sentinel_instances sentinels;
};

/* Call after the maps of the sentinel were polled. */
void sentinel_events_publish(struct sentinel *sentinel);

/* Encodes or decodes the state, so that no change goes unreported. */
void
sentinel_events_code(struct sentinel_events *events, struct state_coder *coder);

#endif
