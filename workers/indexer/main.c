/*
 * indexer - derives the search indexes from the store, and answers queries.
 *
 * Job         Follows the store's changes, and runs the FT commands that read.
 * Peers       The frontends, on RUNTIME/indexer.sock. It reads the ring of
 *             storaged, and reports damaged tables to the write sink.
 * Privileges  It reads the store, and writes only DATA/index and RUNTIME/index
 *             (common/worker/sandbox.h).
 * Files       Segments (workers/indexer/search/FORMAT.md), the filter of the
 *             ring, and the files of index_report.h, build_report.h and
 *             backlogs.h.
 * Signals     SIGTERM requests a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP. Open segments are written first, as far
 *             as SAVE_MS allows. The next process indexes the rest again.
 */
#include <malloc.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/ipc/damage_reporter.h"
#include "common/ipc/ipc_server.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/bus_guard.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "workers/indexer/backlogs.h"
#include "workers/indexer/build_report.h"
#include "workers/indexer/index_report.h"
#include "workers/indexer/index_work.h"
#include "workers/indexer/query_queue.h"

#define CACHE_BYTES (1U << 20)
#define CHANGE_BYTES_MAX ((size_t)64 << 20)
#define BACKGROUND_SLICE_NS 2000000U
#define TICK_MS 1000U
/* The smallest ring holds the writes of about the longer pause. */
#define POLL_MS_MIN 4U
#define POLL_MS_MAX 32U
/* A round may fail for a moment, such as while storaged restarts. */
#define FAILED_TICKS_MAX 3U
#define RESTART_TICKS_MIN 3U
/*
 * No segment's write begins later than this after STOP. The supervisor kills
 * the indexer after 2 s, and in an upgrade all clients wait for its exit.
 */
#define SAVE_MS failure_timeout(SILENCE_OF_WORKER, 500)

/* One for each connection of 64 frontends on each port, so that none waits. */
#define REQUESTS_MAX (2 * 64 * SEARCH_CONNECTIONS_ASSURED)

struct indexer {
	struct worker *worker;
	struct index_shared shared;
	struct index_catalog catalog;
	struct follower follower;
	struct query_queue queue;
	struct backlogs backlogs;
	struct ipc_server *server;
	struct damage_reporter *damage;
	struct loop_timer *turn_timer;
	struct loop_timer *tick_timer;
	struct loop_timer *save_timer; /* runs after STOP */
	uint64_t save_end_ms;
	uint64_t poll_ms;
	uint64_t tick_count;
	uint64_t failed_ticks; /* since a round has succeeded */
	size_t reported_count;
	bool has_worked; /* since the last tick */
	bool needs_trim;
};

static void
schedule_turn(struct indexer *indexer, bool has_work, bool has_changes)
{
	indexer->has_worked |= has_work || has_changes;
	indexer->poll_ms =
	    has_work || has_changes || indexer->shared.writer.is_writing
	    ? POLL_MS_MIN
	    : u64_min(indexer->poll_ms + 1, POLL_MS_MAX);
	if (has_work)
		loop_timer_start(indexer->turn_timer, 0);
	else if (!TAILQ_EMPTY(&indexer->queue.queries))
		loop_timer_start(indexer->turn_timer, 1);
	else if (indexer->catalog.names.count > 0 ||
	    indexer->follower.failure.code == STATUS_BUSY)
		loop_timer_start(indexer->turn_timer, indexer->poll_ms);
}

static void
run_turn(void *context)
{
	struct indexer *indexer = context;
	uint64_t change_count = indexer->follower.change_count;
	bool is_following = follower_round(&indexer->follower);
	bool has_work = query_queue_run(&indexer->queue);

	if (is_following) {
		indexer->failed_ticks = 0;
		has_work |= indexes_work(&indexer->shared,
		    clock_monotonic_ns(&clock_system) + BACKGROUND_SLICE_NS);
		backlogs_publish(&indexer->backlogs, &indexer->shared);
	}
	view_reader_rest(indexer->shared.view);
	schedule_turn(
	    indexer, has_work, change_count != indexer->follower.change_count);
}

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct indexer *indexer = context;

	indexer->has_worked = true;
	if (type == IPC_SEARCH)
		query_queue_add(&indexer->queue, request, payload);
	else
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("the indexer only answers queries"));
}

static void
report(struct indexer *indexer)
{
	const struct name_table *indexes = &indexer->catalog.indexes;
	struct index_figures *figures =
	    mem_new_array(indexes->count + 1, sizeof(*figures));
	size_t count = 0;

	for (size_t i = 0; i < indexes->count; i++) {
		const struct index *index = indexes->all[i];

		if (!index->is_defined || index->is_predecessor)
			continue;
		figures[count] = index_get_figures(index);
		if (indexer->failed_ticks > FAILED_TICKS_MAX)
			figures[count].error = indexer->follower.failure.text;
		count++;
	}
	if (count > 0 || indexer->reported_count > 0 ||
	    indexer->tick_count == 0)
		index_report_publish(
		    indexer->follower.runtime_directory, figures, count);
	indexer->reported_count = count;
	mem_free(figures);
}

/*
 * The supervisor recreates a deleted directory, and a new sandbox allows it.
 */
static void
restart_if_directory_is_new(struct indexer *indexer)
{
	if (indexer->tick_count >= RESTART_TICKS_MIN &&
	    indexer->catalog.names.count > 0 &&
	    segment_writer_has_lost_directory(&indexer->shared.writer))
		worker_restart(indexer->worker);
}

static void
on_tick(void *context)
{
	struct indexer *indexer = context;
	struct error ignored;

	if (!damage_reporter_is_busy(indexer->damage))
		damage_reporter_send(indexer->damage,
		    view_reader_take_damaged(indexer->shared.view));
	(void)!view_reader_idle_refresh(indexer->shared.view, &ignored);
	segment_writer_tick(&indexer->shared.writer);
	indexer->queue.cursors.floor_bytes =
	    segment_writer_floor_bytes(&indexer->shared.writer);
	cursors_expire(
	    &indexer->queue.cursors, clock_monotonic_ms(&clock_system));
	if (indexer->failed_ticks++ == 0 && indexer->tick_count > 0)
		index_catalog_tick(&indexer->catalog);
	run_turn(indexer);
	report(indexer);
	build_report_publish(&indexer->follower);
	restart_if_directory_is_new(indexer);
	if (indexer->needs_trim && !indexer->has_worked)
		(void)malloc_trim(0);
	indexer->needs_trim = indexer->has_worked;
	indexer->has_worked = false;
	indexer->tick_count++;
	loop_timer_start(indexer->tick_timer, TICK_MS);
}

/* A write that fails, as on a short disk, also ends `is_writing`. */
static void
stop_when_saved(void *context)
{
	struct indexer *indexer = context;

	if (indexer->shared.writer.is_writing &&
	    clock_monotonic_ms(&clock_system) < indexer->save_end_ms)
		loop_timer_start(indexer->save_timer, 1);
	else
		worker_stopped(indexer->worker);
}

static void
on_stop(void *context, struct worker *worker)
{
	struct indexer *indexer = context;

	indexer->save_end_ms = clock_monotonic_ms(&clock_system) + SAVE_MS;
	segment_writer_seal_all(&indexer->shared.writer);
	stop_when_saved(indexer);
}

static void
init_shared(struct index_shared *shared, const struct settings *settings)
{
	struct view_reader_options options = {
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .goes_by_store_clock = settings_has(settings, DERIVED_REPLICATED),
	    .resolves_held = true,
	    .cache_bytes = CACHE_BYTES,
	};

	shared->view = view_reader_create(&options);
	store_source_init(&shared->source, shared->view);
	segment_writer_init(&shared->writer, options.data_directory,
	    options.runtime_directory,
	    (uint32_t)settings_u64(settings, CONFIG_SEGMENT_DOCUMENTS));
	shared->languages = languages_create();
	shared->change_bytes_max =
	    memory_budget(BUDGET_CHANGED_KEYS, CHANGE_BYTES_MAX);
	TAILQ_INIT(&shared->busy);
}

static bool
paces_writes(const struct settings *settings)
{
	return settings_is(settings, CONFIG_PACE_WRITES, "yes");
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	const struct settings *settings = worker_settings(worker);
	struct loop *loop = worker_loop(worker);
	struct indexer *indexer = context;
	char path[PATH_BYTES_MAX];
	struct ipc_server_options server = {path, on_request, run_turn,
	    .context = indexer, .requests_max = REQUESTS_MAX};

	bus_guard_install();
	indexer->worker = worker;
	init_shared(&indexer->shared, settings);
	indexer->follower.catalog = &indexer->catalog;
	indexer->follower.runtime_directory =
	    settings_string(settings, CONFIG_RUNTIME_DIR);
	query_queue_init(&indexer->queue, &indexer->follower);
	indexer->queue.cursors.directory =
	    indexer->shared.writer.pool.directory;
	indexer->shared.cursors = &indexer->queue.cursors;
	indexer->damage = damage_reporter_create(
	    loop, settings_string(settings, DERIVED_SINK));
	indexer->turn_timer = loop_timer_create(loop, run_turn, indexer);
	indexer->tick_timer = loop_timer_create(loop, on_tick, indexer);
	indexer->save_timer = loop_timer_create(loop, stop_when_saved, indexer);
	path_join(
	    path, indexer->follower.runtime_directory, SEARCH_SOCKET_NAME);
	if (ipc_server_create(loop, &server, &indexer->server, err) !=
	    STATUS_OK)
		return err->code;
	backlogs_init(&indexer->backlogs, indexer->follower.runtime_directory);
	indexer->backlogs.is_enabled = paces_writes(settings);
	build_report_begin(indexer->follower.runtime_directory);
	index_report_begin(indexer->follower.runtime_directory);
	/* This enters the sandbox, which an earlier thread would escape. */
	worker_ready(worker);
	segment_writer_start(&indexer->shared.writer, loop);
	index_catalog_init(&indexer->catalog, &indexer->shared);
	on_tick(indexer);
	return STATUS_OK;
}

static enum status
on_settings(void *context, const struct settings *settings, struct error *err)
{
	struct indexer *indexer = context;

	indexer->shared.change_bytes_max =
	    memory_budget(BUDGET_CHANGED_KEYS, CHANGE_BYTES_MAX);
	segment_writer_read_budget(&indexer->shared.writer);
	query_queue_read_budget(&indexer->queue);
	indexer->backlogs.is_enabled = paces_writes(settings);
	return STATUS_OK;
}

static void
on_close(void *context)
{
	struct indexer *indexer = context;

	backlogs_deinit(&indexer->backlogs);
	query_queue_deinit(&indexer->queue);
	ipc_server_close(indexer->server);
	loop_timer_close(indexer->save_timer);
	loop_timer_close(indexer->tick_timer);
	loop_timer_close(indexer->turn_timer);
	damage_reporter_close(indexer->damage);
	follower_deinit(&indexer->follower);
	segment_writer_deinit(&indexer->shared.writer);
	index_catalog_deinit(&indexer->catalog);
	languages_close(indexer->shared.languages);
	store_source_deinit(&indexer->shared.source);
	view_reader_close(indexer->shared.view);
}

int
main(void)
{
	static const struct worker_job job = {.on_start = on_start,
	    .on_stop = on_stop,
	    .on_settings = on_settings,
	    .on_close = on_close};
	static struct indexer indexer;

	return worker_main(&job, &indexer);
}
