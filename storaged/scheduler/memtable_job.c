#include "storaged/scheduler/memtable_job.h"

#include "common/base/arithmetic.h"
#include "common/engine/journal/journal.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

/* The disk's headroom for growth: the longest backlog, its log, its tables. */
#define HEADROOM_MEMTABLES (3 * FROZEN_COUNT_MAX)

static void
create_spare(struct task *task)
{
	struct memtable_job *job = (struct memtable_job *)task;

	task->status = tree_make_spare(job->tree, &job->made, &task->error);
}

void
memtable_job_init(struct memtable_job *job, const struct shard_config *config,
    struct tree *tree, const struct disk_space *space, struct task_group *group)
{
	job->config = config;
	job->tree = tree;
	job->space = space;
	job->opened_sequence = tree_catalog(tree)->recovery.sequence;
	job->load.memtable_bytes = config->options.memtable_bytes;
	job->load.grown_bytes = config->options.grown_memtable_bytes;
	task_init(&job->task, group, "memtable", create_spare);
}

void
memtable_job_deinit(struct memtable_job *job)
{
	memtable_writer_close(job->made);
}

enum status
memtable_job_take(struct memtable_job *job, struct error *err)
{
	if (!task_take_end(&job->task))
		return STATUS_OK;
	if (job->task.status != STATUS_OK)
		return task_failed(&job->task, err);
	task_went_well(&job->task);
	tree_give_spare(job->tree, job->made);
	job->made = NULL;
	return STATUS_OK;
}

static bool
has_headroom(const struct memtable_job *job, size_t memtable_bytes)
{
	return !disk_space_is_tight(job->space) &&
	    disk_space_headroom(job->space) >
	    (int64_t)(memtable_bytes * HEADROOM_MEMTABLES);
}

/*
 * On a full disk the memtables stay, so they must hold as much as those before
 * the crash did, which may have been grown or large ones.
 */
static size_t
choose_backlog_size(const struct memtable_job *job)
{
	return job->load.needs_large
	    ? job->config->large_memtable_bytes
	    : job->config->options.grown_memtable_bytes;
}

static size_t
choose_size(const struct memtable_job *job)
{
	const struct engine_options *options = &job->config->options;
	size_t large = job->config->large_memtable_bytes;
	size_t grown = options->grown_memtable_bytes;

	/* After its node's restart, a replica replays its log while live. */
	if (options->replicated && disk_space_is_full(job->space) &&
	    tree_catalog(job->tree)->recovery.sequence == job->opened_sequence)
		return choose_backlog_size(job);
	if (job->load.needs_large && has_headroom(job, large))
		return large;
	return job->load.is_heavy && has_headroom(job, grown)
	    ? grown
	    : options->memtable_bytes;
}

/* Kept files use the memory that is budgeted for a backlog of flushes. */
static void
plan_memtables(const struct memtable_job *job)
{
	size_t unused = u64_excess(
	    job->config->frozen_count_max, tree_frozen_count(job->tree));

	tree_plan_memtables(
	    job->tree, choose_size(job), job->load.is_heavy ? unused : 0);
}

void
memtable_job_step(struct memtable_job *job, struct journal *journal)
{
	write_load_note_time(&job->load, job->task.group->now_ms);
	plan_memtables(job);
	if (journal != NULL)
		journal_spares_keep(journal,
		    shard_config_count_spares(job->config, choose_size(job)));
	if (tree_reuse_spare(job->tree))
		task_went_well(&job->task);
	else if (tree_wants_spare(job->tree) && task_is_idle(&job->task))
		task_start(&job->task, LANE_FLUSH);
}

/* A memtable of a fixed size does not recycle, which would defer its flush. */
void
memtable_job_note_freeze(
    struct memtable_job *job, struct write_load_sample *sample)
{
	const struct memtable_stats *stats = tree_active_stats(job->tree);
	const struct engine_options *options = &job->config->options;
	bool is_live = tree_is_live(job->tree);

	if (stats != NULL) {
		sample->used_bytes = stats->used_bytes;
		sample->rewritten_bytes = stats->rewritten_bytes;
		sample->recyclable_bytes = stats->recyclable_bytes;
		sample->recycled_bytes = stats->recycled_bytes;
	}
	/* A recovery is as fast as the machine, so time says nothing there. */
	if (!is_live)
		sample->begun_ms = sample->now_ms;
	write_load_note_freeze(&job->load, sample);
	if (!is_live && !job->load.is_rewriting)
		write_load_end(&job->load);
	tree_plan_recycling(job->tree,
	    job->load.is_rewriting &&
		(is_live ? choose_size(job) : options->grown_memtable_bytes) >
		    options->memtable_bytes);
}

void
memtable_job_plan_recovery(struct memtable_job *job, bool has_flushed)
{
	tree_plan_memtables(job->tree,
	    has_flushed ? choose_size(job) : choose_backlog_size(job), 0);
}

void
memtable_job_shrink(struct memtable_job *job)
{
	write_load_end(&job->load);
	plan_memtables(job);
}

bool
memtable_job_has_grown(const struct memtable_job *job)
{
	const struct engine_options *options = &job->config->options;
	const struct memtable_writer *active = tree_active(job->tree);

	return options->grown_memtable_bytes > options->memtable_bytes &&
	    active != NULL &&
	    (memtable_writer_has_capacity(
		 active, options->grown_memtable_bytes) ||
		memtable_writer_has_capacity(
		    active, job->config->large_memtable_bytes));
}
