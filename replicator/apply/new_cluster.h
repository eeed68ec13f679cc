/*
 * new_cluster - adds FEATURE_APPLY_V2 to the log of a cluster that was just
 * created.
 *
 * The batches go to this node's own sink, like those of a frontend, so they are
 * checked, forwarded and deduplicated in the usual way.
 *
 * Failure  A refused step is retried until the log has the feature, or a member
 *          turns out to run an earlier release.
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_APPLY_NEW_CLUSTER_H
#define REPLICATOR_APPLY_NEW_CLUSTER_H

struct loop;
struct new_cluster;
struct replicator;

/* Starts the upgrade. Borrows all. `sink` is the path of the node's socket. */
struct new_cluster *new_cluster_create(
    struct loop *loop, struct replicator *replicator, const char *sink);

/* Accepts NULL. */
void new_cluster_close(struct new_cluster *cluster);

#endif
