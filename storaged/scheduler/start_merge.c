#include "storaged/scheduler/start_merge.h"

#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/log/log.h"
#include "storaged/compaction/coalesce.h"
#include "storaged/compaction/compaction.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/rewrite_job.h"
#include "storaged/tree/tree.h"

/* At about 35 KB each, these fit every process under a tight memory limit. */
#define TABLES_MAX 512

/* Marks the inputs that cannot be read. Returns true if there is one. */
static bool
mark_damage(const struct rewrite_options *options, const struct pick *pick)
{
	struct error *found =
	    compaction_find_damage(options, pick->inputs, pick->input_count);
	bool has_damage = false;

	for (size_t i = 0; i < pick->input_count; i++) {
		pick->inputs[i]->damaged = found[i].code != STATUS_OK;
		has_damage |= pick->inputs[i]->damaged;
	}
	mem_free(found);
	return has_damage;
}

/* *can_continue is false after a failure that another merge would repeat. */
static enum status
merge_tables(struct rewrite_job *job, const struct pick *pick,
    bool *can_continue, struct error *err)
{
	/* Recovery has not yet found out what may be dropped. */
	struct older_tables older = {.any_key = true};
	const struct hold hold = {.clock_ms_max = 1};
	enum status status;

	rewrite_job_prepare(job, pick->level, &hold);
	status = compaction_run(
	    &job->options, pick, &older, NULL, &job->result, &job->task.error);
	if (status == STATUS_UNSYNCED)
		return error_copy(err, &job->task.error);
	*can_continue = status == STATUS_OK || mark_damage(&job->options, pick);
	if (status != STATUS_OK)
		return STATUS_OK;
	job->task.status = tree_record_tables(job->tree, pick->inputs,
	    pick->input_count, job->result.tables, job->result.count, err);
	if (job->task.status != STATUS_OK) {
		*can_continue = false;
		rewrite_job_discard(job);
		return err->code == STATUS_NO_SPACE ? STATUS_OK : err->code;
	}
	status = tree_install_tables(job->tree, pick->inputs, pick->input_count,
	    job->result.tables, job->result.count, err);
	rewrite_job_end(job);
	return status;
}

/* The damage list gets these tables when a compaction meets them again. */
static void
forget_damage(const struct catalog *catalog)
{
	struct catalog_cursor cursor = {0};
	struct table_file *table;

	while ((table = catalog_next(catalog, &cursor)) != NULL)
		table->damaged = false;
}

enum status
start_merge_run(
    const struct shard_config *config, struct tree *tree, struct error *err)
{
	const struct catalog *catalog = tree_catalog(tree);
	uint64_t table_bytes = config->options.table_bytes_max;
	struct rewrite_job job = {.config = config, .tree = tree};
	size_t count = catalog_table_count(catalog);
	enum status status = STATUS_OK;
	bool can_continue = true;

	if (count <= TABLES_MAX || config->options.keeps_tables)
		return STATUS_OK;
	if (tree_make_writable(tree, err) != STATUS_OK)
		return err->code == STATUS_NO_SPACE ? STATUS_OK : err->code;
	while (status == STATUS_OK && can_continue &&
	    catalog_table_count(catalog) > TABLES_MAX) {
		struct pick pick = coalesce_pick(
		    catalog, coalesce_small_bytes(0, table_bytes), table_bytes);

		if (pick.kind == PICK_NOTHING)
			break;
		sync_point("start_merge");
		status = merge_tables(&job, &pick, &can_continue, err);
		compaction_pick_deinit(&pick);
	}
	forget_damage(catalog);
	if (catalog_table_count(catalog) < count)
		log_event(LOG_INFO, "small_tables_merged",
		    "before=%zu after=%zu", count,
		    catalog_table_count(catalog));
	return status;
}
