/*
 * compactor - decides when compactions and surveys run, and with how much of
 * the disk (compaction/plan.h chooses the tables).
 *
 * One job merges from level to level, and alternates with the survey. The other
 * gathers the small tables of level 0 meanwhile. Both leave a part of the free
 * space to the writers, unless nothing else can make progress.
 *
 * Threads  The engine's thread.
 */
#ifndef STORAGED_SCHEDULER_COMPACTOR_H
#define STORAGED_SCHEDULER_COMPACTOR_H

#include "storaged/scheduler/compaction_job.h"
#include "storaged/scheduler/garbage_survey.h"

struct compactor {
	struct compaction_job merging;
	struct compaction_job gathering;
	struct garbage_survey survey;
	struct pick_options options;
	uint64_t expected_bytes; /* the output of the running merge */
	uint64_t failed_bytes; /* that of one that had no room; or 0 */
	uint64_t replaced_ms; /* when the last merge ended; monotonic */
	uint64_t next_minor_ms; /* see compaction_level0_is_minor() */
	bool awaits_space; /* that readers are about to release */
	uint64_t wanted_bytes; /* to be free, so that a merge can begin; or 0 */
	uint64_t lacking_bytes; /* the part of that which is not free */
	uint64_t lacking_since_ms;
	/* No older write has left much garbage; advances on a tight disk. */
	uint64_t reclaimed_sequence;
	/* Of `kvctl compact`, while options.is_thorough is set: */
	uint64_t requested_sequence;
	bool is_survey_requested;
	bool has_left_linked_garbage; /* the outcome of the last request */
};

/* Borrows all. */
void
compactor_init(struct compactor *compactor, const struct shard_config *config,
    struct tree *tree, struct disk_space *space, struct damage_list *damage,
    struct task_group *group);
/* Call after the executor is closed. */
void compactor_deinit(struct compactor *compactor);

/* Takes in the results of the jobs that have ended. */
enum status
compactor_take(struct compactor *compactor, struct error *err) MUST_CHECK;

/* Starts the jobs that are due. `is_quiet`: no flush is expected soon. */
enum status compactor_start(
    struct compactor *compactor, bool is_quiet, struct error *err) MUST_CHECK;

/* Returns true if a job could start, or a request is unfinished. */
bool compactor_has_work(const struct compactor *compactor);

/* Requests that all garbage of the writes up to `sequence` be removed. */
void compactor_request(struct compactor *compactor, uint64_t sequence);

/*
 * Returns the lasting headroom that compaction needs to free space
 * efficiently, or 0 if it has nothing to do.
 */
uint64_t compactor_needed_headroom(const struct compactor *compactor);

#endif
