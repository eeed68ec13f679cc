/*
 * node_status - this node's state in its cluster: keeps its metrics current,
 * and supplies `kvctl cluster status` and the status page.
 *
 * Only the leader knows the lag of its peers, so each peer's lag is in the
 * metrics of one node at a time.
 *
 * Ownership  The parts are borrowed.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_MEMBERSHIP_NODE_STATUS_H
#define REPLICATOR_MEMBERSHIP_NODE_STATUS_H

#include "common/base/buffer.h"

struct applier;
struct audit;
struct loop;
struct member_list;
struct node_status;
struct replicator;
struct fetcher;
struct settings;
struct writes;

/* The components of the node that the status is read from. */
struct node_parts {
	const char *name; /* the node's */
	const char *runtime_directory; /* gets common/ipc/cluster_report.h */
	uint64_t election_timeout_ms;
	const struct settings *settings; /* for load_meter.h */
	struct lease_page *lease_page;
	struct replicator *replicator;
	const struct applier *applier;
	const struct writes *writes;
	const struct fetcher *fetcher;
	const struct audit *audit;
	const struct member_list *listed; /* by the members file; NULL: none */
};

struct node_status *
node_status_create(struct loop *loop, const struct node_parts *parts);

/*
 * The role or the leader has changed: the metrics are set and the report is put
 * at once, and not when they are due.
 */
void node_status_on_role(struct node_status *status);

/* Appends a JSON object. */
void node_status_report(const struct node_status *status, struct buffer *json);

/* Returns true if the node has a leader, and has caught up with it. */
bool node_status_is_current(const struct node_status *status);

/* Call after replicator_close(), which ends a pending read. NULL is allowed. */
void node_status_close(struct node_status *status);

#endif
