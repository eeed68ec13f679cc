/*
 * script - runs the scripts of Redis clients.
 *
 * Job         Receives scripts from frontends, runs them on the current store,
 *             and replies with their writes. It writes nothing itself: the
 *             frontend does, on the condition that the data that the script
 *             read is unchanged.
 * Peers       The supervisor over descriptor 3; frontends and the sequencer
 *             (common/sequencer) on its socket.
 * Privileges  Reads the data and the runtime directory; cannot create a file,
 *             connect to a socket or start a program (common/worker/sandbox.h).
 * Signals     SIGTERM requests a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP; 75 a script did not end at its limit.
 */
#include <stdio.h>

#include "common/base/mem_release.h"
#include "common/base/sync_point.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_server.h"
#include "common/protocols/workers/script_message.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/pubsub/subscription_reader.h"
#include "common/engine/quota/access_log.h"
#include "common/engine/quota/usage_page.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "common/engine/reader/use_history.h"
#include "common/engine/reader/write_status.h"
#include "frontend/redis/commands/keys/cursor_cache.h"
#include "common/protocols/resp/resp_number.h"
#include "workers/script/script_round.h"
#include "workers/script/script_watchdog.h"
#include "frontend/core/call/tcp_call.h"
#include "frontend/core/store/exact_counts.h"
#include "common/engine/reader/pin_timer.h"
#include "common/engine/reader/tcp_reader.h"

#define TICK_MS 1000
#define KEEP_BYTES_MAX (1u << 20)

/*
 * The changed keys that a tick looks up for DBSIZE, while scripts may wait.
 * With 20 million keys, each takes 30 to 75 us (bench_dbsize.py).
 */
#define COUNTED_CHANGES_MAX 256u

/* Of a slow script, until its frontend asks. */
struct late_reply {
	uint64_t round;
	struct buffer bytes;
};
#define LATE_REPLIES_MAX 16

/* A SCRIPT or a SEQUENCE. */
struct round_request {
	enum script_round_kind kind;
	uint64_t number;
	uint32_t place;
	struct slice scripts;
	uint32_t count;
};

struct script_worker {
	struct view_reader *view;
	struct pin_timer *pin_timer;
	struct write_status *write_status;
	struct cursor_cache *cursors; /* may be NULL */
	struct subscription_reader *subscriptions;
	struct key_reader reader;
	struct exact_counts *counts;
	uint64_t scan_count; /* of `counts`, at the last tick */
	bool has_spared_counts; /* the last tick */
	struct tcp_server server;
	struct script_round *round;
	struct ipc_server *ipc;
	struct loop_timer *tick;
	struct ipc_request *request; /* whose scripts run */
	struct buffer reply;
	struct late_reply late[LATE_REPLIES_MAX];
	unsigned late_count; /* of all; the next one replaces the oldest */
	/* Of the only SEQUENCE that can continue the last round: */
	uint64_t last_round;
	uint32_t next_place;
	struct usage_reader usage;
	struct lookups lookups;
	bool has_reported; /* a damaged table, since the last tick */
};

/* Callbacks of the watchdog */

static void
on_slow(void *context)
{
	struct script_worker *scripts = context;
	uint8_t number[4];

	u32_store(number, script_round_mark_slow(scripts->round));
	ipc_request_reply_early(
	    scripts->request, STATUS_BUSY, slice_of(number, sizeof(number)));
}

static bool
is_wanted(void *context)
{
	const struct script_worker *scripts = context;

	return !ipc_request_is_orphan(scripts->request);
}

static void
on_limit(void *context)
{
	const struct script_worker *scripts = context;

	script_round_stop(scripts->round);
}

/* Requests */

static void
late_keep(struct script_worker *scripts, uint64_t round)
{
	struct late_reply *late =
	    &scripts->late[scripts->late_count++ % LATE_REPLIES_MAX];

	buffer_deinit(&late->bytes);
	*late = (struct late_reply){round, scripts->reply};
	scripts->reply = (struct buffer){0};
}

/* Gives what has come of a slow script. */
static void
late_give(
    struct script_worker *scripts, struct ipc_request *request, uint64_t round)
{
	for (unsigned i = 0; i < LATE_REPLIES_MAX; i++) {
		struct late_reply *late = &scripts->late[i];

		if (late->round != round || buffer_size(&late->bytes) == 0)
			continue;
		ipc_request_reply(
		    request, STATUS_OK, buffer_slice(&late->bytes));
		buffer_deinit(&late->bytes);
		return;
	}
	ipc_request_reply(request, STATUS_NOT_FOUND,
	    slice_of_string("no such script has run on this worker"));
}

/* Names a table in which a read has failed in the reply to `count` scripts. */
static void
report_damage(struct script_worker *scripts, uint32_t count)
{
	uint64_t table;

	if (scripts->reader.failure == STATUS_OK || scripts->has_reported)
		return;
	table = view_reader_take_damaged(scripts->view);
	scripts->has_reported = table != 0;
	if (table != 0)
		script_reply_add_damage(&scripts->reply, count, table);
	else
		scripts->reader.failure = STATUS_OK;
}

/*
 * A read has met a recycled version, and a script may have caught that error.
 * NOT_FOUND makes the frontend send the scripts again.
 */
static void
discard_round(struct script_worker *scripts, struct ipc_request *request)
{
	scripts->reader.failure = STATUS_OK;
	scripts->next_place = 0;
	buffer_clear(&scripts->reply, KEEP_BYTES_MAX);
	ipc_request_reply(request, STATUS_NOT_FOUND,
	    slice_of_string("the scripts have to run again"));
}

/* The script of an import has its round to itself. */
static bool
is_import(struct slice payload)
{
	struct script_request first;

	return script_request_next(&payload, &first) &&
	    script_request_is_import(&first);
}

static void
refuse_to_continue(struct ipc_request *request)
{
	ipc_request_reply(request, STATUS_CONFLICT,
	    slice_of_string("the scripts have to begin a new round"));
}

static void
run_scripts(struct script_worker *scripts, struct ipc_request *request,
    const struct round_request *round)
{
	enum script_round_result result;
	bool is_awaited;
	bool is_done;
	struct error err;

	if (view_reader_refresh(scripts->view, &err) != STATUS_OK) {
		ipc_request_reply(request, err.code, slice_of_string(err.text));
		return;
	}
	(void)view_reader_show_held(scripts->view, is_import(round->scripts));
	scripts->request = request;
	subscription_reader_invalidate(scripts->subscriptions);
	script_round_set_cursors(scripts->round, scripts->cursors);
	script_round_set_shortage(scripts->round,
	    write_status_is_short(
		scripts->write_status, clock_monotonic_ms(&clock_system)),
	    scripts->usage.page);
	script_watchdog_start();
	result = script_round_run(scripts->round, round->scripts, round->kind,
	    view_reader_now_ms(scripts->view), &scripts->reply);
	scripts->last_round = round->number;
	scripts->next_place = round->place + 1;
	script_watchdog_stop();
	sync_point("scripts-ran");
	lookups_flush_keys(&scripts->lookups);
	if (scripts->reader.failure == STATUS_UNAVAILABLE) {
		discard_round(scripts, request);
		return;
	}
	if (result == SCRIPT_ROUND_REFUSED) {
		refuse_to_continue(request);
		return;
	}
	is_done = result == SCRIPT_ROUND_DONE;
	report_damage(scripts, is_done ? round->count : 1);
	is_awaited = !is_done && is_wanted(scripts);
	ipc_request_reply(request, STATUS_OK, buffer_slice(&scripts->reply));
	if (is_awaited)
		late_keep(scripts, round->number);
	buffer_clear(&scripts->reply, KEEP_BYTES_MAX);
	/* Another worker may get the next command, and need the memory. */
	if (!is_done)
		mem_release_unused();
}

/* Decodes all but the scripts. Returns false for any other message. */
static bool
decode_request(
    enum ipc_type type, struct slice payload, struct round_request *out)
{
	*out = (struct round_request){.scripts = payload};
	if (!u64_take(&out->scripts, &out->number))
		return false;
	if (type != IPC_SEQUENCE)
		return type == IPC_SCRIPT;
	if (!u32_take(&out->scripts, &out->place))
		return false;
	out->kind = out->place == 0 ? SCRIPT_ROUND_FIRST : SCRIPT_ROUND_NEXT;
	return true;
}

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct script_worker *scripts = context;
	struct round_request round;
	struct error err;

	if (!decode_request(type, payload, &round))
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("this worker only runs scripts"));
	else if (script_request_check(round.scripts, &round.count, &err) !=
	    STATUS_OK)
		ipc_request_reply(request, err.code, slice_of_string(err.text));
	else if (round.count == 0)
		late_give(scripts, request, round.number);
	else if (round.place > 0 &&
	    (round.number != scripts->last_round ||
		round.place != scripts->next_place))
		refuse_to_continue(request);
	else
		run_scripts(scripts, request, &round);
}

/* The worker */

/*
 * A long scan leaves more changes than a tick looks up, which would drop the
 * count. A script that has conflicted would then scan again, while its
 * reservation holds back the writers. So that tick spares the counts.
 */
static void
maintain_counts(struct script_worker *scripts)
{
	uint64_t scan_count = exact_counts_scan_count(scripts->counts);

	scripts->has_spared_counts =
	    scan_count != scripts->scan_count && !scripts->has_spared_counts;
	scripts->scan_count = scan_count;
	if (!scripts->has_spared_counts)
		(void)exact_counts_maintain(
		    scripts->counts, COUNTED_CHANGES_MAX);
}

/* A view that is not current any more keeps its files. */
static void
on_tick(void *context)
{
	struct script_worker *scripts = context;
	struct error ignored;

	scripts->has_reported = false;
	subscription_reader_release(scripts->subscriptions);
	usage_reader_refresh(&scripts->usage);
	lookups_flush_counts(&scripts->lookups);
	(void)!view_reader_idle_refresh(scripts->view, &ignored);
	maintain_counts(scripts);
	loop_timer_start(scripts->tick, TICK_MS);
}

static void
open_store(struct script_worker *scripts, const struct settings *settings)
{
	struct view_reader_options options = {
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .cache_bytes = settings_u64(settings, CONFIG_CACHE_SIZE),
	    .goes_by_store_clock = settings_has(settings, DERIVED_REPLICATED),
	    .resolves_held = true,
	};
	struct access_log *log;
	struct tcp_store store;

	scripts->view = view_reader_create(&options);
	scripts->write_status = write_status_create(
	    options.runtime_directory, options.goes_by_store_clock);
	scripts->cursors = cursor_cache_open(options.runtime_directory);
	scripts->reader.view = scripts->view;
	usage_reader_init(&scripts->usage, options.runtime_directory);
	log = access_log_open(options.runtime_directory);
	lookups_init(&scripts->lookups, &scripts->usage, log,
	    use_history_open(log, options.runtime_directory, false));
	store = tcp_reader_store(&scripts->reader);
	store.lookups = &scripts->lookups;
	store.exact_counts = scripts->counts =
	    exact_counts_create(scripts->view);
	resp_number_set_format(
	    settings_string(settings, CONFIG_TCP_NUMBER_FORMAT));
	scripts->server = (struct tcp_server){
	    .settings = settings,
	    .databases = (unsigned)settings_u64(settings, CONFIG_DATABASES),
	    .key_bytes_max = settings_u64(settings, CONFIG_KEY_SIZE_MAX),
	    .value_bytes_max = settings_u64(settings, CONFIG_VALUE_SIZE_MAX),
	    .payload_bytes_max = settings_u64(settings, CONFIG_BATCH_SIZE_MAX),
	};
	scripts->subscriptions =
	    subscription_reader_create(options.runtime_directory,
		settings_u64(settings, CONFIG_TCP_WORKERS));
	scripts->round = script_round_create(
	    &store, &scripts->server, scripts->subscriptions);
	script_round_watch_reads(scripts->round, &scripts->reader);
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	struct script_worker *scripts = context;
	const struct settings *settings = worker_settings(worker);
	char path[PATH_BYTES_MAX];
	struct ipc_server_options ipc = {
	    .path = path, .on_request = on_request, .context = scripts};
	struct script_watchdog_options watchdog = {
	    .limit_ms = settings_u64(settings, CONFIG_SCRIPT_TIMEOUT),
	    .on_slow = on_slow,
	    .is_wanted = is_wanted,
	    .on_limit = on_limit,
	    .context = scripts};

	worker_spill_buffers(settings);
	open_store(scripts, settings);
	scripts->pin_timer =
	    pin_timer_create(worker_loop(worker), scripts->view, NULL, NULL);
	script_watchdog_open(&watchdog);
	snprintf(path, sizeof(path), "%s/%s.sock",
	    settings_string(settings, CONFIG_RUNTIME_DIR),
	    settings_string(settings, DERIVED_NAME));
	if (ipc_server_create(worker_loop(worker), &ipc, &scripts->ipc, err) !=
	    STATUS_OK)
		return err->code;
	scripts->tick =
	    loop_timer_create(worker_loop(worker), on_tick, scripts);
	on_tick(scripts);
	worker_ready(worker);
	return STATUS_OK;
}

static enum status
on_settings(void *context, const struct settings *settings, struct error *err)
{
	struct script_worker *scripts = context;

	view_reader_resize_cache(
	    scripts->view, settings_u64(settings, CONFIG_CACHE_SIZE));
	script_round_read_budget(scripts->round);
	return STATUS_OK;
}

/* Frontends rerun their pending scripts elsewhere, so nothing is lost. */
static void
on_close(void *context)
{
	struct script_worker *scripts = context;

	ipc_server_close(scripts->ipc);
	for (unsigned i = 0; i < LATE_REPLIES_MAX; i++)
		buffer_deinit(&scripts->late[i].bytes);
	loop_timer_close(scripts->tick);
	script_round_close(scripts->round);
	subscription_reader_close(scripts->subscriptions);
	key_reader_deinit(&scripts->reader);
	exact_counts_close(scripts->counts);
	write_status_close(scripts->write_status);
	cursor_cache_close(scripts->cursors);
	use_history_close(scripts->lookups.history);
	access_log_close(scripts->lookups.log);
	usage_reader_deinit(&scripts->usage);
	pin_timer_close(scripts->pin_timer);
	view_reader_close(scripts->view);
	buffer_deinit(&scripts->reply);
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_settings = on_settings,
	    .on_close = on_close,
	};
	struct script_worker scripts = {0};

	return worker_main(&job, &scripts);
}
