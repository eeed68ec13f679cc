/*
 * cluster_replies - the topology replies of CLUSTER, as in Redis 7.0.
 *
 * Threads    Pure.
 */
#ifndef FRONTEND_REDIS_CLUSTER_CLUSTER_REPLIES_H
#define FRONTEND_REDIS_CLUSTER_CLUSTER_REPLIES_H

#include "common/base/slice.h"

struct buffer;
struct cluster_topology;

/* Appends the reply in the version 2 or 3 of the protocol. */
typedef void cluster_reply(const struct cluster_topology *topology,
    unsigned protocol, struct buffer *out);

cluster_reply cluster_reply_info;
cluster_reply cluster_reply_myid;
cluster_reply cluster_reply_nodes;
cluster_reply cluster_reply_shards;
cluster_reply cluster_reply_slots;

/* Appends the replicas of the node with that id, or an error. */
void cluster_reply_replicas(const struct cluster_topology *topology,
    struct slice id, struct buffer *out);

#endif
