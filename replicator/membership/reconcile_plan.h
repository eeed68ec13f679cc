/*
 * reconcile_plan - chooses the leader's next step toward the membership that
 * the members file lists.
 *
 * A step adds, demotes or removes one member, and passes the checks of
 * member_change.h. Promotions are not planned here: each node requests its own.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_MEMBERSHIP_RECONCILE_PLAN_H
#define REPLICATOR_MEMBERSHIP_RECONCILE_PLAN_H

#include "replicator/membership/member_change.h"
#include "replicator/membership/members_file.h"

/*
 * A voter is demoted or removed only if this many listed voters have a vote. So
 * a truncated or mistaken file cannot take away a cluster's fault tolerance.
 */
#define RECONCILE_VOTERS_MIN 3

struct reconcile_input {
	struct change_view view;
	const struct member_list *listed;
	uint8_t cluster_id[CLUSTER_ID_BYTES];
	size_t stranger_count;
	const struct stranger *strangers[STRANGERS_MAX];
};

/*
 * Returns true, and sets the verb (ADD, DEMOTE or REMOVE), id and name of
 * `out`, if a step is possible now.
 */
bool reconcile_plan_next(
    const struct reconcile_input *input, struct cluster_request *out);

#endif
