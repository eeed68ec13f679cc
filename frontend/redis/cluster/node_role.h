/*
 * node_role - the replication role that INFO, ROLE and HELLO report.
 *
 * A node is a master at its regular port, because it accepts writes there. It
 * is a replica at the cluster port while it redirects clients to the leader.
 * Without a majority it is a replica with a broken link at both ports, so that
 * a health check for "role:master" fails.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_CLUSTER_NODE_ROLE_H
#define FRONTEND_REDIS_CLUSTER_NODE_ROLE_H

#include <stdbool.h>

struct resp_call;

struct node_role {
	bool is_replica;
	bool is_linked; /* a replica knows its master */
	const char *master_host; /* "?" without a link; borrowed */
	unsigned master_port;
};

/* Returns the role of this node for the client of the call. */
struct node_role node_role_of(const struct resp_call *call);

#endif
