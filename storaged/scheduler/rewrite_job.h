/*
 * rewrite_job - the common part of a flush and a compaction. Tables are written
 * and recorded in the manifest off the engine's thread, and then added to the
 * tree on it.
 *
 * Threads  The engine's, except for rewrite_job_note_recorded().
 */
#ifndef STORAGED_SCHEDULER_REWRITE_JOB_H
#define STORAGED_SCHEDULER_REWRITE_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/compaction/rewrite.h"
#include "storaged/scheduler/task.h"

struct shard_config;
struct tree;

struct rewrite_job {
	struct task task; /* first: a task is cast back to its job */
	const struct shard_config *config; /* borrowed, as the tree */
	struct tree *tree;
	struct rewrite_options options;
	struct rewrite_result result;
};

/* Tables are to be made on `level`, and to keep what is on hold. */
void rewrite_job_prepare(
    struct rewrite_job *job, unsigned level, const struct hold *hold);

/* On the lane's thread: how recording what was made has ended. */
void rewrite_job_note_recorded(struct rewrite_job *job, enum status status);

/*
 * Returns true once per finished job. Its output is already in the manifest,
 * and waits here until it can be published to readers.
 */
bool rewrite_job_take_end(struct rewrite_job *job);

/* Counts the work of a job that went well, and lets go of its result. */
void rewrite_job_end(struct rewrite_job *job);

/* Takes away the tables of one that failed. */
void rewrite_job_discard(struct rewrite_job *job);

/* True while it runs and drops what expired after `clock_ms`. */
bool rewrite_job_drops_after(const struct rewrite_job *job, uint64_t clock_ms);

#endif
