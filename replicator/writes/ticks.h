/*
 * ticks - proposes bundles without batches, which only advance the log's time.
 *
 * Reads judge expiry by that time. So the leader proposes a tick when a key or
 * a hash field expires (deadlines.h), unless it has proposed an entry since.
 * Followers track the same deadlines, in case they become the leader.
 *
 * Threads  All on the loop's thread.
 */
#ifndef REPLICATOR_WRITES_TICKS_H
#define REPLICATOR_WRITES_TICKS_H

#include <stdint.h>

#include "common/base/slice.h"

struct batch;
struct clock;
struct loop;
struct proposals;
struct replicator;
struct ticks;

/* Borrows all. */
struct ticks *ticks_create(struct loop *loop, const struct clock *clock,
    struct replicator *replicator, struct proposals *proposals);

void ticks_close(struct ticks *ticks);

/* Notes the deadlines of a batch that is about to be proposed. */
void ticks_note_batch(struct ticks *ticks, const struct batch *batch);

/* Notes those of a bundle that was applied, unless this node proposed it. */
void ticks_note_bundle(struct ticks *ticks, uint64_t term, struct slice bundle);

/* Proposes a tick now, if this node leads and has room for a proposal. */
void ticks_propose(struct ticks *ticks);

#endif
