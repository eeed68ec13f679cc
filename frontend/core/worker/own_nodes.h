/*
 * own_nodes - the nodes of this shard, with the addresses that they advertise.
 *
 * A single node knows its own from the settings. The members of a cluster come
 * from the replicator's report (common/ipc/cluster_report.h).
 *
 * Ownership  The settings are borrowed.
 */
#ifndef FRONTEND_CORE_WORKER_OWN_NODES_H
#define FRONTEND_CORE_WORKER_OWN_NODES_H

#include <stdbool.h>
#include <stddef.h>

struct own_nodes;
struct settings;
struct shard_info;

struct own_nodes *own_nodes_create(const struct settings *settings);

/* Takes this node's addresses from `settings` from now on. */
void
own_nodes_reconfigure(struct own_nodes *nodes, const struct settings *settings);

/* NULL is allowed. */
void own_nodes_close(struct own_nodes *nodes);

/*
 * Sets the term and the nodes of `info`, which has none yet, and returns the
 * index of this node. The voters have the same order on all members. Of the
 * non-voters, only this node follows. Where this node listens on a wildcard
 * address, it reports the local address of the socket `client_fd`, or the
 * setting `default_host` if that is -1 or a UNIX socket.
 */
size_t own_nodes_describe(struct own_nodes *nodes, bool is_cluster,
    int client_fd, struct shard_info *info);

/* As of the last own_nodes_describe(). */
bool own_nodes_is_non_voter(const struct own_nodes *nodes);

/* Returns true if a member that is up has shards.enabled. */
bool own_nodes_have_sharder(struct own_nodes *nodes);

#endif
