#include "storaged/scheduler/scheduler.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/engine/journal/journal.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/control.h"
#include "common/metrics/metrics.h"
#include "common/engine/apply/apply.h"
#include "storaged/compaction/reclaim.h"
#include "storaged/manifest/damage_list.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/compactor.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/engine_status.h"
#include "storaged/scheduler/flush_job.h"
#include "storaged/scheduler/leak_search.h"
#include "storaged/scheduler/memtable_job.h"
#include "storaged/scrub/scrub.h"
#include "storaged/scrub/suspects.h"
#include "storaged/tree/tree.h"

/* Memtables that recovery lets wait. */
#define FROZEN_RECOVERY_MAX 2

/* Writes are delayed from half this many tables of level 0. */
#define LEVEL0_COUNT_MAX 48

/* This long after the last flush, no other is expected soon. */
#define QUIET_MS 10000

#define RECLAIM_MS 500

/*
 * The log size allowed per memtable, in multiples of a memtable. Writes that
 * change nothing grow the log, but never fill the memtable.
 */
#define LOG_MEMTABLES_MAX 4

/* The age at which a memtable is flushed while the disk is short. */
#define SHORT_AGE_MS_MAX 1000

/* A memtable this old goes early when that lets tables lose something. */
#define EARLY_AGE_MS 5000

/*
 * A memtable that mostly deletes goes at this age, so that the space returns.
 * It is over QUIET_MS, since range tombstones sink only in a quiet store.
 */
#define DELETING_AGE_MS 15000
#define DELETING_TOMBSTONES_MIN 64

struct scheduler {
	const struct shard_config *config; /* borrowed, as the next three */
	struct tree *tree;
	struct disk_space *space;
	struct journal *journal; /* NULL: there is none */
	struct task_group group;
	struct flush_job flush;
	struct compactor compactor;
	struct memtable_job memtable;
	struct segment_task {
		struct task task; /* first: a task is cast back */
		const struct journal_options *options;
		struct journal_spare *made;
	} segment;
	struct scrub *scrub; /* NULL: switched off, or not begun */
	struct suspects *suspects;
	struct leak_search *leak_search;
	struct damage_list damage; /* tables that were found damaged */
	uint64_t export_end_sequence; /* UINT64_MAX while slots are copied */
	bool keeps_tables; /* see engine_options.h */
	/* The writes applied since the last memtable was frozen. */
	struct {
		uint64_t since_ms; /* monotonic; 0: nothing was */
		uint64_t log_bytes; /* that it took of the log */
		uint64_t bytes; /* in the memtable, no more of them ... */
		uint64_t still_since_ms; /* ... since then */
	} unfrozen;
	uint64_t waiting_bytes; /* expired, until the recovery point moves */
	uint64_t batch_count; /* as in struct engine_status */
	uint64_t wanted_sequence; /* in tables */
	uint64_t flushed_ms; /* of the last flush; monotonic, as the next one */
	uint64_t next_reclaim_ms;
	uint64_t expired_bytes; /* as in struct scheduler_status */
	uint64_t reclaim_lag_ms;
	bool is_due; /* a memtable was frozen since the last step */
	bool lacks_memory;
	char view_trouble[ERROR_TEXT_BYTES_MAX]; /* "" while views can change */
};

/* Made ahead: no write waits for the file of a segment. */
static void
make_segment(struct task *task)
{
	struct segment_task *segment = (struct segment_task *)task;

	task->status = journal_spare_prepare(
	    segment->options, NULL, &segment->made, &task->error);
}

struct scheduler *
scheduler_create(const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct executor *executor)
{
	struct scheduler *scheduler = mem_new(sizeof(*scheduler));
	struct task_group *group = &scheduler->group;

	scheduler->config = config;
	scheduler->tree = tree;
	scheduler->space = space;
	scheduler->keeps_tables = config->options.keeps_tables;
	task_group_init(group, executor);
	scheduler->suspects =
	    suspects_create(config, &scheduler->damage, executor);
	scheduler->leak_search = leak_search_create(config, tree, executor);
	flush_job_init(&scheduler->flush, config, tree, space, group);
	compactor_init(&scheduler->compactor, config, tree, space,
	    &scheduler->damage, group);
	memtable_job_init(&scheduler->memtable, config, tree, space, group);
	task_init(
	    &scheduler->segment.task, group, "journal segment", make_segment);
	scheduler->segment.options = &config->journal;
	return scheduler;
}

void
scheduler_close(struct scheduler *scheduler)
{
	if (scheduler == NULL)
		return;
	rewrite_result_deinit(&scheduler->flush.rewrite.result);
	compactor_deinit(&scheduler->compactor);
	memtable_job_deinit(&scheduler->memtable);
	journal_spare_close(scheduler->segment.made);
	scrub_close(scheduler->scrub);
	suspects_close(scheduler->suspects);
	leak_search_close(scheduler->leak_search);
	damage_list_deinit(&scheduler->damage);
	task_group_deinit(&scheduler->group);
	mem_free(scheduler);
}

void
scheduler_begin(struct scheduler *scheduler, struct journal *journal)
{
	if (!scheduler->config->options.without_threads)
		executor_start(scheduler->group.executor);
	scheduler->journal = journal;
	scheduler->is_due = true;
	scheduler->scrub = scrub_create(
	    scheduler->config, &scheduler->damage, scheduler->group.executor);
}

/* A segment made ahead must not take what a flush will need. */
static bool
has_room_for_segment(const struct scheduler *scheduler)
{
	return disk_space_free_bytes(scheduler->space) >=
	    disk_space_compaction_floor(scheduler->space) +
	    tree_memtable_bytes(scheduler->tree) +
	    scheduler->config->journal.segment_bytes;
}

static enum status
take_spares(struct scheduler *scheduler, struct error *err)
{
	struct segment_task *segment = &scheduler->segment;

	if (memtable_job_take(&scheduler->memtable, err) != STATUS_OK)
		return err->code;
	if (task_take_end(&segment->task)) {
		if (segment->task.status != STATUS_OK)
			return task_failed(&segment->task, err);
		task_went_well(&segment->task);
		journal_spare_give(scheduler->journal, segment->made);
		segment->made = NULL;
	}
	return STATUS_OK;
}

/* Truncates the journal at the new recovery point. */
static enum status
take_flush(struct scheduler *scheduler, struct error *err)
{
	uint64_t before = catalog_bytes(tree_catalog(scheduler->tree));
	uint64_t after;
	uint64_t sequence;
	bool has_flushed;
	struct error kept;

	if (flush_job_take(&scheduler->flush, &has_flushed, err) != STATUS_OK)
		return err->code;
	if (!has_flushed)
		return STATUS_OK;
	after = catalog_bytes(tree_catalog(scheduler->tree));
	/* A flush of the clock alone does not end a quiet time. */
	if (after > before) {
		scheduler->flushed_ms = scheduler->group.now_ms;
		garbage_survey_note_change(
		    &scheduler->compactor.survey, after - before);
	}
	sequence = tree_catalog(scheduler->tree)->recovery.sequence;
	/* Segments that cannot be released now go with the next flush. */
	if (scheduler->journal != NULL &&
	    journal_release(scheduler->journal, sequence, &kept) != STATUS_OK)
		log_event(LOG_WARN, "journal_release_failed", "error=\"%s\"",
		    kept.text);
	return STATUS_OK;
}

/* A flush or compaction needs space for the manifest and the next view. */
static enum status
prepare_change(struct scheduler *scheduler, bool *can_change, struct error *err)
{
	char *trouble = scheduler->view_trouble;
	bool could = trouble[0] == '\0';
	struct error cause;
	enum status status = tree_reserve_view(scheduler->tree, 1, &cause);

	if (status == STATUS_OK) {
		status = tree_make_writable(scheduler->tree, &cause);
		if (status != STATUS_OK && status != STATUS_NO_SPACE)
			return error_copy(err, &cause);
	}
	*can_change = status == STATUS_OK;
	if (*can_change && !could) {
		log_event(LOG_INFO, "views_go_on", "after=\"%s\"", trouble);
		trouble[0] = '\0';
	}
	if (!*can_change && could)
		log_event(LOG_WARN, "views_wait", "error=\"%s\"", cause.text);
	if (!*can_change)
		snprintf(trouble, ERROR_TEXT_BYTES_MAX, "%s", cause.text);
	return STATUS_OK;
}

/* A flush is never postponed if that would delay writes or a request. */
static bool
is_flush_due(const struct scheduler *scheduler)
{
	const struct tree *tree = scheduler->tree;
	size_t frozen = tree_frozen_count(tree);

	return frozen > 0 &&
	    (!write_load_delays_flush(
		 &scheduler->memtable.load, frozen, scheduler->group.now_ms) ||
		scheduler->config->frozen_count_max < FROZEN_COUNT_MAX ||
		scheduler->wanted_sequence >
		    tree_catalog(tree)->recovery.sequence ||
		scheduler->lacks_memory || tree_is_backlog_large(tree) ||
		disk_space_is_tight(scheduler->space));
}

/* A compaction that has begun would keep the leaks in its new tables. */
static void
step_leak_search(struct scheduler *scheduler)
{
	struct leak_search *search = scheduler->leak_search;
	struct compactor *compactor = &scheduler->compactor;
	uint64_t sequence = leak_search_step(search);

	if (sequence > scheduler->wanted_sequence)
		scheduler->wanted_sequence = sequence;
	if (sequence == 0 || compaction_job_has_begun(&compactor->merging) ||
	    compaction_job_has_begun(&compactor->gathering) ||
	    sequence > tree_catalog(scheduler->tree)->recovery.sequence)
		return;
	compactor->merging.leaks = leak_search_publish(search);
	compactor->gathering.leaks = compactor->merging.leaks;
}

static enum status
step_jobs(struct scheduler *scheduler, struct error *err)
{
	struct flush_job *flush = &scheduler->flush;
	struct compactor *compactor = &scheduler->compactor;
	bool can_change = false;

	if (scheduler->wanted_sequence >
	    tree_catalog(scheduler->tree)->recovery.sequence)
		compactor->next_minor_ms = 0;
	(void)executor_poll(scheduler->group.executor);
	if (take_spares(scheduler, err) != STATUS_OK ||
	    take_flush(scheduler, err) != STATUS_OK ||
	    compactor_take(compactor, err) != STATUS_OK)
		return err->code;
	scheduler_check_space(scheduler, scheduler->group.now_ms);
	step_leak_search(scheduler);
	if (prepare_change(scheduler, &can_change, err) != STATUS_OK)
		return err->code;
	/* Before the flush, on its lane: a write may be waiting for it. */
	memtable_job_step(&scheduler->memtable, scheduler->journal);
	if (can_change && task_is_idle(&flush->rewrite.task) &&
	    is_flush_due(scheduler))
		flush_job_start(flush, &scheduler->compactor.options.hold);
	if (scheduler->journal != NULL &&
	    task_is_idle(&scheduler->segment.task) &&
	    journal_wants_spare(scheduler->journal) &&
	    has_room_for_segment(scheduler))
		task_start(&scheduler->segment.task, LANE_FLUSH);
	if (!can_change || scheduler->keeps_tables ||
	    sync_point_skips("compaction"))
		return STATUS_OK;
	return compactor_start(compactor,
	    scheduler->group.now_ms >= scheduler->flushed_ms + QUIET_MS, err);
}

/* Writes must not wait for a compaction that corruption makes impossible. */
static void
watch_damage(struct scheduler *scheduler)
{
	const struct catalog *catalog = tree_catalog(scheduler->tree);
	struct damage_list *damage = &scheduler->damage;

	scheduler_suspect_table(scheduler, tree_take_damaged(scheduler->tree));
	suspects_step(scheduler->suspects, catalog);
	damage_list_review(damage, catalog);
	scheduler->compactor.options.stuck_levels = damage->count == 0
	    ? 0
	    : compaction_stuck_levels(catalog, &scheduler->compactor.options);
	metrics_set(METRIC_DAMAGED_TABLES, 0, 0, damage->count);
}

/* How far behind their deadlines tables lose what has expired. */
static void
watch_reclaim(struct scheduler *scheduler)
{
	const struct catalog *catalog = tree_catalog(scheduler->tree);
	const struct memtable_stats *stats = tree_active_stats(scheduler->tree);
	uint64_t bytes = stats == NULL ? 0 : stats->used_bytes;
	struct control_state shown;
	struct reclaim_debt debt;
	uint64_t time_ms;

	if (scheduler->group.now_ms < scheduler->next_reclaim_ms)
		return;
	scheduler->next_reclaim_ms = scheduler->group.now_ms + RECLAIM_MS;
	control_load(tree_control(scheduler->tree), &shown);
	time_ms = control_now_ms(&shown, scheduler->config->options.clock);
	debt = reclaim_debt(catalog, time_ms);
	scheduler->expired_bytes = debt.expired_bytes;
	scheduler->reclaim_lag_ms = debt.oldest_deadline_ms == 0
	    ? 0
	    : time_ms - debt.oldest_deadline_ms;
	metrics_set(METRIC_EXPIRED_BYTES, 0, 0, debt.expired_bytes);
	metrics_set(
	    METRIC_RECLAIM_LAG, 0, 0, scheduler->reclaim_lag_ms * 1000000);
	/* A flush cannot reclaim keys that expire after the store clock. */
	scheduler->waiting_bytes = reclaim_waiting_bytes(
	    catalog, &scheduler->compactor.options.hold, shown.store_clock_ms);
	if (bytes != scheduler->unfrozen.bytes) {
		scheduler->unfrozen.bytes = bytes;
		scheduler->unfrozen.still_since_ms = scheduler->group.now_ms;
	}
}

enum status
scheduler_step(struct scheduler *scheduler, uint64_t now_ms, struct error *err)
{
	scheduler->is_due = false;
	scheduler->group.now_ms = now_ms;
	if (!tree_is_live(scheduler->tree))
		return STATUS_OK;
	if (step_jobs(scheduler, err) != STATUS_OK)
		return err->code;
	disk_space_throttle_below(scheduler->space,
	    scheduler->keeps_tables
		? 0
		: compactor_needed_headroom(&scheduler->compactor),
	    now_ms);
	if (scheduler->scrub != NULL)
		scrub_step(
		    scheduler->scrub, tree_catalog(scheduler->tree), now_ms);
	watch_damage(scheduler);
	watch_reclaim(scheduler);
	return STATUS_OK;
}

bool
scheduler_is_due(const struct scheduler *scheduler)
{
	return scheduler->is_due;
}

bool
scheduler_is_busy(const struct scheduler *scheduler)
{
	return executor_is_busy(scheduler->group.executor) ||
	    tree_frozen_count(scheduler->tree) > 0 ||
	    (!scheduler->keeps_tables &&
		compactor_has_work(&scheduler->compactor));
}

bool
scheduler_needs_space(const struct scheduler *scheduler)
{
	return disk_space_is_tight(scheduler->space) ||
	    scheduler->compactor.options.is_thorough;
}

bool
scheduler_makes_memtable(const struct scheduler *scheduler)
{
	return scheduler->memtable.task.running;
}

/* Free bytes without which the next jobs would fail. */
static uint64_t
needed_bytes(const struct scheduler *scheduler)
{
	const struct frozen_memtable *oldest = tree_frozen(scheduler->tree, 0);
	uint64_t needed = scheduler->compactor.wanted_bytes;

	if (oldest != NULL) {
		uint64_t used =
		    memtable_writer_stats(oldest->memtable)->used_bytes;

		needed += used + used / 8;
	}
	if (scheduler->journal != NULL &&
	    journal_wants_spare(scheduler->journal))
		needed += scheduler->config->journal.segment_bytes;
	return needed;
}

struct disk_space *
scheduler_space(const struct scheduler *scheduler)
{
	return scheduler->space;
}

void
scheduler_check_space(struct scheduler *scheduler, uint64_t now_ms)
{
	struct disk_space *space = scheduler->space;
	struct disk_demand demand = {
	    .owed_bytes = tree_memtable_bytes(scheduler->tree),
	    .table_bytes = catalog_bytes(tree_catalog(scheduler->tree)),
	    .needed_bytes = needed_bytes(scheduler),
	    .flushes = tree_frozen_count(scheduler->tree) > 0,
	    .compacts = scheduler->compactor.merging.rewrite.task.running ||
		scheduler->compactor.gathering.rewrite.task.running,
	    .reclaimed_sequence = scheduler->compactor.reclaimed_sequence,
	};

	if (!disk_space_check(space, &demand, now_ms))
		return;
	/* Retry jobs that failed for lack of space, now that there is some. */
	scheduler->group.now_ms = now_ms;
	scheduler->group.free_bytes = disk_space_free_bytes(space);
	task_hurry(&scheduler->flush.rewrite.task);
	task_hurry(&scheduler->compactor.gathering.rewrite.task);
	task_hurry(&scheduler->compactor.merging.rewrite.task);
	task_hurry(&scheduler->memtable.task);
	task_hurry(&scheduler->segment.task);
	/* One is enough for the next change of segment, if there is room. */
	if (disk_space_state(space) != SPACE_OK && scheduler->journal != NULL)
		journal_spares_keep(
		    scheduler->journal, has_room_for_segment(scheduler));
}

struct admission_load
scheduler_load(const struct scheduler *scheduler)
{
	const struct catalog *catalog = tree_catalog(scheduler->tree);
	const struct pick_options *pick = &scheduler->compactor.options;

	return (struct admission_load){
	    .frozen_count = tree_frozen_count(scheduler->tree),
	    .frozen_count_max = scheduler->config->frozen_count_max,
	    .level0_count =
		(pick->stuck_levels & 1) == 0 ? catalog->levels[0].count : 0,
	    .level0_count_max = LEVEL0_COUNT_MAX,
	    .debt_bytes = compaction_debt_bytes(catalog, pick),
	    .debt_bytes_max = 4 * pick->level1_bytes_max,
	};
}

enum status
scheduler_check_load(const struct scheduler *scheduler, struct error *err)
{
	size_t frozen = tree_frozen_count(scheduler->tree);
	const char *trouble = scheduler_trouble(scheduler);

	/* If flushes fail, the refusal must match the published state. */
	if (frozen >= scheduler->config->frozen_count_max ||
	    (trouble[0] == '\0' && tree_is_backlog_large(scheduler->tree)))
		return error_set(err, STATUS_BUSY,
		    "%zu memtables are waiting to be flushed%s%s", frozen,
		    trouble[0] == '\0' ? "" : ": ", trouble);
	return STATUS_OK;
}

enum status
scheduler_make_room(struct scheduler *scheduler, const struct apply_need *need,
    struct error *err)
{
	enum status status = tree_make_room(scheduler->tree, need, err);

	scheduler->lacks_memory = status == STATUS_NO_SPACE;
	return status;
}

bool
scheduler_lacks_memory(struct scheduler *scheduler)
{
	struct error none;

	if (scheduler->lacks_memory && !tree_wants_spare(scheduler->tree) &&
	    tree_reserve_view(scheduler->tree, 1, &none) == STATUS_OK)
		scheduler->lacks_memory = false;
	return scheduler->lacks_memory;
}

void
scheduler_note_applied(struct scheduler *scheduler, size_t log_bytes)
{
	if (scheduler->unfrozen.since_ms == 0)
		scheduler->unfrozen.since_ms =
		    clock_monotonic_ms(scheduler->config->options.clock);
	scheduler->unfrozen.log_bytes += log_bytes;
	scheduler->batch_count += log_bytes > 0;
}

void
scheduler_begin_compacting(struct scheduler *scheduler)
{
	scheduler->keeps_tables = false;
}

bool
scheduler_has_unfrozen(const struct scheduler *scheduler)
{
	return scheduler->unfrozen.since_ms != 0;
}

void
scheduler_request_flush(struct scheduler *scheduler, uint64_t sequence)
{
	scheduler->wanted_sequence = sequence;
	scheduler->compactor.next_minor_ms = 0;
	/* The caller may have freed space, so retry failed jobs at once. */
	task_forget(&scheduler->flush.rewrite.task);
	task_forget(&scheduler->compactor.gathering.rewrite.task);
	task_forget(&scheduler->compactor.merging.rewrite.task);
	task_forget(&scheduler->memtable.task);
	task_forget(&scheduler->segment.task);
}

void
scheduler_request_compaction(struct scheduler *scheduler)
{
	compactor_request(&scheduler->compactor, scheduler->wanted_sequence);
}

static bool
mostly_deletes(const struct memtable_stats *stats)
{
	return stats != NULL &&
	    (stats->range_count > 0 ||
		(stats->tombstone_count >= DELETING_TOMBSTONES_MIN &&
		    2 * stats->tombstone_count >= stats->version_count));
}

/*
 * Expiry in tables is judged by the recovery point's clock. Where nothing but
 * its standstill keeps them from losing what has expired, the memtable is
 * flushed soon, unless much would be written for little and more is about to
 * come. While the disk is short, what was deleted gives space back only from
 * tables.
 */
static uint64_t
age_ms_max(const struct scheduler *scheduler, uint64_t now_ms)
{
	uint64_t usual = scheduler->config->options.memtable_age_ms_max;
	bool is_still =
	    now_ms >= scheduler->unfrozen.still_since_ms + EARLY_AGE_MS;
	uint64_t most = UINT64_MAX;

	if (disk_space_is_tight(scheduler->space))
		most = SHORT_AGE_MS_MAX;
	else if (scheduler->waiting_bytes > 0 &&
	    (is_still || scheduler->waiting_bytes > scheduler->unfrozen.bytes))
		most = EARLY_AGE_MS;
	else if (memtable_job_has_grown(&scheduler->memtable))
		most = WRITE_LOAD_END_MS;
	else if (mostly_deletes(tree_active_stats(scheduler->tree)))
		most = DELETING_AGE_MS;
	return usual < most ? usual : most;
}

bool
scheduler_wants_freeze(struct scheduler *scheduler, uint64_t now_ms)
{
	size_t memtable_bytes = scheduler->config->options.memtable_bytes;
	size_t frozen = tree_frozen_count(scheduler->tree);
	uint64_t since_ms = scheduler->unfrozen.since_ms;
	bool is_wanted =
	    scheduler->wanted_sequence > tree_frozen_sequence(scheduler->tree);
	bool is_old = since_ms != 0 &&
	    (now_ms >= since_ms + age_ms_max(scheduler, now_ms) ||
		scheduler->unfrozen.log_bytes >
		    LOG_MEMTABLES_MAX * memtable_bytes);
	struct error none;

	if (!(is_wanted && frozen < scheduler->config->frozen_count_max) &&
	    !(is_old && frozen == 0))
		return false;
	memtable_job_shrink(&scheduler->memtable);
	/* Freezing can wait for space; only a write must have it at once. */
	return !tree_wants_spare(scheduler->tree) &&
	    tree_reserve_view(scheduler->tree, 1, &none) == STATUS_OK;
}

static void
note_load(struct scheduler *scheduler, const struct apply_need *need)
{
	struct write_load_sample sample = {
	    .log_bytes = scheduler->unfrozen.log_bytes,
	    .begun_ms = scheduler->unfrozen.since_ms,
	    .now_ms = clock_monotonic_ms(scheduler->config->options.clock),
	    .is_full = need->entries > 0,
	};

	memtable_job_note_freeze(&scheduler->memtable, &sample);
}

enum status
scheduler_freeze(struct scheduler *scheduler, struct recovery_point *point,
    const struct apply_need *need, struct error *err)
{
	uint64_t sequence = point->sequence;

	note_load(scheduler, need);
	if (tree_rotate(scheduler->tree, point, need, err) != STATUS_OK)
		return error_wrap(err, "new memtable");
	/* Where there was no memtable, nothing was frozen either. */
	if (tree_frozen_sequence(scheduler->tree) == sequence) {
		scheduler->unfrozen.since_ms = 0;
		scheduler->unfrozen.log_bytes = 0;
	}
	scheduler->is_due = true;
	return STATUS_OK;
}

/*
 * Where the disk is full the memtables stay: there was memory for as many
 * before the end, and the store opens.
 */
enum status
scheduler_flush_in_recovery(
    struct scheduler *scheduler, bool must, struct error *err)
{
	struct tree *tree = scheduler->tree;
	size_t frozen = tree_frozen_count(tree);
	bool may_wait = !must && frozen < 2 * FROZEN_COUNT_MAX;
	enum status status = STATUS_NO_SPACE;

	if (may_wait && frozen < FROZEN_RECOVERY_MAX)
		return STATUS_OK;
	if (!may_wait ||
	    disk_space_is_there(scheduler->space, tree_memtable_bytes(tree)))
		status = flush_job_run(
		    &scheduler->flush, &scheduler->compactor.options.hold, err);
	memtable_job_plan_recovery(&scheduler->memtable, status == STATUS_OK);
	return status == STATUS_NO_SPACE && may_wait ? STATUS_OK : status;
}

void
scheduler_set_hold(struct scheduler *scheduler, const struct hold *hold)
{
	uint64_t tombstones_after =
	    scheduler->compactor.options.hold.tombstones_after;

	scheduler->compactor.options.hold = *hold;
	scheduler->compactor.options.hold.tombstones_after = tombstones_after;
	if (tree_catalog(scheduler->tree)->recovery.sequence >=
	    scheduler->export_end_sequence)
		scheduler->compactor.options.hold.tombstones_after = 0;
}

void
scheduler_keep_tombstones(
    struct scheduler *scheduler, uint64_t after, uint64_t applied_sequence)
{
	uint64_t *kept = &scheduler->compactor.options.hold.tombstones_after;

	if (after != 0 && (*kept == 0 || after < *kept))
		*kept = after;
	if (after != 0)
		scheduler->export_end_sequence = UINT64_MAX;
	else if (scheduler->export_end_sequence == UINT64_MAX)
		scheduler->export_end_sequence = applied_sequence;
}

bool
scheduler_drops_beyond_hold(const struct scheduler *scheduler)
{
	uint64_t clock_ms = scheduler->compactor.options.hold.clock_ms_max;

	return rewrite_job_drops_after(&scheduler->flush.rewrite, clock_ms) ||
	    rewrite_job_drops_after(
		&scheduler->compactor.gathering.rewrite, clock_ms) ||
	    rewrite_job_drops_after(
		&scheduler->compactor.merging.rewrite, clock_ms);
}

const char *
scheduler_trouble(const struct scheduler *scheduler)
{
	const char *flush = scheduler_flush_trouble(scheduler);
	const char *gathering =
	    scheduler->compactor.gathering.rewrite.task.trouble;

	if (flush[0] != '\0')
		return flush;
	return gathering[0] != '\0'
	    ? gathering
	    : scheduler->compactor.merging.rewrite.task.trouble;
}

const char *
scheduler_flush_trouble(const struct scheduler *scheduler)
{
	const char *flush = scheduler->flush.rewrite.task.trouble;

	if (scheduler->view_trouble[0] != '\0')
		return scheduler->view_trouble;
	/* Only a journal segment that is missing costs nothing but time. */
	return flush[0] != '\0' ? flush : scheduler->memtable.task.trouble;
}

void
scheduler_suspect_table(struct scheduler *scheduler, uint64_t number)
{
	if (number != 0)
		suspects_add(
		    scheduler->suspects, tree_catalog(scheduler->tree), number);
}

bool
scheduler_has_damage(const struct scheduler *scheduler)
{
	return scheduler->damage.count > 0;
}

void
scheduler_status(const struct scheduler *scheduler, struct engine_status *out)
{
	const struct tree *tree = scheduler->tree;
	const struct catalog *catalog = tree_catalog(tree);

	*out = (struct engine_status){
	    .recovery_sequence = catalog->recovery.sequence,
	    .frozen_sequence = tree_frozen_sequence(tree),
	    .batch_count = scheduler->batch_count,
	    .memtable_bytes = tree_memtable_bytes(tree),
	    .memtable_count =
		tree_frozen_count(tree) + (tree_active_stats(tree) != NULL),
	    .table_bytes = catalog_bytes(catalog),
	    .table_count = catalog_table_count(catalog),
	    .old_table_count = catalog_old_table_count(catalog),
	    .compaction_debt_bytes =
		compaction_debt_bytes(catalog, &scheduler->compactor.options),
	    .compaction_lacks_bytes = scheduler->compactor.lacking_bytes,
	    .has_left_linked_garbage =
		scheduler->compactor.has_left_linked_garbage,
	    .expired_bytes = scheduler->expired_bytes,
	    .reclaim_lag_ms = scheduler->reclaim_lag_ms,
	    .disk_free_bytes = disk_space_free_bytes(scheduler->space),
	    .disk_reserve_bytes = disk_space_held_bytes(scheduler->space),
	    .disk_state = space_state_name(disk_space_state(scheduler->space)),
	    .trouble = scheduler_trouble(scheduler),
	    .flush_trouble = scheduler_flush_trouble(scheduler),
	};
	if (scheduler->scrub != NULL)
		scrub_status(scheduler->scrub, &out->scrub);
	out->scrub.damaged_tables = scheduler->damage.count;
	out->scrub.damage = scheduler->damage.last;
	for (unsigned i = 0; i < LEVEL_COUNT; i++) {
		out->levels[i].tables = catalog->levels[i].count;
		out->levels[i].bytes = catalog->levels[i].bytes;
	}
}
