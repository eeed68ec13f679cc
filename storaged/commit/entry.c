/*
 * entry - the path of an entry of a replicated log: check, apply, publish. The
 * log's owner is responsible for its durability.
 *
 * Each entry takes one sequence for itself, after those of its batches, so that
 * no two indices end at the same sequence. The index of a recovery point
 * therefore always identifies its contents exactly.
 */
#include <inttypes.h>

#include "common/base/check.h"
#include "common/engine/command/bundle.h"
#include "common/metrics/metrics.h"
#include "storaged/clock/store_clock.h"
#include "storaged/commit/commit_state.h"
#include "storaged/commit/engine_request.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/tree/tree.h"

/*
 * After this many entries that write nothing, such as barriers and ticks, the
 * recovery point advances anyway, so that the log can be truncated.
 */
#define IDLE_ENTRIES_MAX 2048

static void
tell(const struct engine_results *results, const struct apply_result *result)
{
	struct error err;
	enum status status = writers_verdict_status(result->verdict, &err);

	results->on_result(results->context, status,
	    status == STATUS_OK ? result->reply : slice_of_string(err.text));
}

/*
 * Of a batch that was applied, or refused, when its entry was: what is said to
 * it now must not claim more than is still known of that.
 */
static void
tell_again(struct commit *commit, const struct batch *batch,
    const struct engine_results *results)
{
	struct apply_result result = apply_judge(commit->apply, batch);

	if (result.verdict == WRITERS_NEW || result.verdict == WRITERS_GAP)
		results->on_result(results->context, STATUS_INVALID,
		    slice_of_string("batches before this one were missing"));
	else if (result.verdict == WRITERS_UNKNOWN)
		results->on_result(results->context, STATUS_UNKNOWN,
		    slice_of_string("the writer is no longer registered"));
	else
		tell(results, &result);
}

/* Why the entry cannot be the next one, or one from before; OK if it can. */
static enum status
check_place(const struct recovery_point *point,
    const struct engine_entry *entry, struct error *err)
{
	bool fits;

	if (entry->index > point->applied_index + 1)
		return error_set(err, STATUS_INVALID,
		    "entry %" PRIu64 " leaves a gap after %" PRIu64
		    ", the last one applied",
		    entry->index, point->applied_index);
	if (entry->index == 0 || entry->term == 0)
		return error_set(err, STATUS_INVALID,
		    "there is no entry %" PRIu64 " of term %" PRIu64,
		    entry->index, entry->term);
	fits = entry->index > point->applied_index
	    ? entry->term >= point->applied_term
	    : entry->index == point->applied_index
	    ? entry->term == point->applied_term
	    : entry->term <= point->applied_term;
	if (!fits)
		return error_set(err, STATUS_CONFLICT,
		    "entry %" PRIu64 " of term %" PRIu64
		    " conflicts with entry %" PRIu64 " of term %" PRIu64
		    ", the last one applied",
		    entry->index, entry->term, point->applied_index,
		    point->applied_term);
	return STATUS_OK;
}

/*
 * Applies the batches of the entry but for the first `applied`, which have been
 * applied; a refusal leaves the rest.
 */
static enum status
apply_batches(struct commit *commit, const struct bundle *bundle,
    uint64_t applied, const struct engine_results *results,
    struct error *refusal, struct error *err)
{
	for (uint32_t i = 0; i < bundle->batch_count; i++) {
		const struct batch *batch = &bundle->batches[i];
		struct apply_result result;

		if (i < applied) {
			tell_again(commit, batch, results);
			continue;
		}
		if (disk_space_count(commit->space, batch))
			scheduler_check_space(commit->scheduler,
			    store_clock_seen_ms(commit->clock));
		if (disk_space_check_throttle(commit->space, refusal) !=
		    STATUS_OK)
			return STATUS_OK;
		/* A batch that succeeds may leave the error of a query. */
		if (commit_apply(commit, batch, &result, err) != STATUS_OK) {
			(void)error_copy(refusal, err);
			return commit->has_failed ? err->code : STATUS_OK;
		}
		commit->point.applied_batches++;
		tell(results, &result);
	}
	return STATUS_OK;
}

/*
 * The time may have passed deadlines, and the recovery point has to follow it,
 * or nothing would ever be reclaimed: that makes a memtable old as writes do.
 */
static void
watch_recovery_point(struct commit *commit)
{
	const struct recovery_point *durable =
	    &tree_catalog(commit->tree)->recovery;
	const struct recovery_point *point = &commit->point;

	if (!scheduler_has_unfrozen(commit->scheduler) &&
	    (point->applied_index - durable->applied_index >=
		    IDLE_ENTRIES_MAX ||
		tree_has_deadline(
		    commit->tree, durable->clock_ms, point->clock_ms)))
		scheduler_note_applied(commit->scheduler, 0);
}

/* The sequence of the entry itself, and its time if it has no batches. */
static enum status
end_entry(struct commit *commit, const struct engine_entry *entry,
    const struct bundle *bundle, struct error *err)
{
	const struct batch tick = {
	    .kind = BATCH_TICK, .stamp_ms = bundle->stamp_ms};
	struct apply_result result;

	if (commit_apply(commit, &tick, &result, err) != STATUS_OK)
		return err->code;
	scheduler_begin_compacting(commit->scheduler);
	commit->point.applied_index = entry->index;
	commit->point.applied_term = entry->term;
	commit->point.applied_batches = 0;
	if (bundle->batch_count == 0)
		watch_recovery_point(commit);
	return STATUS_OK;
}

enum status
commit_entry(struct commit *commit, const struct engine_entry *entry,
    const struct engine_results *results, struct error *refusal,
    struct error *err)
{
	struct bundle *bundle = &commit->bundle;

	*refusal = (struct error){0};
	bundle->stamp_ms = 0;
	bundle->batch_count = 0;
	if (check_place(&commit->point, entry, refusal) != STATUS_OK ||
	    (entry->bundle.size > 0 &&
		bundle_decode(entry->bundle, bundle, refusal) != STATUS_OK))
		return STATUS_OK;
	if (entry->index <= commit->point.applied_index)
		return apply_batches(
		    commit, bundle, UINT64_MAX, results, refusal, err);
	if (apply_batches(commit, bundle, commit->point.applied_batches,
		results, refusal, err) != STATUS_OK ||
	    (refusal->code == STATUS_OK &&
		end_entry(commit, entry, bundle, err) != STATUS_OK))
		return err->code;
	store_clock_on_entry(commit->clock);
	/*
	 * Also of an entry of which only some batches could be applied: before
	 * they can be flushed, readers must have been shown them.
	 */
	return commit_publish(commit, err);
}
