/*
 * node_role - the replication role that INFO, ROLE and HELLO report.
 *
 * A node is a master at its regular port, because it accepts writes there. With
 * tcp.sentinel_replicas a follower is a replica there, and still forwards
 * writes. A node is a replica at the cluster port while it redirects clients to
 * the leader. Without a majority it is a replica with a broken link at both
 * ports, so that a health check for "role:master" fails.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_CLUSTER_NODE_ROLE_H
#define FRONTEND_REDIS_CLUSTER_NODE_ROLE_H

#include <stdbool.h>

struct cluster_map;
struct resp_call;

/* The roles that clients of the regular port were sent, as bits. */
enum reported_role {
	REPORTED_MASTER = 1,
	REPORTED_REPLICA = 2,
};

struct node_role {
	bool is_replica;
	bool is_linked; /* a replica knows its master */
	bool is_copying; /* it is fetching a snapshot */
	bool accepts_writes; /* a replica forwards them */
	const char *master_host; /* "?" without a link; borrowed */
	unsigned master_port;
	const struct cluster_map *replicas; /* of a master; NULL: none listed */
};

/*
 * Returns the role of this node for the client of the call, and records that
 * the client was sent it.
 */
struct node_role node_role_of(const struct resp_call *call);

#endif
