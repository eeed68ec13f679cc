#include "storaged/scheduler/flush_job.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/sync_point.h"
#include "common/engine/lsm/record/merge.h"
#include "common/engine/lsm/view/control.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

/* A frontend moves its history lock every 10 ms, unless it hangs. */
#define HISTORY_WAIT_MS failure_timeout(SILENCE_OF_WORKER, 2000)

/* Runs inside write_table(), which closes the ranges. */
static enum status
write_merged(
    struct flush_job *flush, struct range_set *ranges, struct error *err)
{
	/*
	 * Tombstones stay: the tables below may change while this runs, so
	 * whether they hold a key is for a compaction to say.
	 */
	struct older_tables older = {.any_key = true};
	struct iterator *children[FLUSH_MEMTABLES_MAX];
	struct iterator *entries;
	enum status status;

	for (size_t i = 0; i < flush->memtable_count; i++) {
		if (memtable_reader_ranges(flush->memtables[i], UINT64_MAX,
			ranges, err) != STATUS_OK)
			return err->code;
	}
	range_set_seal(ranges);
	for (size_t i = 0; i < flush->memtable_count; i++)
		children[i] =
		    memtable_iterator_create(flush->memtables[i], UINT64_MAX);
	entries = flush->memtable_count == 1
	    ? children[0]
	    : merge_iterator_create(children, flush->memtable_count);
	status = rewrite_run(&flush->rewrite.options, entries, ranges, &older,
	    NULL, &flush->rewrite.result, err);
	iterator_close(entries);
	return status;
}

/* Memtables without anything that lasts make no table. */
static enum status
write_table(struct flush_job *flush, struct error *err)
{
	struct range_set ranges = {0};
	enum status status = write_merged(flush, &ranges, err);

	range_set_deinit(&ranges);
	return status;
}

/*
 * The table has only the last version of each key. So readers that need earlier
 * states must open the memtables before those leave the view.
 */
static void
await_history_locks(struct flush_job *flush)
{
	const struct control *control = tree_control(flush->rewrite.tree);
	/* A recovery may flush writes that no reader can see yet. */
	uint64_t wanted =
	    u64_min(flush->point.sequence, control_published_sequence(control));

	for (unsigned waited_ms = 0;; waited_ms++) {
		uint64_t oldest = control_oldest_lock(control, wanted);

		if (waited_ms >= HISTORY_WAIT_MS)
			flush->stalled_lock = oldest;
		if (oldest == wanted || oldest == flush->stalled_lock)
			return;
		sync_point("history_wait");
		sleep_ms(1);
	}
}

static void
run(struct task *task)
{
	struct flush_job *flush = (struct flush_job *)task;
	const struct rewrite_result *result = &flush->rewrite.result;

	sync_point("flush");
	task->status = write_table(flush, &task->error);
	await_history_locks(flush);
	if (task->status == STATUS_OK)
		rewrite_job_note_recorded(&flush->rewrite,
		    tree_record_flush(flush->rewrite.tree, &flush->point,
			result->tables, result->count, &task->error));
}

void
flush_job_init(struct flush_job *flush, const struct shard_config *config,
    struct tree *tree, const struct disk_space *space, struct task_group *group)
{
	flush->space = space;
	flush->stalled_lock = UINT64_MAX;
	flush->rewrite.config = config;
	flush->rewrite.tree = tree;
	task_init(&flush->rewrite.task, group, "flush", run);
}

/* Whether a table of `bytes` leaves enough for others. */
static bool
has_room(const struct flush_job *flush, uint64_t bytes)
{
	return disk_space_state(flush->space) == SPACE_OK &&
	    disk_space_budget(flush->space) >= bytes + bytes / 8;
}

/* Selects the oldest frozen memtable, and as many later ones as fit. */
static void
prepare(struct flush_job *flush, const struct hold *hold)
{
	const struct frozen_memtable *frozen;
	uint64_t bytes = 0;

	flush->memtable_count = 0;
	while (flush->memtable_count < FLUSH_MEMTABLES_MAX &&
	    (frozen = tree_frozen(
		 flush->rewrite.tree, flush->memtable_count)) != NULL) {
		bytes += memtable_writer_stats(frozen->memtable)->used_bytes;
		if (flush->memtable_count > 0 && !has_room(flush, bytes))
			break;
		flush->memtables[flush->memtable_count++] =
		    memtable_writer_reader(frozen->memtable);
		flush->point = frozen->point;
	}
	rewrite_job_prepare(&flush->rewrite, 0, hold);
	/* The clock of the recovery point to be. */
	flush->rewrite.options.clock_ms = flush->point.clock_ms;
}

void
flush_job_start(struct flush_job *flush, const struct hold *hold)
{
	prepare(flush, hold);
	task_start(&flush->rewrite.task, LANE_FLUSH);
}

/* Takes in what was made, or takes it away. */
static enum status
take(struct flush_job *flush, struct error *err)
{
	struct task *task = &flush->rewrite.task;
	struct rewrite_result *result = &flush->rewrite.result;
	enum status status;

	if (task->status != STATUS_OK) {
		rewrite_job_discard(&flush->rewrite);
		return task_failed(task, err);
	}
	metrics_add(METRIC_FLUSHES, 0, 0, 1);
	metrics_add(METRIC_FLUSH_BYTES, 0, 0, result->written_bytes);
	metrics_observe(METRIC_FLUSH_SECONDS, 0, 0,
	    clock_monotonic_ns(&clock_system) - task->begun_ns);
	status = tree_install_flush(flush->rewrite.tree, flush->memtable_count,
	    result->tables, result->count, err);
	rewrite_job_end(&flush->rewrite);
	task_went_well(task);
	return status;
}

enum status
flush_job_take(struct flush_job *flush, bool *has_flushed, struct error *err)
{
	*has_flushed = false;
	if (!rewrite_job_take_end(&flush->rewrite))
		return STATUS_OK;
	*has_flushed = flush->rewrite.task.status == STATUS_OK;
	return take(flush, err);
}

enum status
flush_job_run(
    struct flush_job *flush, const struct hold *hold, struct error *err)
{
	struct task *task = &flush->rewrite.task;

	CHECK(!task->running);
	if (tree_make_writable(flush->rewrite.tree, err) != STATUS_OK)
		return err->code;
	while (tree_frozen_count(flush->rewrite.tree) > 0) {
		prepare(flush, hold);
		task->begun_ns = clock_monotonic_ns(&clock_system);
		if (task_run(task) != STATUS_OK) {
			rewrite_job_discard(&flush->rewrite);
			return error_copy(err, &task->error);
		}
		if (take(flush, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}
