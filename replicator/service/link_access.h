/*
 * link_access - keeps the node informed of what its links depend on: the
 * configured password, whether the store accepts it, and the store's format.
 *
 * Ownership  All parts are borrowed.
 * Threads    The loop's thread.
 */
#ifndef REPLICATOR_SERVICE_LINK_ACCESS_H
#define REPLICATOR_SERVICE_LINK_ACCESS_H

struct link_access;
struct node_status;
struct replicator;
struct worker;
struct writes;

struct link_access *
link_access_create(struct worker *worker, struct replicator *replicator,
    const struct writes *writes, const struct node_status *status);

/* Accepts NULL. */
void link_access_close(struct link_access *access);

#endif
