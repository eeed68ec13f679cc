#include "storaged/engine.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/executor/executor.h"
#include "common/engine/journal/journal.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/metrics/metrics.h"
#include "common/os/bus_guard.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/adoption/adoption.h"
#include "storaged/checkpoint/checkpoint.h"
#include "storaged/clock/store_clock.h"
#include "storaged/commit/commit.h"
#include "storaged/manifest/shard_files.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/recovery.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/scheduler/scheduler.h"
#include "storaged/scheduler/start_merge.h"
#include "storaged/tree/removal.h"
#include "storaged/tree/tree.h"
#include "storaged/usage/usage.h"

#define THROTTLED_MS_MIN 1000

#define TICK_MS 100

/* With less room before the soft limit, removed tables are freed at once. */
#define PACED_RELEASE_HEADROOM_BYTES ((int64_t)4 << 30)
#define GROUND_MS 1000

/*
 * Threads that answer clients have priority: a lane gets a seventh of their
 * weight. The resulting backlog is debt, which admission spreads over the
 * writers. Writers wait for flushes first, so flushes precede the other lanes.
 * On a tight disk they wait for a whole compaction, so that one has the
 * priority of the writers themselves.
 */
static const int lane_nice[LANE_COUNT] = {[LANE_FLUSH] = 9,
    [LANE_GATHER] = 12,
    [LANE_COMPACT] = 15,
    [LANE_RECLAIM] = 0,
    [LANE_SIDE] = 15,
    [LANE_MEASURE] = 9};

_Static_assert(ENGINE_LEVEL_COUNT == LEVEL_COUNT, "one number of levels");

/* Each part calls only those before it. */
struct engine {
	struct shard_config config;
	struct executor *executor;
	struct disk_space *space;
	struct tree *tree;
	struct scheduler *scheduler;
	struct store_clock *clock;
	struct journal *journal; /* NULL in a replicated store */
	struct usage *usage; /* NULL: sizes are not tracked */
	struct commit *commit;
	struct checkpoint *checkpoint; /* the one under way; else NULL */
	uint64_t next_tick_ms; /* the latest: see engine_is_due() */
	uint64_t next_ground_ms;
	struct error failure; /* not OK once the engine has ended */
	bool is_throttled;
	uint64_t throttled_ms; /* since when */
	struct log_slow_limiter throttle_reports;
};

/* Notes the failure that ends the engine and returns it. */
static enum status
fail(struct engine *engine, struct error *err)
{
	return error_copy(&engine->failure, err);
}

static enum status
open_parts(struct engine *engine, struct error *err)
{
	struct shard_config *config = &engine->config;
	struct shard_files files;

	if (recovery_check(config, &files, err) != STATUS_OK ||
	    shard_config_fit(config, err) != STATUS_OK ||
	    disk_space_open(config, &engine->space, err) != STATUS_OK ||
	    recovery_begin_store(config, &files, &engine->journal, err) !=
		STATUS_OK ||
	    tree_open(config, files.manifest_number, engine->executor,
		&engine->tree, err) != STATUS_OK ||
	    start_merge_run(config, engine->tree, err) != STATUS_OK ||
	    tree_open_view(engine->tree, err) != STATUS_OK)
		return err->code;
	engine->scheduler = scheduler_create(
	    config, engine->tree, engine->space, engine->executor);
	engine->clock =
	    store_clock_create(config, engine->tree, engine->scheduler);
	engine->usage =
	    usage_create(config, engine->tree, engine->space, engine->executor);
	if (commit_create(config, engine->tree, engine->scheduler,
		engine->clock, &engine->commit, err) != STATUS_OK ||
	    recovery_replay(config, engine->tree, engine->commit,
		&engine->journal, err) != STATUS_OK ||
	    commit_begin(engine->commit, engine->journal, engine->usage, err) !=
		STATUS_OK)
		return err->code;
	store_clock_begin(engine->clock, commit_point(engine->commit));
	return STATUS_OK;
}

enum status
engine_open(const struct engine_options *options, struct engine **out,
    struct error *err)
{
	struct engine *engine = mem_new(sizeof(*engine));
	enum status status;

	*out = NULL;
	shard_config_init(&engine->config, options);
	engine->executor = executor_create(lane_nice, LANE_COUNT);
	bus_guard_install();
	status = open_parts(engine, err);
	/*
	 * The first tick looks at the disk and lets writes in. The first of
	 * them would otherwise wait for its memtable.
	 */
	if (status == STATUS_OK)
		status = engine_tick(engine, err);
	while (status == STATUS_OK && !options->without_threads &&
	    scheduler_makes_memtable(engine->scheduler)) {
		executor_wait(engine->executor);
		status = engine_tick(engine, err);
	}
	if (status == STATUS_OK)
		*out = engine;
	else
		(void)engine_close(engine, &(struct error){0});
	return status;
}

enum status
engine_close(struct engine *engine, struct error *err)
{
	enum status status = STATUS_OK;

	if (engine == NULL)
		return STATUS_OK;
	if (engine->tree != NULL)
		control_set_write_state(
		    tree_control(engine->tree), CONTROL_WRITES_DOWN, 0);
	if (engine->commit != NULL && engine->failure.code == STATUS_OK)
		status = commit_sync(engine->commit, err);
	executor_close(engine->executor);
	checkpoint_close(engine->checkpoint);
	commit_close(engine->commit);
	usage_close(engine->usage);
	store_clock_close(engine->clock);
	scheduler_close(engine->scheduler);
	if (engine->journal != NULL)
		journal_note_stop(engine->journal);
	journal_close(engine->journal);
	disk_space_close(engine->space);
	tree_close(engine->tree);
	mem_free(engine);
	return status;
}

static void
refuse_all(struct engine_request *requests, size_t count)
{
	for (size_t i = 0; i < count; i++)
		requests[i].status =
		    error_set(&requests[i].error, STATUS_INVALID,
			"this store applies a replicated log: writes go to the"
			" replicator");
}

enum status
engine_write(struct engine *engine, struct engine_request *requests,
    size_t count, struct error *err)
{
	if (engine->failure.code != STATUS_OK)
		return error_copy(err, &engine->failure);
	if (engine->config.options.replicated) {
		refuse_all(requests, count);
		return STATUS_OK;
	}
	return commit_write(engine->commit, requests, count, err) == STATUS_OK
	    ? STATUS_OK
	    : fail(engine, err);
}

enum status
engine_apply(struct engine *engine, const struct engine_entry *entry,
    const struct engine_results *results, struct error *refusal,
    struct error *err)
{
	CHECK(engine->config.options.replicated);
	if (engine->failure.code != STATUS_OK)
		return error_copy(err, &engine->failure);
	return commit_entry(engine->commit, entry, results, refusal, err) ==
		STATUS_OK
	    ? STATUS_OK
	    : fail(engine, err);
}

bool
engine_is_new(const struct engine *engine)
{
	struct buffer key = {0};
	struct error ignored;
	bool is_new = commit_features(engine->commit) == 0 &&
	    store_has(engine->config.options.data_directory,
		STORE_CREATED_0_8_NAME) &&
	    tree_find_from(engine->tree, &(struct key_range){0},
		commit_point(engine->commit)->sequence, 0, &key,
		&ignored) == STATUS_OK &&
	    buffer_size(&key) == 0;

	buffer_deinit(&key);
	return is_new;
}

uint64_t
engine_sequence(const struct engine *engine)
{
	return commit_point(engine->commit)->sequence;
}

void
engine_log_state(const struct engine *engine, struct engine_log_state *out)
{
	const struct recovery_point *applied = commit_point(engine->commit);
	const struct recovery_point *durable =
	    &tree_catalog(engine->tree)->recovery;

	/* Tables of a cluster's node name its log, until a flush. */
	if (!engine->config.options.replicated)
		durable = applied;
	*out = (struct engine_log_state){
	    .applied_index = applied->applied_index,
	    .applied_term = applied->applied_term,
	    .applied_batches = applied->applied_batches,
	    .durable_index = durable->applied_index,
	    .durable_term = durable->applied_term,
	    .sequence = applied->sequence,
	    .store_clock_ms = applied->clock_ms,
	    .is_live = tree_is_live(engine->tree),
	    .features = commit_features(engine->commit),
	    .is_damaged = scheduler_has_damage(engine->scheduler),
	    .space = disk_space_state(engine->space),
	    .disk_floor_bytes = disk_space_floor(engine->space,
				    tree_memtable_bytes(engine->tree)) +
		disk_space_throttle_level(engine->space),
	};
}

/*
 * The runtime directory is an ordinary directory, and may get cleaned up.
 * Readers with an open file keep reading it, but no new reader can. The files
 * are then recreated from the journal.
 */
static enum status
check_ground(struct engine *engine, uint64_t now_ms, struct error *err)
{
	const struct control *control = tree_control(engine->tree);
	const char *runtime = engine->config.runtime_directory;
	struct control_state shown;
	char path[PATH_BYTES_MAX];

	if (now_ms < engine->next_ground_ms)
		return STATUS_OK;
	engine->next_ground_ms = now_ms + GROUND_MS;
	control_load(control, &shown);
	path_join(path, runtime, VIEW_CONTROL_NAME);
	if (control_is_at(control, path)) {
		store_file_path(path, runtime, STORE_VIEW, shown.view_number);
		if (shown.view_number == 0 || path_exists(path))
			return STATUS_OK;
	}
	return error_set(err, STATUS_UNAVAILABLE,
	    "%s was removed while it was in use", path);
}

/* Logs for how long writes were held back, once they are not any more. */
static void
track_throttling(struct engine *engine, bool is_throttled)
{
	uint64_t now_ms = clock_monotonic_ms(engine->config.options.clock);
	uint64_t duration_ms = now_ms - engine->throttled_ms;
	uint64_t suppressed;

	if (is_throttled)
		engine->throttled_ms = now_ms;
	else if (duration_ms >= THROTTLED_MS_MIN &&
	    log_slow_limiter_pass(
		&engine->throttle_reports, now_ms, duration_ms, &suppressed))
		log_event(LOG_WARN, "writes_throttled",
		    "duration_ms=%" PRIu64 " suppressed=%" PRIu64
		    " text=\"flushes or compaction had fallen behind\"",
		    duration_ms, suppressed);
	engine->is_throttled = is_throttled;
}

/* Publishes to readers and clients whether and how writes are accepted. */
static void
publish_write_state(struct engine *engine)
{
	struct admission_load load = scheduler_load(engine->scheduler);
	enum space_state space = disk_space_state(engine->space);
	uint32_t delay_us = admission_delay_us(&load);
	bool is_throttled = delay_us > 0 || admission_refuses(&load);
	enum control_write_state state = CONTROL_WRITES_OK;

	if (!tree_is_live(engine->tree))
		state = CONTROL_WRITES_DOWN;
	else if (space == SPACE_HARD || engine->config.options.is_read_only ||
	    scheduler_lacks_memory(engine->scheduler) ||
	    admission_refuses(&load))
		state = CONTROL_WRITES_READ_ONLY;
	else if (space == SPACE_SOFT)
		state = CONTROL_WRITES_DELETES_ONLY;
	else if (delay_us > 0)
		state = CONTROL_WRITES_DELAYED;
	if (is_throttled != engine->is_throttled)
		track_throttling(engine, is_throttled);
	control_set_write_state(tree_control(engine->tree), state,
	    state == CONTROL_WRITES_DELAYED ? delay_us : 0);
	control_set_space(
	    tree_control(engine->tree), disk_space_room(engine->space));
	metrics_set(METRIC_WRITE_STATE, 0, 0, state);
	metrics_set(METRIC_WRITE_DELAY, 0, 0, (uint64_t)delay_us * 1000);
}

static void
publish_metrics(const struct engine *engine)
{
	const struct memtable_stats *stats = tree_active_stats(engine->tree);
	struct engine_status status;

	engine_status(engine, &status);
	metrics_set(
	    METRIC_COMPACTION_DEBT_BYTES, 0, 0, status.compaction_debt_bytes);
	metrics_set(METRIC_MEMTABLE_BYTES, 0, 0, status.memtable_bytes);
	metrics_set(METRIC_MEMTABLES, 0, 0, status.memtable_count);
	metrics_set(METRIC_MEMTABLE_ENTRIES, 0, 0,
	    stats == NULL ? 0 : stats->version_count);
	metrics_set(METRIC_SSTABLE_COUNT, 0, 0, status.table_count);
	metrics_set(METRIC_SSTABLE_BYTES, 0, 0, status.table_bytes);
	for (unsigned i = 0; i < LEVEL_COUNT; i++) {
		metrics_set(METRIC_LEVEL_FILES, i, 0, status.levels[i].tables);
		metrics_set(METRIC_LEVEL_BYTES, i, 0, status.levels[i].bytes);
	}
	metrics_set(METRIC_JOURNAL_SEGMENTS, 0, 0,
	    engine->journal == NULL ? 0
				    : journal_segment_count(engine->journal));
	metrics_set(METRIC_SEQUENCE, 0, 0, status.sequence);
}

/* Runs the store's background work, in this order. */
static enum status
step(struct engine *engine, uint64_t now_ms, struct error *err)
{
	struct scheduler *scheduler = engine->scheduler;
	struct commit *commit = engine->commit;

	scheduler_check_space(scheduler, now_ms);
	if (check_ground(engine, now_ms, err) != STATUS_OK ||
	    commit_follow_time(commit, now_ms, err) != STATUS_OK ||
	    (scheduler_wants_freeze(scheduler, now_ms) &&
		commit_freeze(commit, err) != STATUS_OK) ||
	    scheduler_step(scheduler, now_ms, err) != STATUS_OK)
		return err->code;
	return commit_sync_when_due(commit, now_ms, err);
}

static void
release_tables(struct engine *engine, uint64_t now_ms)
{
	struct release_queue *queue = &tree_removal(engine->tree)->released;

	if (scheduler_needs_space(engine->scheduler) ||
	    disk_space_headroom(engine->space) < PACED_RELEASE_HEADROOM_BYTES)
		release_queue_disable(queue, engine->executor);
	else
		release_queue_tick(queue, engine->executor, now_ms);
}

enum status
engine_tick(struct engine *engine, struct error *err)
{
	uint64_t now_ms = clock_monotonic_ms(engine->config.options.clock);

	if (engine->failure.code != STATUS_OK)
		return error_copy(err, &engine->failure);
	engine->next_tick_ms = now_ms + TICK_MS;
	if (step(engine, now_ms, err) != STATUS_OK)
		return fail(engine, err);
	if (engine->checkpoint != NULL)
		checkpoint_step(engine->checkpoint, engine->tree,
		    engine->executor,
		    scheduler_flush_trouble(engine->scheduler));
	commit_look_for_followers(engine->commit, now_ms);
	release_tables(engine, now_ms);
	if (engine->usage != NULL)
		usage_step(engine->usage, now_ms);
	publish_write_state(engine);
	publish_metrics(engine);
	return STATUS_OK;
}

bool
engine_is_due(const struct engine *engine)
{
	return scheduler_is_due(engine->scheduler) ||
	    (engine->usage != NULL && usage_is_due(engine->usage)) ||
	    store_clock_seen_ms(engine->clock) >= engine->next_tick_ms ||
	    executor_has_ended(engine->executor);
}

int
engine_descriptor(const struct engine *engine)
{
	return executor_descriptor(engine->executor);
}

uint32_t
engine_delay_us(const struct engine *engine)
{
	struct admission_load load = scheduler_load(engine->scheduler);

	return admission_delay_us(&load);
}

uint64_t
engine_request_flush(struct engine *engine)
{
	uint64_t sequence = commit_point(engine->commit)->sequence;

	scheduler_request_flush(engine->scheduler, sequence);
	return sequence;
}

uint64_t
engine_request_compaction(struct engine *engine)
{
	uint64_t sequence = engine_request_flush(engine);

	scheduler_request_compaction(engine->scheduler);
	return sequence;
}

bool
engine_replays_slowly(const struct engine *engine)
{
	return tree_is_live(engine->tree) &&
	    tree_has_recyclable_parts(engine->tree);
}

static enum status
check_trouble(const char *trouble, struct error *err)
{
	return trouble[0] == '\0'
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE, "%s", trouble);
}

enum status
engine_flush(struct engine *engine, struct error *err)
{
	const struct catalog *catalog = tree_catalog(engine->tree);
	uint64_t sequence = engine_request_flush(engine);

	if (!tree_is_live(engine->tree))
		return error_set(err, STATUS_UNAVAILABLE,
		    "the store has not yet replayed the entries that it had "
		    "applied before the restart");
	while (true) {
		if (engine_tick(engine, err) != STATUS_OK ||
		    check_trouble(scheduler_flush_trouble(engine->scheduler),
			err) != STATUS_OK)
			return err->code;
		if (catalog->recovery.sequence >= sequence)
			return STATUS_OK;
		executor_wait(engine->executor);
	}
}

bool
engine_busy(const struct engine *engine)
{
	return scheduler_is_busy(engine->scheduler);
}

bool
engine_is_counting(const struct engine *engine)
{
	return engine->usage != NULL && usage_is_counting(engine->usage);
}

enum status
engine_settle(struct engine *engine, struct error *err)
{
	if (engine_flush(engine, err) != STATUS_OK)
		return err->code;
	while (engine_busy(engine)) {
		executor_wait(engine->executor);
		if (engine_tick(engine, err) != STATUS_OK ||
		    check_trouble(scheduler_trouble(engine->scheduler), err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
engine_checkpoint_begin(
    struct engine *engine, const char *target, struct error *err)
{
	if (engine->checkpoint != NULL)
		return error_set(err, STATUS_BUSY,
		    "checkpoint %.150s is in progress",
		    checkpoint_target(engine->checkpoint));
	if (checkpoint_begin(&engine->config, target,
		commit_point(engine->commit)->sequence, &engine->checkpoint,
		err) != STATUS_OK)
		return err->code;
	(void)engine_request_flush(engine);
	return STATUS_OK;
}

bool
engine_checkpoint_take(
    struct engine *engine, struct engine_checkpoint *out, struct error *err)
{
	const struct catalog *catalog = engine->checkpoint == NULL
	    ? NULL
	    : checkpoint_result(engine->checkpoint, err);

	if (catalog == NULL)
		return false;
	*out = (struct engine_checkpoint){
	    .sequence = catalog->recovery.sequence,
	    .applied_index = catalog->recovery.applied_index,
	    .applied_term = catalog->recovery.applied_term,
	    .store_clock_ms = catalog->recovery.clock_ms,
	    .table_count = catalog_table_count(catalog),
	    .table_bytes = catalog_bytes(catalog),
	};
	checkpoint_close(engine->checkpoint);
	engine->checkpoint = NULL;
	return true;
}

enum status
engine_reserve_numbers(
    struct engine *engine, uint64_t count, uint64_t *first, struct error *err)
{
	if (engine->failure.code != STATUS_OK)
		return error_copy(err, &engine->failure);
	return tree_reserve_numbers(engine->tree, count, first, err);
}

void
engine_suspect_table(struct engine *engine, uint64_t number)
{
	scheduler_suspect_table(engine->scheduler, number);
}

enum status
engine_adopt(struct engine **engine, struct adoption *adoption,
    struct error *refusal, struct error *err)
{
	struct engine *old = *engine;
	const struct shard_config config = old->config;
	const struct engine_options *options = &config.options;
	uint64_t applied_index = commit_point(old->commit)->applied_index;

	CHECK(options->replicated);
	*refusal = (struct error){0};
	/* Before anything is closed for it. */
	if (adoption->applied_index <= applied_index) {
		(void)error_set(refusal, STATUS_CONFLICT,
		    "the snapshot holds entries up to %" PRIu64
		    ", but the store already has %" PRIu64 "",
		    adoption->applied_index, applied_index);
		return STATUS_OK;
	}
	adoption->sequence_min =
	    control_published_sequence(tree_control(old->tree));
	*engine = NULL;
	if (engine_close(old, err) != STATUS_OK ||
	    adoption_perform(&config, adoption, refusal, err) != STATUS_OK)
		return err->code;
	if (refusal->code == STATUS_OK)
		log_event(LOG_INFO, "store_adopted",
		    "shard=%u index=%" PRIu64 " tables=%zu", options->shard,
		    adoption->applied_index, adoption->table_count);
	return engine_open(options, engine, err);
}

void
engine_status(const struct engine *engine, struct engine_status *out)
{
	const struct recovery_point *applied = commit_point(engine->commit);
	struct control_state control;

	scheduler_status(engine->scheduler, out);
	control_load(tree_control(engine->tree), &control);
	out->write_state = control.write_state;
	out->has_fences = control.fences_sequence != 0;
	out->sequence = applied->sequence;
	out->store_clock_ms = applied->clock_ms;
	out->writer_count = commit_writer_count(engine->commit);
}

void
engine_append_databases(const struct engine *engine, struct buffer *json)
{
	if (engine->usage != NULL)
		usage_append_json(engine->usage, json);
	else
		buffer_printf(json, "[]");
}
