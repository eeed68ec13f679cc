#include "storaged/scheduler/rewrite_job.h"

#include <stdio.h>

#include "common/metrics/metrics.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/tree.h"

void
rewrite_job_prepare(
    struct rewrite_job *job, unsigned level, const struct hold *hold)
{
	const struct engine_options *options = &job->config->options;

	job->options = (struct rewrite_options){
	    .fs = options->fs,
	    .shard_directory = job->config->directory,
	    .store_id = options->store_id,
	    .next_number = tree_next_number(job->tree),
	    .compression = options->compression[level],
	    .block_bytes = options->block_bytes,
	    .table_bytes_max =
		level == 0 ? UINT64_MAX : options->table_bytes_max,
	    .level = level,
	    .clock_ms = tree_catalog(job->tree)->recovery.clock_ms,
	    .hold = *hold,
	};
}

/*
 * If it is unknown whether the manifest has the edit, the disk is as
 * untrustworthy as after a failed sync.
 */
void
rewrite_job_note_recorded(struct rewrite_job *job, enum status status)
{
	if (status != STATUS_OK && status != STATUS_NO_SPACE)
		status = job->task.error.code = STATUS_UNSYNCED;
	job->task.status = status;
}

bool
rewrite_job_take_end(struct rewrite_job *job)
{
	struct task *task = &job->task;
	struct error err;

	if (!task->finished)
		return false;
	if (task->status == STATUS_OK &&
	    tree_reserve_view(job->tree, job->result.count, &err) !=
		STATUS_OK) {
		snprintf(task->trouble, sizeof(task->trouble), "%s", err.text);
		return false;
	}
	return task_take_end(task);
}

void
rewrite_job_end(struct rewrite_job *job)
{
	metrics_add(METRIC_EXPIRED_DROPPED, 0, 0, job->result.expired_entries);
	metrics_add(
	    METRIC_TOMBSTONES_DROPPED, 0, 0, job->result.dropped_tombstones);
	/* The tree has taken the tables, whatever came of it. */
	job->result.count = 0;
	rewrite_result_deinit(&job->result);
}

void
rewrite_job_discard(struct rewrite_job *job)
{
	tree_discard_tables(
	    job->tree, job->result.tables, job->result.count, job->task.status);
	rewrite_result_deinit(&job->result);
}

bool
rewrite_job_drops_after(const struct rewrite_job *job, uint64_t clock_ms)
{
	return job->task.running &&
	    hold_clock_ms(&job->options.hold, job->options.clock_ms,
		UINT64_MAX) > clock_ms;
}
