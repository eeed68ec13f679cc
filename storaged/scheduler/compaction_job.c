#include "storaged/scheduler/compaction_job.h"

#include "common/base/mem.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "storaged/compaction/compaction.h"
#include "storaged/manifest/damage_list.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

static void
run(struct task *task)
{
	struct compaction_job *compaction = (struct compaction_job *)task;
	struct rewrite_job *rewrite = &compaction->rewrite;
	const struct pick *pick = &compaction->pick;

	task->status = compaction_run(&rewrite->options, pick,
	    &compaction->older, executor_stop(task->group->executor),
	    &rewrite->result, &task->error);
	if (task->status == STATUS_CORRUPT || task->status == STATUS_IO)
		compaction->found = compaction_find_damage(
		    &rewrite->options, pick->inputs, pick->input_count);
	if (task->status == STATUS_OK)
		rewrite_job_note_recorded(rewrite,
		    tree_record_tables(rewrite->tree, pick->inputs,
			pick->input_count - pick->shadow_count,
			rewrite->result.tables, rewrite->result.count,
			&task->error));
}

void
compaction_job_init(struct compaction_job *compaction,
    const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct damage_list *damage,
    struct task_group *group)
{
	compaction->rewrite.config = config;
	compaction->rewrite.tree = tree;
	compaction->space = space;
	compaction->damage = damage;
	task_init(&compaction->rewrite.task, group, "compaction", run);
	/* Recovery rebuilds a memtable; a table is left alone. */
	compaction->rewrite.task.outlives_damage = true;
}

void
compaction_job_deinit(struct compaction_job *compaction)
{
	rewrite_result_deinit(&compaction->rewrite.result);
	compaction_pick_deinit(&compaction->pick);
	mem_free(compaction->found);
}

static void
inputs_set_busy(const struct pick *pick, bool busy)
{
	for (size_t i = 0; i < pick->input_count; i++)
		pick->inputs[i]->busy = busy;
}

void
compaction_job_start(struct compaction_job *compaction, const struct pick *pick,
    const struct hold *hold, enum lane lane)
{
	struct rewrite_job *rewrite = &compaction->rewrite;
	const struct catalog *catalog = tree_catalog(rewrite->tree);
	bool is_merge = lane != LANE_GATHER;

	compaction->pick = *pick;
	inputs_set_busy(pick, true);
	/* The rest of level 0 has no order that it could be looked up by. */
	compaction->older =
	    (struct older_tables){.any_key = pick->output_level == 0};
	rewrite_job_prepare(rewrite, pick->output_level, hold);
	rewrite->options.leaks = compaction->leaks;
	rewrite->options.disk_left_min =
	    disk_space_compaction_floor(compaction->space);
	rewrite->options.disk_left_min_now =
	    disk_space_protected_bytes(compaction->space);
	rewrite->options.output_bytes =
	    is_merge ? disk_space_output_bytes(compaction->space) : NULL;
	if (is_merge)
		*rewrite->options.output_bytes = 0;
	rewrite->options.cuts = pick->cuts;
	rewrite->options.cut_count = pick->cut_count;
	/*
	 * While this runs nothing else changes the levels below, so they can
	 * be borrowed. The arrays of level 0 are never among them.
	 */
	for (unsigned i = pick->output_level + 1; i < LEVEL_COUNT; i++) {
		compaction->older.runs[i] = catalog->levels[i].tables;
		compaction->older.counts[i] = catalog->levels[i].count;
	}
	disk_space_note_start(
	    compaction->space, is_merge, rewrite->task.group->now_ms);
	task_start(&rewrite->task, lane);
}

static void
count_dropped(const struct pick *pick)
{
	metrics_add(METRIC_TABLES_DROPPED, 0, 0, pick->input_count);
	for (size_t i = 0; i < pick->input_count; i++) {
		const struct table_summary *summary = &pick->inputs[i]->summary;

		metrics_add(
		    METRIC_EXPIRED_DROPPED, 0, 0, summary->expiring_count);
		metrics_add(METRIC_EXPIRED_KEYS, 0, 0, summary->expiring_count);
		metrics_add(
		    METRIC_TOMBSTONES_DROPPED, 0, 0, summary->tombstone_count);
	}
}

/* Performs a pick that needs no reading. */
static enum status
install_pick(struct tree *tree, struct pick *pick, struct error *err)
{
	enum status status;

	if (pick->kind == PICK_DROP)
		count_dropped(pick);
	if (pick->kind == PICK_MOVE)
		status = tree_move_tables(tree, pick->inputs, pick->input_count,
		    pick->output_level, err);
	else if ((status = tree_reserve_view(tree, 0, err)) == STATUS_OK &&
	    (status = tree_record_tables(tree, pick->inputs, pick->input_count,
		 NULL, 0, err)) == STATUS_OK)
		status = tree_install_tables(
		    tree, pick->inputs, pick->input_count, NULL, 0, err);
	compaction_pick_deinit(pick);
	return status;
}

enum status
compaction_job_install(
    struct compaction_job *compaction, struct pick *pick, struct error *err)
{
	struct task *task = &compaction->rewrite.task;

	if (pick->kind == PICK_DROP)
		disk_space_note_replacement(
		    compaction->space, compaction_pick_bytes(pick));
	if (install_pick(compaction->rewrite.tree, pick, err) == STATUS_OK)
		return STATUS_OK;
	if (err->code != STATUS_NO_SPACE)
		return err->code;
	/* As if the job itself had failed. */
	task->status = error_copy(&task->error, err);
	return task_failed(task, err);
}

bool
compaction_job_has_begun(const struct compaction_job *compaction)
{
	const struct task *task = &compaction->rewrite.task;

	return task->running || task->finished;
}

static enum status
take_failed(struct compaction_job *compaction, struct error *err)
{
	struct task *task = &compaction->rewrite.task;
	struct pick *pick = &compaction->pick;
	bool is_damaged;

	rewrite_job_discard(&compaction->rewrite);
	disk_space_note_failure(compaction->space);
	/* The estimate may have been too high, so the next attempt has none. */
	for (size_t i = 0; i < pick->input_count - pick->shadow_count; i++)
		pick->inputs[i]->hidden_bytes = 0;
	is_damaged = damage_list_mark(compaction->damage, pick->inputs,
	    compaction->found, pick->input_count);
	mem_free(compaction->found);
	compaction->found = NULL;
	compaction_pick_deinit(pick);
	/* Work that avoids the corrupt tables starts at once. */
	return is_damaged ? STATUS_OK : task_failed(task, err);
}

static void
count_made(const struct compaction_job *compaction)
{
	const struct pick *pick = &compaction->pick;

	metrics_add(METRIC_COMPACTIONS, pick->level, 0, 1);
	metrics_add(METRIC_EXPIRED_KEYS, 0, 0,
	    compaction->rewrite.result.expired_entries);
	metrics_add(METRIC_COMPACTION_WRITTEN_BYTES, 0, 0,
	    compaction->rewrite.result.written_bytes);
	metrics_observe(METRIC_COMPACTION_SECONDS, 0, 0,
	    clock_monotonic_ns(&clock_system) -
		compaction->rewrite.task.begun_ns);
	metrics_add(
	    METRIC_COMPACTION_READ_BYTES, 0, 0, compaction_pick_bytes(pick));
}

enum status
compaction_job_take(struct compaction_job *compaction,
    enum compaction_outcome *outcome, struct error *err)
{
	struct rewrite_job *rewrite = &compaction->rewrite;
	struct pick *pick = &compaction->pick;
	enum status status;

	*outcome = COMPACTION_NOT_ENDED;
	if (!rewrite_job_take_end(rewrite))
		return STATUS_OK;
	inputs_set_busy(pick, false);
	if (rewrite->task.status != STATUS_OK) {
		*outcome = rewrite->task.status == STATUS_NO_SPACE
		    ? COMPACTION_LACKED_SPACE
		    : COMPACTION_FAILED;
		return take_failed(compaction, err);
	}
	*outcome = COMPACTION_REPLACED_TABLES;
	count_made(compaction);
	disk_space_note_replacement(
	    compaction->space, compaction_pick_bytes(pick));
	status = tree_install_tables(rewrite->tree, pick->inputs,
	    pick->input_count - pick->shadow_count, rewrite->result.tables,
	    rewrite->result.count, err);
	rewrite_job_end(rewrite);
	compaction_pick_deinit(pick);
	task_went_well(&rewrite->task);
	return status;
}
