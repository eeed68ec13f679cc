/*
 * cluster_floor - raises a cluster, new or old, to the floor
 * (common/engine/command/format_floor.h) as soon as it has a leader.
 *
 * The batches go to this node's own sink, like those of a frontend, so a leader
 * of the previous release can commit them. Meanwhile the sink holds the
 * frontends' writes (replicator/writes/writes.h).
 *
 * The cluster is not raised while a member that is up runs a release that is
 * too old. A member that is down does not count, whatever it ran last: it needs
 * a supported release before it takes part again.
 *
 * A new cluster also gets the newest rules that all members support. Only the
 * leader can tell that nothing was ever written, so the others leave such a
 * cluster to it.
 *
 * The leader also adds those rules to an older store, if the cluster's links
 * exclude the previous release (replicator_excludes_previous()). A rollback is
 * then refused, instead of cutting off one member after another.
 *
 * Failure  A refused step is retried until the log has the floor.
 * Threads  The loop's thread.
 */
#ifndef REPLICATOR_APPLY_CLUSTER_FLOOR_H
#define REPLICATOR_APPLY_CLUSTER_FLOOR_H

struct applier;
struct cluster_floor;
struct replicator;
struct worker;
struct writes;

/* All are borrowed. */
struct cluster_floor_options {
	struct worker *worker;
	struct replicator *replicator;
	struct applier *applier;
	struct writes *writes;
	const char *sink; /* the path of the node's socket for writes */
	const char *store; /* the path of storaged's socket */
};

/*
 * Also concludes the worker's start. Below the floor, that waits for the other
 * members' releases, and fails with VERSION if one is too old. So a reload
 * returns to the old release instead of leaving a node that takes no writes.
 */
struct cluster_floor *
cluster_floor_create(const struct cluster_floor_options *options);

/* Call after REPLICATOR_ROLE. A node that is in no cluster idles until then. */
void cluster_floor_on_role(struct cluster_floor *floor);

/* Accepts NULL. */
void cluster_floor_close(struct cluster_floor *floor);

#endif
