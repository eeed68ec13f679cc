/*
 * audit - compares what the nodes of the cluster hold, range by range, all
 * the time and at a bounded rate.
 *
 * The leader proposes an entry that names a range (replicator/audit). Each node
 * that comes to it reads the digest of the range as it was there, and sends it
 * to the leader, which compares: all are asked about the same moment, and
 * writes go on. Where a difference is found again the range is compared on and
 * on, until it is gone; what was found goes along with the entries, so that
 * every node knows.
 *
 * Failure    Only metrics and the log tell. A node that is away, or late, is
 *            left out; but what stands against it stands until it has answered.
 * Ownership  The options are borrowed, but for the paths.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_REPAIR_AUDIT_H
#define REPLICATOR_REPAIR_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "replicator/audit/audit_round.h"

struct audit;
struct applier;
struct loop;
struct replicator;

struct audit_options {
	struct replicator *replicator;
	struct applier *applier;
	const char *runtime_directory;
	const char *data_directory;
	struct audit_pace pace; /* with 0 bytes this node never asks */
};

struct audit *
audit_create(struct loop *loop, const struct audit_options *options);

/* The body of a DIGEST of another member. */
void audit_receive(struct audit *audit, uint64_t from, struct slice body);

/* Role or leader have changed. */
void audit_on_role(struct audit *audit);

/* What stands, as far as this node knows; borrowed until the next turn. */
const struct verdict *audit_verdict(const struct audit *audit);

/* The majority holds other data than this node. */
bool audit_is_wrong(const struct audit *audit);

/* Behind the replicator. NULL is allowed. */
void audit_close(struct audit *audit);

#endif
