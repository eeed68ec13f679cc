/*
 * admin_actions - does what kvctl asks of the cluster, step by step, on the
 * node that can: the leader, or the one that it is about.
 *
 * Each call looks at how things are, and does the next thing that brings them
 * nearer to what was asked for.
 *
 * Threads  The loop's.
 */
#ifndef REPLICATOR_MEMBERSHIP_ADMIN_ACTIONS_H
#define REPLICATOR_MEMBERSHIP_ADMIN_ACTIONS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/ipc/cluster_request.h"

struct change_view;
struct node_status;
struct replicator;
struct replicator_status;
struct worker;
struct writes;

/* What it does that with; borrowed, but for the last. */
struct admin_actions {
	struct replicator *replicator;
	const struct writes *writes;
	struct worker *worker; /* this process */
	const struct node_status *status;
	bool is_restarting; /* the supervisor was asked to */
	bool is_asking; /* it how the node is */
	struct buffer node; /* its answer, until somebody gets that; owned */
};

/*
 * OK: it is so, and `reply` is for a reply. BUSY: not yet, and nothing was
 * begun; UNKNOWN: it was; NOT_LEADER: this node is not the one any more. Other
 * failures are refusals.
 */
enum status admin_actions_do(struct admin_actions *actions,
    const struct cluster_request *request, struct buffer *reply,
    struct error *err) MUST_CHECK;

/* Describes the cluster as this node, which is its leader, sees it. */
void admin_actions_view(struct replicator *replicator,
    const struct replicator_status *status, struct change_view *out);

#endif
