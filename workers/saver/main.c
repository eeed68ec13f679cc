/*
 * saver - writes the store as an RDB file, for SAVE and BGSAVE.
 *
 * Job         Takes a snapshot when a frontend asks or a rule is due, and
 *             writes it in a thread.
 * Peers       The frontends, on RUNTIME/saver.sock. A request has no text, so
 *             no client can name a path.
 * Privileges  Those of storaged, and write access to the directory of the file
 *             (common/worker/sandbox.h).
 * Files       The file of `backup.rdb_file`, and those in FORMAT.md. It reads
 *             the store in place, like a frontend.
 * Signals     SIGTERM requests a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP. It first finishes a running save, and
 *             with rules saves once more, unless that takes too long.
 */
#include <inttypes.h>
#include <malloc.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/codec/save_rules.h"
#include "common/executor/executor.h"
#include "common/protocols/workers/save_state.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/protocols/rdb/previous_dump.h"
#include "common/engine/quota/usage_page.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "workers/saver/dump_file.h"
#include "workers/saver/save_clients.h"
#include "workers/saver/store_dump.h"

#define NICE 5
#define CACHE_BYTES (1u << 20)
#define RULES_INTERVAL_MS 1000
#define STOP_INTERVAL_MS 10
/* Rules keep the saver busy for at most a tenth of the time. */
#define PAUSE_FACTOR 9
#define PAUSE_AFTER_FAILURE_MS 10000

struct saver {
	struct worker *worker;
	const char *runtime_directory;
	struct stat directory; /* of the file, when the sandbox was entered */
	struct slice rules; /* empty: there are none */
	struct loop_timer *timer;
	/* By the loop's clock: */
	uint64_t started_ms; /* the last save */
	uint64_t saved_ms; /* the end of the last good save, or the start */
	uint64_t resume_ms; /* no rule applies before */
	uint64_t stop_deadline_ms; /* 0: the worker is not stopping */
	/* Of an own file, until the first save: a kill postpones no rule. */
	uint64_t age_at_start_ms;
	bool needs_final_save;
	struct save_clients *clients;
	struct loop_task start;
	struct save_state state;
	struct usage_reader usage;
	struct executor *executor;
	struct loop_watch *watch;
	struct executor_job job;
	/* These belong to the job while it runs. */
	struct view_reader *reader;
	struct view_reader *snapshot;
	struct dump_file dump;
	struct error result;
};

static enum status
publish_phase(struct saver *saver, enum save_phase phase, struct error *err)
{
	saver->state.phase = phase;
	return save_state_write(saver->runtime_directory,
	    saver->dump.data_directory, &saver->state, err);
}

static uint64_t
get_now_ms(const struct saver *saver)
{
	return loop_now_ms(worker_loop(saver->worker));
}

static enum status
refresh_reader(struct saver *saver, struct error *err)
{
	struct view_reader_options options = {
	    .runtime_directory = saver->runtime_directory,
	    .data_directory = saver->dump.data_directory,
	    .clock = &clock_system,
	    .resolves_held = true,
	    .cache_bytes = CACHE_BYTES,
	};

	if (saver->reader == NULL)
		saver->reader = view_reader_create(&options);
	return view_reader_idle_refresh(saver->reader, err);
}

/* A snapshot keeps memtables in memory, and deleted tables on the disk. */
static void
release_snapshot(struct saver *saver)
{
	view_reader_close(saver->snapshot);
	view_reader_close(saver->reader);
	saver->snapshot = saver->reader = NULL;
}

static void
write_file(struct executor_job *job)
{
	struct saver *saver = job->context;
	struct error *err = &saver->result;
	enum status status =
	    store_dump_write(saver->snapshot, &saver->dump, err);

	if (status == STATUS_OK)
		status = dump_file_commit(&saver->dump, &saver->state, err);
	dump_file_discard(&saver->dump);
	err->code = status;
}

/* Returns zeroes if the file's directory is missing. */
static struct stat
stat_directory(const struct saver *saver)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_around(path, saver->dump.path);
	return stat(path, &info) == 0 ? info : (struct stat){0};
}

/* The sandbox denies a directory that was created or mounted later. */
static void
restart_if_directory_is_new(struct saver *saver)
{
	struct stat now = stat_directory(saver);

	if (saver->stop_deadline_ms == 0 &&
	    (now.st_dev != saver->directory.st_dev ||
		now.st_ino != saver->directory.st_ino))
		worker_restart(saver->worker);
}

static void
finish_save(struct executor_job *job)
{
	struct saver *saver = job->context;
	bool is_saved = saver->result.code == STATUS_OK;
	uint64_t now_ms = get_now_ms(saver);
	uint64_t duration_ms = now_ms - saver->started_ms;
	struct error err;

	saver->resume_ms = now_ms +
	    u64_max(PAUSE_FACTOR * duration_ms,
		is_saved ? 0 : PAUSE_AFTER_FAILURE_MS);
	if (is_saved) {
		saver->saved_ms = now_ms;
		saver->age_at_start_ms = 0;
		saver->state.created_s = saver->dump.created_s;
		saver->state.duration_ms = duration_ms;
		saver->state.save_count++;
		saver->state.is_for_valkey = saver->dump.is_for_valkey;
		saver->state.file_ms = save_file_ms(saver->dump.path);
		saver->state.sequence = view_reader_sequence(saver->snapshot);
		log_event(LOG_INFO, "rdb_saved", "file=\"%s\" bytes=%" PRIu64,
		    saver->dump.path, saver->dump.size_bytes);
	} else {
		log_event(LOG_ERROR, "rdb_save_failed",
		    "file=\"%s\" reason=\"%s\"", saver->dump.path,
		    saver->result.text);
	}
	release_snapshot(saver);
	(void)malloc_trim(0);
	if (publish_phase(saver, is_saved ? SAVE_SUCCEEDED : SAVE_FAILED,
		&err) != STATUS_OK)
		log_event(LOG_ERROR, "rdb_state_not_written", "reason=\"%s\"",
		    err.text);
	save_clients_note_end(saver->clients, &saver->result);
	if (!is_saved)
		restart_if_directory_is_new(saver);
}

static void
start_save(void *context)
{
	struct saver *saver = context;

	usage_reader_refresh(&saver->usage);
	saver->dump.usage = saver->usage.page;
	saver->state.started_ms = clock_wall_ms(&clock_system);
	saver->state.previous_s =
	    save_time_s(saver->dump.path, saver->dump.data_directory);
	saver->started_ms = get_now_ms(saver);
	saver->dump.created_s =
	    u64_max(saver->state.started_ms / 1000, saver->state.created_s + 1);
	saver->dump.is_for_valkey = previous_dump_is_for_valkey(
	    saver->dump.path, saver->state.is_for_valkey != 0);
	if (refresh_reader(saver, &saver->result) != STATUS_OK ||
	    publish_phase(saver,
		saver->state.phase == SAVE_FAILED ? SAVE_RUNNING_AFTER_FAILURE
						  : SAVE_RUNNING,
		&saver->result) != STATUS_OK) {
		finish_save(&saver->job);
		return;
	}
	saver->snapshot = view_reader_pin(saver->reader);
	view_reader_rest(saver->reader);
	/* A job that has not begun by STOP never runs. */
	error_set(&saver->result, STATUS_SHUTDOWN, "the server is stopping");
	executor_submit(saver->executor, 0, &saver->job);
	save_clients_note_start(saver->clients);
}

/* Returns 0 during a save, and while the store cannot be read. */
static uint64_t
count_changes(struct saver *saver)
{
	struct error ignored;

	if (!save_clients_is_idle(saver->clients) ||
	    refresh_reader(saver, &ignored) != STATUS_OK)
		return 0;
	view_reader_rest(saver->reader);
	return save_count_changes(&saver->state, saver->dump.path,
	    view_reader_sequence(saver->reader));
}

static void
apply_rules(struct saver *saver)
{
	uint64_t changes = count_changes(saver);
	uint64_t now_ms = get_now_ms(saver);

	if (changes > 0 && now_ms >= saver->resume_ms &&
	    save_rules_are_due(saver->rules,
		(saver->age_at_start_ms + now_ms - saver->saved_ms) / 1000,
		changes))
		save_clients_schedule(saver->clients);
	loop_timer_start(saver->timer, RULES_INTERVAL_MS);
}

static void
advance_stop(struct saver *saver)
{
	if (saver->needs_final_save && count_changes(saver) > 0) {
		saver->needs_final_save = false;
		save_clients_schedule(saver->clients);
	}
	if (save_clients_is_idle(saver->clients) ||
	    get_now_ms(saver) >= saver->stop_deadline_ms)
		worker_stopped(saver->worker);
	else
		loop_timer_start(saver->timer, STOP_INTERVAL_MS);
}

static void
on_timer(void *context)
{
	struct saver *saver = context;

	if (saver->stop_deadline_ms == 0)
		apply_rules(saver);
	else
		advance_stop(saver);
}

/* Half of the worker's time leaves storaged enough to stop in order. */
static void
on_stop(void *context, struct worker *worker)
{
	struct saver *saver = context;

	saver->needs_final_save = saver->rules.size > 0;
	saver->stop_deadline_ms = get_now_ms(saver) +
	    settings_u64(worker_settings(worker), DERIVED_STOP_MS) / 2;
	loop_timer_start(saver->timer, 0);
}

/* Returns 0 unless the file is the last save. */
static uint64_t
find_file_age_ms(const struct saver *saver)
{
	uint64_t file_ms = save_file_ms(saver->dump.path);
	uint64_t now_ms = clock_wall_ms(&clock_system);

	return file_ms != 0 && file_ms == saver->state.file_ms &&
		file_ms < now_ms
	    ? now_ms - file_ms
	    : 0;
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	static const int nice[] = {NICE};
	const struct settings *settings = worker_settings(worker);
	struct loop *loop = worker_loop(worker);
	struct saver *saver = context;

	saver->runtime_directory =
	    settings_string(settings, CONFIG_RUNTIME_DIR);
	saver->worker = worker;
	saver->saved_ms = get_now_ms(saver);
	saver->timer = loop_timer_create(loop, on_timer, saver);
	if (settings_has(settings, CONFIG_RDB_RULES)) {
		saver->rules = slice_of_string(
		    settings_string(settings, CONFIG_RDB_RULES));
		loop_timer_start(saver->timer, RULES_INTERVAL_MS);
	}
	usage_reader_init(&saver->usage, saver->runtime_directory);
	saver->executor = executor_create(nice, 1);
	saver->watch = loop_executor_start(loop, saver->executor);
	saver->dump = (struct dump_file){
	    .path = settings_string(settings, CONFIG_RDB_FILE),
	    .data_directory = settings_string(settings, CONFIG_DATA_DIR),
	    .store_id = settings_string(settings, DERIVED_STORE_ID),
	    .stop = executor_stop(saver->executor)};
	saver->start = (struct loop_task){.run = start_save, .context = saver};
	saver->job = (struct executor_job){.name = "save",
	    .run = write_file,
	    .on_done = finish_save,
	    .context = saver};
	saver->directory = stat_directory(saver);
	/* The previous process may have exited during a save. */
	dump_file_discard(&saver->dump);
	saver->state = save_state_read(
	    saver->runtime_directory, saver->dump.data_directory);
	saver->age_at_start_ms = find_file_age_ms(saver);
	if (publish_phase(saver,
		saver->state.phase == SAVE_SUCCEEDED ? SAVE_SUCCEEDED
						     : SAVE_FAILED,
		err) != STATUS_OK ||
	    save_clients_create(loop, saver->runtime_directory, &saver->start,
		&saver->clients, err) != STATUS_OK)
		return err->code;
	worker_ready(worker);
	return STATUS_OK;
}

static void
on_close(void *context)
{
	struct saver *saver = context;

	loop_watch_close(saver->watch);
	executor_close(saver->executor);
	if (saver->snapshot != NULL)
		finish_save(&saver->job);
	release_snapshot(saver);
	loop_timer_close(saver->timer);
	save_clients_close(saver->clients);
	usage_reader_deinit(&saver->usage);
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_close = on_close,
	};
	struct saver saver = {0};

	return worker_main(&job, &saver);
}
