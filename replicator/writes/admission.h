/*
 * admission - whether the disks of a cluster have room for a write.
 *
 * What is in the log is applied by all or by none, so a write that stores
 * would have no space for must not get there. It is refused as a store alone
 * refuses it: at the soft limit what adds (common/engine/command/growth.h), at
 * the hard limit everything. A limit counts where without those that are past
 * it too few nodes are left to acknowledge a write; of this node, by which its
 * clients are answered, the hard limit counts in any case.
 *
 * Past the soft limit, writes that drain a queue need room on this node and on
 * a quorum. Other members announce their room with a delay, so the writes that
 * this node has admitted recently are subtracted from it.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_WRITES_ADMISSION_H
#define REPLICATOR_WRITES_ADMISSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/space_room.h"
#include "common/base/status.h"

#define ADMISSION_TEXT_BYTES 160

struct batch;

struct admission_member {
	const char *name;
	enum space_state space;
	uint64_t drain_bytes; /* as announced; UINT64_MAX: unknown */
	bool is_voter;
	bool is_up;
	bool is_self;
};

struct admission {
	enum space_state space; /* of the cluster, for writes here */
	char nodes[ADMISSION_TEXT_BYTES]; /* where there is too little */
	struct space_room room; /* of this node; set by the owner */
	uint64_t quorum_drain_bytes; /* what a quorum has announced */
	/* Draining writes admitted in this period and in the one before. */
	uint64_t drained_bytes[2];
	uint64_t period_end_ms;
};

/*
 * `quorum` voters are to have a write before it is acknowledged. `now_ms` is
 * monotonic. The admission is zeroed before the first call.
 */
void admission_judge(struct admission *admission,
    const struct admission_member *members, size_t count, size_t quorum,
    uint64_t now_ms);

/* Returns true if the other voters that are up and have room are a quorum. */
bool admission_can_spare_self(
    const struct admission_member *members, size_t count, size_t quorum);

/* OK, or NO_SPACE with the reason and what to do. */
enum status admission_admit(struct admission *admission,
    const struct batch *batch, uint64_t now_ms, struct error *err) MUST_CHECK;

#endif
