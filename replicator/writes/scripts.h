/*
 * scripts - runs scripts at the leader, where the log is written.
 *
 * A script takes effect if all the data that it read is unchanged. A script
 * that conflicts repeatedly is sent to the leader, in a batch
 * (common/protocols/workers/script_batch.h). The leader appends no other write
 * until the script has run on the whole log and its outcome has been appended.
 * All such waiting batches, from any node, run in one round, each on the
 * results of the previous ones.
 *
 * The outcome of a batch is one group, with the usual conditions of a script.
 * No condition can express its dependency on the previous batch, so each batch
 * writes a mark, without which the next one has no effect.
 *
 * Failure  A batch without an outcome is proposed unchanged, so that its
 *          scripts are retried elsewhere.
 * Threads  All on the loop's thread.
 * Limits   Other writes are held for at most `hold_ms`. If that was not enough,
 *          they are not held again for 100 ms, during which scripts still run.
 *          No script waits longer than `silence_ms` without progress.
 *          SCRIPT_BATCHES_MAX.
 */
#ifndef REPLICATOR_WRITES_SCRIPTS_H
#define REPLICATOR_WRITES_SCRIPTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define SCRIPT_BATCHES_MAX 64

struct batch_origin;
struct loop;
struct scripts;

struct scripts_options {
	const char *runtime_directory; /* borrowed */
	const char *storaged; /* the path of its socket; copied */
	unsigned worker_count; /* of role `script` */
	uint64_t hold_ms; /* the longest that other writes are held */
	uint64_t silence_ms; /* then a worker or the applier counts as hung */
	void (*on_change)(void *context); /* scripts_advance() has to do */
	void *context;
};

struct scripts *
scripts_create(struct loop *loop, const struct scripts_options *options);

/* Copies what a batch has, to be run. False: there is no worker, or no room. */
bool scripts_add(struct scripts *scripts, const struct batch_origin *origin,
    struct slice request);

/*
 * Starts a round if allowed, and advances it. This node has applied the log up
 * to `applied`, and the log ends at `last`. Returns true if other writes must
 * wait.
 */
bool scripts_advance(
    struct scripts *scripts, uint64_t applied, uint64_t last, bool may_begin);

/* The round is over: there is something to take. */
bool scripts_are_done(const struct scripts *scripts);

/*
 * Takes the next batch of a round that is over, with what is to be proposed in
 * its place, empty if that is nothing, and borrowed until the next call. They
 * go into one entry of the log, in this order and before all others. False at
 * the end.
 */
bool scripts_take(struct scripts *scripts, struct batch_origin *origin,
    struct slice *outcome);

/* This node leads no more: nothing is left to run or to take. */
void scripts_forget(struct scripts *scripts);

/* NULL is allowed. */
void scripts_close(struct scripts *scripts);

#endif
