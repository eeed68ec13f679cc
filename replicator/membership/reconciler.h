/*
 * reconciler - keeps the membership equal to cluster.members_file.
 *
 * Every node rereads the file twice a second. The leader then takes the next
 * step of reconcile_plan.h. A listed voter without a vote requests its own
 * promotion, unless `kvctl cluster drain` has demoted it since its start.
 *
 * Failure    While the file is invalid, the last valid list stays in force.
 * Ownership  All options are borrowed.
 * Threads    The loop's.
 */
#ifndef REPLICATOR_MEMBERSHIP_RECONCILER_H
#define REPLICATOR_MEMBERSHIP_RECONCILER_H

struct admin_requests;
struct loop;
struct member_list;
struct reconciler;
struct replicator;

struct reconciler_options {
	const char *path;
	const char *name; /* of this node */
	struct member_list *listed; /* updated by the reconciler */
	struct replicator *replicator;
	struct admin_requests *requests;
};

struct reconciler *
reconciler_create(struct loop *loop, const struct reconciler_options *options);

/* NULL is allowed. */
void reconciler_close(struct reconciler *reconciler);

#endif
