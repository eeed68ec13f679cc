/*
 * cluster_route - sends clients in Redis Cluster mode to the node that leads.
 *
 * Only single commands are sent there. A client that has begun a MULTI or a
 * WATCH, or runs a script, is served here: some clients never recover from a
 * MOVED in the middle of those. Keys of other shards are left to shard_route.h.
 */
#ifndef FRONTEND_REDIS_CLUSTER_CLUSTER_ROUTE_H
#define FRONTEND_REDIS_CLUSTER_CLUSTER_ROUTE_H

#include <stdbool.h>

struct buffer;
struct resp;

/* Returns true if the client's reads have the consistency `local`. */
bool resp_reads_locally(const struct resp *resp);

/* Whether the found call is for another node; then MOVED is written. */
bool cluster_route(struct resp *resp, struct buffer *out);

#endif
