/*
 * compaction_job - carries out one pick (compaction/pick.h).
 *
 * Moves and drops of tables need no reading, and are done at once. A table that
 * cannot be read is marked in the damage list, and its neighbours are compacted
 * without it.
 *
 * Threads  The engine's; tables are merged on a lane.
 */
#ifndef STORAGED_SCHEDULER_COMPACTION_JOB_H
#define STORAGED_SCHEDULER_COMPACTION_JOB_H

#include "storaged/compaction/pick.h"
#include "storaged/scheduler/rewrite_job.h"

struct damage_list;
struct disk_space;

struct compaction_job {
	struct rewrite_job rewrite; /* first: a task is cast back to its job */
	struct disk_space *space; /* borrowed, as the next one */
	struct damage_list *damage;
	const struct leaks *leaks; /* borrowed; NULL: none are known */
	struct pick pick;
	struct older_tables older;
	struct error *found; /* of each input, if it could not be read */
};

enum compaction_outcome {
	COMPACTION_NOT_ENDED,
	COMPACTION_REPLACED_TABLES,
	COMPACTION_LACKED_SPACE,
	COMPACTION_FAILED,
};

void compaction_job_init(struct compaction_job *compaction,
    const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct damage_list *damage,
    struct task_group *group);
/* After the executor was closed. */
void compaction_job_deinit(struct compaction_job *compaction);

/* Takes a PICK_REWRITE, and starts it on the lane. */
void compaction_job_start(struct compaction_job *compaction,
    const struct pick *pick, const struct hold *hold, enum lane lane);

/* Takes a move or a drop, and performs it. */
enum status compaction_job_install(struct compaction_job *compaction,
    struct pick *pick, struct error *err) MUST_CHECK;

/* Returns true from the start until the outcome is taken. */
bool compaction_job_has_begun(const struct compaction_job *compaction);

/*
 * Takes in what was made, if it has ended; a failure that may pass is noted in
 * the task.
 */
enum status compaction_job_take(struct compaction_job *compaction,
    enum compaction_outcome *outcome, struct error *err) MUST_CHECK;

#endif
