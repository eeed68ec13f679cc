/*
 * proposals - bundles on their way into the log: batches are gathered into
 * one, it gets the leader's time, and is submitted.
 *
 * Ownership  A batch that was added is copied.
 * Threads    All on the loop's thread.
 * Limits     PROPOSALS_MAX bundles are under way.
 */
#ifndef REPLICATOR_WRITES_PROPOSALS_H
#define REPLICATOR_WRITES_PROPOSALS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define PROPOSALS_MAX 16

/* A bundle takes no further batch once it is as large. */
#define PROPOSAL_BYTES_AIM ((size_t)64 << 10)

struct clock;
struct proposal;
struct proposals;
struct replicator;

struct proposals_options {
	struct replicator *replicator;
	const struct clock *clock;
	uint64_t clock_ms; /* the store's: no bundle is stamped before it */
	/*
	 * What became of it, as replicator_propose() and struct submission have
	 * it; it is gone then.
	 */
	void (*on_done)(
	    void *context, struct proposal *proposal, enum status status);
	void *context;
};

struct proposals *proposals_create(const struct proposals_options *options);

/* An entry of this time was applied: none of ours is to be before it. */
void proposals_follow(struct proposals *proposals, uint64_t stamp_ms);

/* How many are open or under way. */
size_t proposals_count(const struct proposals *proposals);

/*
 * Whether there is room for one more, and the time that it is to get is known:
 * a moment after the start it may not be, since other nodes have a say in it.
 */
bool proposals_may_begin(struct proposals *proposals);

/* An open one, empty, if one may begin. */
struct proposal *proposals_begin(struct proposals *proposals);

/*
 * Adds a batch to the newest proposal, and decides its range checks there.
 * False, and nothing is done, if it has enough, or no room.
 */
bool proposal_add(
    struct proposal *proposal, struct slice batch, bool has_range_check);

/* Likewise, but the bundle may grow beyond PROPOSAL_BYTES_AIM. */
bool proposal_append(
    struct proposal *proposal, struct slice batch, bool has_range_check);

/* Proposes those that are open, also one without batches: a tick. */
void proposals_submit(struct proposals *proposals);

/* When the last one was proposed; 0: none was. */
uint64_t proposals_last_ms(const struct proposals *proposals);

/* Behind the replicator, which has ended them all. NULL is allowed. */
void proposals_close(struct proposals *proposals);

#endif
