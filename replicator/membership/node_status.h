/*
 * node_status - how this node stands in its cluster: its metrics, kept up to
 * date, and what `kvctl cluster status` and the status page show.
 *
 * How far peers are behind is known to the leader alone, so each is in one
 * node's metrics at a time.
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
struct name_set;
struct node_status;
struct replicator;
struct fetcher;
struct settings;
struct writes;

/* Of the node, whom it asks. */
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
	const struct name_set *listed; /* by the members file; NULL: none */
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

/* Before its parts. NULL is allowed. */
void node_status_close(struct node_status *status);

#endif
