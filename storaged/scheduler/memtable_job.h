/*
 * memtable_job - provides the next memtable in advance, so that no write waits
 * for its file. Under a heavy load (write_load.h) the memtable is larger, if
 * the disk has ample room, and reuses the file of a flushed one.
 *
 * Threads  The engine's thread; a new file is created on the flush lane.
 */
#ifndef STORAGED_SCHEDULER_MEMTABLE_JOB_H
#define STORAGED_SCHEDULER_MEMTABLE_JOB_H

#include <stdbool.h>

#include "common/base/status.h"
#include "storaged/scheduler/task.h"
#include "storaged/scheduler/write_load.h"

struct disk_space;
struct journal;
struct memtable_writer;
struct shard_config;
struct tree;

struct memtable_job {
	struct task task; /* first: a task is cast back */
	const struct shard_config *config; /* borrowed, as the next two */
	struct tree *tree;
	const struct disk_space *space;
	struct write_load load;
	uint64_t opened_sequence; /* the recovery point at the start */
	struct memtable_writer *made; /* owned */
};

void memtable_job_init(struct memtable_job *job,
    const struct shard_config *config, struct tree *tree,
    const struct disk_space *space, struct task_group *group);
void memtable_job_deinit(struct memtable_job *job);

/* Gives the tree the memtable that the task has created, if it has ended. */
enum status
memtable_job_take(struct memtable_job *job, struct error *err) MUST_CHECK;

/*
 * Follows the load, and provides a spare if the tree has none. Also removes the
 * spare segments of `journal` (which may be NULL) that only larger memtables
 * need.
 */
void memtable_job_step(struct memtable_job *job, struct journal *journal);

/*
 * Call before the active memtable is frozen. Completes `sample` from it, and
 * decides whether the next one recycles.
 */
void memtable_job_note_freeze(
    struct memtable_job *job, struct write_load_sample *sample);

/* Plans the next memtable of a recovery, after a flush has ended or failed. */
void memtable_job_plan_recovery(struct memtable_job *job, bool has_flushed);

/*
 * Ends a heavy load, and discards a grown spare. Call this before freezing a
 * memtable that is not full: the next one may stay empty for a long time.
 */
void memtable_job_shrink(struct memtable_job *job);

/* Returns true if the active memtable is a grown or large one. */
bool memtable_job_has_grown(const struct memtable_job *job);

#endif
