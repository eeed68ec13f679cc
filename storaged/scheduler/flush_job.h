/*
 * flush_job - makes a table of level 0 from the frozen memtables.
 *
 * All waiting memtables go into one table. A lagging disk then syncs once for
 * them, and overwritten entries are not written at all. Where large values fill
 * three memtables quickly, a flush for each cost a pipelined ZADD less than 10
 * % more CPU time, which is close to the noise.
 *
 * Threads  The engine's; the table is written on the flush lane.
 */
#ifndef STORAGED_SCHEDULER_FLUSH_JOB_H
#define STORAGED_SCHEDULER_FLUSH_JOB_H

#include "storaged/manifest/catalog.h"
#include "storaged/scheduler/rewrite_job.h"

struct disk_space;
struct memtable_reader;

/* More wait for the next flush. */
#define FLUSH_MEMTABLES_MAX 8

struct flush_job {
	struct rewrite_job rewrite; /* first: a task is cast back to its job */
	const struct disk_space *space; /* borrowed */
	struct recovery_point point; /* its buffer is borrowed */
	const struct memtable_reader *memtables[FLUSH_MEMTABLES_MAX];
	size_t memtable_count;
	uint64_t stalled_lock; /* a history lock that a flush has given up on */
};

void flush_job_init(struct flush_job *flush, const struct shard_config *config,
    struct tree *tree, const struct disk_space *space,
    struct task_group *group);

/* Begins with what is frozen, which there is. */
void flush_job_start(struct flush_job *flush, const struct hold *hold);

/*
 * Takes in what was made, if it has ended; a failure that may pass is noted in
 * the task. With STATUS_OK there the recovery point has moved.
 */
enum status flush_job_take(
    struct flush_job *flush, bool *has_flushed, struct error *err) MUST_CHECK;

/* Flushes all frozen memtables before it returns, on this thread. */
enum status flush_job_run(struct flush_job *flush, const struct hold *hold,
    struct error *err) MUST_CHECK;

#endif
