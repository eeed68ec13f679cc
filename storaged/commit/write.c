/* write - the path of a batch: check, admit, stamp, apply, sync, publish. */
#include "common/base/check.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/fence.h"
#include "common/engine/journal/journal.h"
#include "common/metrics/metrics.h"
#include "storaged/clock/store_clock.h"
#include "storaged/commit/commit_state.h"
#include "storaged/commit/engine_request.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/tree/tree.h"

/* Answers a request that is not to be journaled; false if it is. */
static bool
answer_at_once(struct commit *commit, struct engine_request *request,
    const struct batch *batch)
{
	struct apply_result known;

	if (batch->kind == BATCH_TICK) {
		request->status = error_set(&request->error, STATUS_INVALID,
		    "batches without a writer are reserved for the store");
		return true;
	}
	known = apply_judge(commit->apply, batch);
	if (known.verdict == WRITERS_NEW)
		return false;
	request->status =
	    writers_verdict_status(known.verdict, &request->error);
	if (request->status == STATUS_OK) {
		buffer_append_slice(&request->reply, known.reply);
		metrics_add(METRIC_BATCHES_REPEATED, 0, 0, 1);
	}
	return true;
}

static enum status
commit_journal(struct commit *commit, struct error *err)
{
	const struct clock *clock = commit->config->options.clock;
	bool sync = commit->config->options.sync == ENGINE_SYNC_ALWAYS;
	uint64_t begun_ns = sync ? clock_monotonic_ns(clock) : 0;

	if (journal_commit(commit->journal, sync, err) != STATUS_OK)
		return error_wrap(err, "journal");
	commit->is_unsynced = !sync;
	metrics_add(METRIC_JOURNAL_COMMITS, 0, 0, 1);
	if (sync)
		metrics_observe(METRIC_JOURNAL_SYNC_SECONDS, 0, 0,
		    clock_monotonic_ns(clock) - begun_ns);
	return STATUS_OK;
}

/* Makes durable what was applied, and then lets readers see it. */
static enum status
show(struct commit *commit, struct error *err)
{
	return commit_journal(commit, err) == STATUS_OK
	    ? commit_publish(commit, err)
	    : err->code;
}

/* Why the batch is not taken at present; OK if it is. */
static enum status
check_admission(const struct commit *commit, const struct batch *batch,
    uint64_t now_ms, struct error *err)
{
	if (fence_stamp_is_outdated(batch->stamp_ms, commit->fences_sequence))
		return error_set(
		    err, STATUS_BUSY, "a migration has just changed its state");
	if (disk_space_admit(commit->space, batch,
		tree_memtable_bytes(commit->tree), now_ms, err) != STATUS_OK ||
	    disk_space_check_throttle(commit->space, err) != STATUS_OK)
		return err->code;
	return scheduler_check_load(commit->scheduler, err);
}

static enum status
write_one(struct commit *commit, struct engine_request *request,
    uint64_t now_ms, struct error *err)
{
	struct error *refusal = &request->error;
	struct apply_result result;
	struct batch batch;

	request->status = batch_decode(
	    slice_of(request->batch, request->batch_size), &batch, refusal);
	if (request->status != STATUS_OK ||
	    answer_at_once(commit, request, &batch))
		return STATUS_OK;
	if (disk_space_count(commit->space, &batch))
		scheduler_check_space(
		    commit->scheduler, store_clock_seen_ms(commit->clock));
	request->status = check_admission(commit, &batch, now_ms, refusal);
	if (request->status != STATUS_OK)
		return STATUS_OK;
	batch_set_stamp(request->batch, now_ms);
	batch.stamp_ms = now_ms;
	if (UNLIKELY(write_history_advance(&commit->history,
		commit->point.sequence + 1, batch.has_range_check)))
		write_history_add(&commit->history, &batch, request->batch);
	if (commit_apply(commit, &batch, &result, err) != STATUS_OK) {
		/* The journal may have it, or not: then it is not refused. */
		if (commit->has_failed)
			return err->code;
		request->status = error_copy(refusal, err);
		return STATUS_OK;
	}
	request->status = writers_verdict_status(result.verdict, refusal);
	if (request->status == STATUS_OK)
		buffer_append_slice(&request->reply, result.reply);
	return STATUS_OK;
}

/*
 * Each batch is applied before the next is evaluated, and all are synced
 * together. Until then readers see none of them and no client is answered. A
 * crash loses data that is only in memtables, which die with this incarnation.
 */
enum status
commit_write(struct commit *commit, struct engine_request *requests,
    size_t count, struct error *err)
{
	uint64_t now_ms = commit_now_ms(commit);
	uint64_t applied = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t sequence = commit->point.sequence;

		commit->is_sync_next = i + 1 == count &&
		    commit->config->options.sync == ENGINE_SYNC_ALWAYS;
		if (write_one(commit, &requests[i], now_ms, err) != STATUS_OK)
			return err->code;
		applied += commit->point.sequence != sequence;
	}
	commit->is_sync_next = false;
	if (applied == 0)
		return STATUS_OK;
	metrics_observe(METRIC_COMMIT_BATCHES, 0, 0, applied);
	return show(commit, err);
}

enum status
commit_write_tick(struct commit *commit, struct error *err)
{
	static const struct batch_origin own = {0};
	struct batch_builder builder = {0};
	struct slice bytes =
	    batch_builder_finish(&builder, &own, commit_now_ms(commit));
	struct apply_result result;
	struct batch batch;
	enum status status = batch_decode(bytes, &batch, err);

	CHECK(status == STATUS_OK);
	status = commit_apply(commit, &batch, &result, err);
	if (status == STATUS_OK)
		status = show(commit, err);
	batch_builder_deinit(&builder);
	/* Without space for a segment the time comes with a later tick. */
	return status == STATUS_NO_SPACE ? STATUS_OK : status;
}

enum status
commit_sync(struct commit *commit, struct error *err)
{
	if (!commit->is_unsynced)
		return STATUS_OK;
	commit->is_unsynced = false;
	return journal_commit(commit->journal, true, err);
}

enum status
commit_sync_when_due(struct commit *commit, uint64_t now_ms, struct error *err)
{
	const struct engine_options *options = &commit->config->options;

	if (options->sync != ENGINE_SYNC_INTERVAL || !commit->is_unsynced ||
	    now_ms < commit->next_sync_ms)
		return STATUS_OK;
	commit->next_sync_ms = now_ms + options->sync_interval_ms;
	return commit_sync(commit, err);
}
