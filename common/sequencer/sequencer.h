/*
 * sequencer - runs contended scripts where writes are ordered: in storaged, or
 * on the leader of a cluster. README.md explains the protocol.
 *
 * The write sink passes in each script batch
 * (common/protocols/workers/script_batch.h). All waiting batches run in one
 * round in a script worker, each on the results of the earlier ones, while the
 * sink delays its other writes. The sink then writes the outcomes in place of
 * the batches.
 *
 * Failure  A batch without an outcome is written unchanged, so that its
 *          frontend runs the scripts itself.
 * Threads  All on the loop's thread.
 * Limits   SEQUENCER_BATCHES_MAX, and the times in the options.
 */
#ifndef COMMON_SEQUENCER_SEQUENCER_H
#define COMMON_SEQUENCER_SEQUENCER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define SEQUENCER_BATCHES_MAX 64

/* The product's values for the options of these names. */
#define SEQUENCER_HOLD_MS 5
#define SEQUENCER_SILENCE_MS 50

struct batch;
struct loop;
struct sequencer;

struct sequencer_options {
	const char *runtime_directory; /* borrowed */
	const char *storaged; /* the path of its socket; copied */
	unsigned worker_count; /* of role `script` */
	unsigned databases; /* that scripts may write */
	/*
	 * The longest that other writes are held. If that was not enough, they
	 * are not held again for 100 ms, during which scripts still run.
	 */
	uint64_t hold_ms;
	uint64_t silence_ms; /* then a worker or the applier counts as hung */
	void (*on_change)(void *context); /* sequencer_advance() is due */
	void *context;
};

/* A batch of a round that has ended; borrowed until sequencer_release(). */
struct sequenced_batch {
	void *owner;
	const struct batch *original;
	/*
	 * Its outcome, which has the same origin and stamp, or else the
	 * original. The bytes may be changed in place.
	 */
	struct slice bytes;
};

struct sequencer *
sequencer_create(struct loop *loop, const struct sequencer_options *options);

/* Accepts NULL. */
void sequencer_close(struct sequencer *sequencer);

void sequencer_set_databases(struct sequencer *sequencer, unsigned databases);

/*
 * Queues a copy of a script batch. Returns false for any other batch, and if
 * there is no worker or no room.
 */
bool sequencer_add(
    struct sequencer *sequencer, const struct batch *batch, void *owner);

bool sequencer_is_empty(const struct sequencer *sequencer);

/*
 * Begins a round if allowed, and advances it. Script workers can read the log
 * up to position `applied`, and the log ends at `last`. Returns true if other
 * writes must wait.
 */
bool sequencer_advance(struct sequencer *sequencer, uint64_t applied,
    uint64_t last, bool may_begin);

/* Ends the round at once, for all queued batches. */
void sequencer_abort(struct sequencer *sequencer);

/* Returns true from the beginning of a round until its release. */
bool sequencer_has_round(const struct sequencer *sequencer);

/* Returns true if a round has ended, and was not released yet. */
bool sequencer_is_done(const struct sequencer *sequencer);

/*
 * Takes the next batch of a round that has ended. They must be written in this
 * order, with no other write between them. Returns false at the end.
 */
bool sequencer_take(struct sequencer *sequencer, struct sequenced_batch *out);

/* Frees the batches of a round that has ended, so that the next can begin. */
void sequencer_release(struct sequencer *sequencer);

#endif
