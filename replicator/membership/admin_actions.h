/*
 * admin_actions - performs kvctl's cluster requests step by step, on the
 * responsible node: the leader, or the node concerned.
 *
 * Each call inspects the current state, and takes the next step towards the
 * requested one.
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
struct member_list;
struct node_status;
struct replicator;
struct replicator_status;
struct worker;
struct writes;

/* The context of the actions. All but the last member are borrowed. */
struct admin_actions {
	struct replicator *replicator;
	const struct writes *writes;
	struct worker *worker; /* this process */
	const struct node_status *status;
	const struct member_list *listed; /* NULL without a members file */
	bool is_restarting; /* the supervisor was asked to */
	bool is_asking; /* it how the node is */
	struct buffer node; /* its reply, until it is collected; owned */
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
