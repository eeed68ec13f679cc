#include "common/worker/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/mem_release.h"
#include "common/base/memory_budget.h"
#include "common/base/version.h"
#include "common/base/spill.h"
#include "common/handover/handover_channel.h"
#include "common/health/health_page.h"
#include "common/log/log.h"
#include "common/log/streams.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/metrics/metrics_segment.h"
#include "common/os/clock.h"
#include "common/os/progress.h"
#include "common/worker/accepted_files.h"
#include "common/worker/connection_counts.h"
#include "common/worker/control_message.h"
#include "common/worker/sandbox.h"
#include "common/worker/settings.h"

/* The supervisor sends the settings before it starts us. */
#define SETTINGS_TIMEOUT_S 10

/* Between steps while pages of the heap's reserve are missing, and later. */
#define PREFAULT_STEP_MS 10
#define PREFAULT_LOOK_MS 500

/*
 *   STARTING --worker_ready()--> SERVING --STOP--> STOPPING --> ENDED
 *       \___________________________\_______________/  ^
 *         STOP before it serves, worker_fail(), the supervisor gone
 */
enum worker_state {
	WORKER_STARTING,
	WORKER_SERVING,
	WORKER_STOPPING,
	WORKER_ENDED,
};

struct worker {
	const struct worker_job *job;
	void *context;
	struct loop *loop;
	struct settings *settings;
	/* Those before each reload; the job may have borrowed their strings. */
	struct settings **replaced;
	size_t replaced_count;
	struct buffer packet; /* the control message at hand */
	struct loop_watch *control;
	struct loop_signal *term;
	struct loop_timer *heartbeat;
	/* For when the loop does not turn. Any thread may use these two. */
	_Atomic uint64_t heartbeat_due_ms;
	_Atomic uint64_t heartbeat_ms;
	struct health_page *health_page;
	struct loop_timer *prefault;
	struct loop_timer *stop_limit;
	_Atomic enum worker_state state;
	bool shows_metrics; /* or has tried to */
	uint64_t announced_ms; /* when STOP_SOON arrived; 0: it has not */
	struct handover_end successor;
	int exit_code;
};

static void on_control(void *context, unsigned ready);
static void on_heartbeat(void *context);
static void on_progress(void *context);
static void on_prefault(void *context);
static void on_stop_overdue(void *context);
static void on_term(void *context);

static void
worker_move(struct worker *worker, enum worker_state to)
{
	/* Every move goes forward. */
	CHECK(to > worker->state);
	worker->state = to;
	/* From now on, a background thread must not hide a loop that hangs. */
	progress_count_io(false);
	if (to >= WORKER_STOPPING)
		health_page_note_stop(worker->health_page);
}

static void
worker_end(struct worker *worker, int exit_code)
{
	if (worker->state == WORKER_ENDED)
		return;
	worker_move(worker, WORKER_ENDED);
	worker->exit_code = exit_code;
	loop_stop(worker->loop);
}

static int
exit_code_of(enum status status)
{
	switch (status) {
	case STATUS_INVALID:
	case STATUS_VERSION:
		return EX_CONFIG;
	case STATUS_CORRUPT:
		return EX_DATAERR;
	case STATUS_IO:
	case STATUS_NO_SPACE:
	case STATUS_UNSYNCED:
		return EX_IOERR;
	default:
		return EX_UNAVAILABLE;
	}
}

/*
 * Fails when nobody is at the other end of descriptor 3, as when a person
 * starts the program.
 */
static enum status
settings_receive(struct worker *worker, struct error *err)
{
	struct timeval limit = {.tv_sec = SETTINGS_TIMEOUT_S};
	struct control_message message;
	int type = 0;
	socklen_t size = sizeof(type);
	enum status status;

	if (getsockopt(CONTROL_FD, SOL_SOCKET, SO_TYPE, &type, &size) != 0 ||
	    type != SOCK_SEQPACKET)
		return error_set(err, STATUS_NOT_FOUND,
		    "this is a worker program; run bin/server, which starts "
		    "it");
	if (setsockopt(CONTROL_FD, SOL_SOCKET, SO_RCVTIMEO, &limit,
		sizeof(limit)) != 0)
		return error_set_errno(err, errno, "setsockopt");
	status =
	    control_message_receive(CONTROL_FD, &worker->packet, &message, err);
	if (status != STATUS_OK)
		return status;
	if (message.type != CONTROL_SETTINGS)
		return error_set(err, STATUS_INVALID,
		    "the first message is %s, not SETTINGS",
		    control_type_name(message.type));
	status = settings_parse(message.payload, &worker->settings, err);
	if (status != STATUS_OK)
		return status;
	if (!settings_is(
		worker->settings, DERIVED_SERVER_VERSION, KVSTORE_VERSION))
		return error_set(err, STATUS_VERSION,
		    "the server is not of release " KVSTORE_VERSION
		    ": install all programs, and restart the node");
	if (fcntl(CONTROL_FD, F_SETFL, O_NONBLOCK) != 0)
		return error_set_errno(err, errno, "fcntl");
	return STATUS_OK;
}

static void
signals_settle(void)
{
	/*
	 * The terminal's signals reach every process of the group, but the
	 * supervisor alone ends its workers, in order.
	 */
	CHECK(signal(SIGINT, SIG_IGN) != SIG_ERR);
	CHECK(signal(SIGHUP, SIG_IGN) != SIG_ERR);
	CHECK(signal(SIGPIPE, SIG_IGN) != SIG_ERR);
	/*
	 * If the supervisor died before this call, the socket tells: it is
	 * read next.
	 */
	CHECK(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0);
}

/* Whether the process before this one is there, and counts: worker.h. */
static bool
has_former_process(int metrics_fd)
{
	struct metrics_segment *segment;
	struct metrics_worker noted;
	struct error err;

	if (metrics_segment_open(metrics_fd, false, &segment, &err) !=
	    STATUS_OK)
		return false;
	metrics_segment_worker(segment, &noted);
	metrics_segment_close(segment);
	return noted.up && noted.pid != (uint32_t)getpid();
}

/* Shows the counters to the exporter. The worker serves even if that fails. */
static void
metrics_show(struct worker *worker)
{
	const struct settings *settings = worker->settings;
	struct error err;
	int fd;

	if (worker->shows_metrics ||
	    !settings_has(settings, DERIVED_METRICS_FD))
		return;
	fd = (int)settings_u64(settings, DERIVED_METRICS_FD);
	if (has_former_process(fd))
		return;
	worker->shows_metrics = true;
	if (metrics_publish(fd, &err) != STATUS_OK ||
	    metrics_publish_rest(settings_string(settings, CONFIG_RUNTIME_DIR),
		&err) != STATUS_OK)
		log_event(
		    LOG_WARN, "metrics_not_shown", "reason=\"%s\"", err.text);
}

static enum log_level
find_log_level(const struct settings *settings)
{
	enum log_level least = LOG_INFO;

	CHECK(log_level_find(
	    settings_string(settings, CONFIG_LOG_LEVEL), &least));
	return least;
}

void
worker_spill_buffers(const struct settings *settings)
{
	if (!spill_enable_in_one_file(
		settings_string(settings, CONFIG_DATA_DIR),
		memory_budget(BUDGET_LARGE_BUFFERS, SIZE_MAX)))
		log_event(LOG_WARN, "spill_unavailable", "reason=\"%s\"",
		    strerror(errno));
}

static void
set_memory_share(const struct settings *settings)
{
	if (settings_has(settings, DERIVED_MEMORY_BYTES))
		memory_budget_set_share(
		    settings_u64(settings, DERIVED_MEMORY_BYTES));
	mem_tune();
	spill_set_budget(sandbox_is_for_start(settings)
		? spill_default_budget()
		: memory_budget(BUDGET_LARGE_BUFFERS, SIZE_MAX));
}

static enum status
worker_open(struct worker *worker, struct error *err)
{
	enum status status;

	signals_settle();
	status = settings_receive(worker, err);
	if (status != STATUS_OK)
		return status;
	set_memory_share(worker->settings);
	log_open(settings_string(worker->settings, DERIVED_NAME),
	    find_log_level(worker->settings));
	accepted_files_open(worker->settings);
	metrics_show(worker);
	if (settings_has(worker->settings, CONFIG_RUNTIME_DIR))
		worker->health_page = health_page_open(
		    settings_string(worker->settings, CONFIG_RUNTIME_DIR),
		    settings_string(worker->settings, DERIVED_NAME));
	worker->loop = loop_create();
	worker->control =
	    loop_watch_create(worker->loop, CONTROL_FD, on_control, worker);
	loop_watch_set(worker->control, LOOP_READ);
	worker->term =
	    loop_signal_create(worker->loop, SIGTERM, on_term, worker);
	worker->heartbeat =
	    loop_timer_create(worker->loop, on_heartbeat, worker);
	worker->prefault = loop_timer_create(worker->loop, on_prefault, worker);
	worker->stop_limit =
	    loop_timer_create(worker->loop, on_stop_overdue, worker);
	on_heartbeat(worker);
	progress_listen(on_progress, worker);
	progress_count_io(true);
	if (sandbox_is_for_start(worker->settings)) {
		/* These workers may write to the data directory. */
		spill_enable(settings_string(worker->settings, CONFIG_DATA_DIR),
		    spill_default_budget());
		sandbox_enter(worker->settings);
	}
	return worker->job->on_start(worker->context, worker, err);
}

static void
worker_close(struct worker *worker)
{
	if (worker->loop != NULL)
		worker->job->on_close(worker->context);
	handover_end_close(&worker->successor);
	progress_count_io(false);
	progress_listen(NULL, NULL);
	health_page_close(worker->health_page);
	loop_watch_close(worker->control);
	loop_signal_close(worker->term);
	loop_timer_close(worker->heartbeat);
	loop_timer_close(worker->prefault);
	loop_timer_close(worker->stop_limit);
	loop_close(worker->loop);
	accepted_files_close();
	settings_close(worker->settings);
	while (worker->replaced_count > 0)
		settings_close(worker->replaced[--worker->replaced_count]);
	mem_free(worker->replaced);
	buffer_deinit(&worker->packet);
}

int
worker_main(const struct worker_job *job, void *context)
{
	struct worker worker = {.job = job, .context = context};
	struct error err;

	streams_open();
	log_open("worker", LOG_INFO);
	if (worker_open(&worker, &err) != STATUS_OK) {
		log_event(LOG_ERROR, "start_failed", "reason=\"%s\"", err.text);
		worker.exit_code = err.code == STATUS_NOT_FOUND
		    ? EX_USAGE
		    : exit_code_of(err.code);
	} else if (worker.state != WORKER_ENDED) {
		loop_run(worker.loop);
	}
	worker_close(&worker);
	return worker.exit_code;
}

struct loop *
worker_loop(struct worker *worker)
{
	return worker->loop;
}

const struct settings *
worker_settings(struct worker *worker)
{
	return worker->settings;
}

struct health_page *
worker_health_page(struct worker *worker)
{
	return worker->health_page;
}

bool
worker_awaits_handover(const struct worker *worker)
{
	return settings_has(worker->settings, DERIVED_AWAITS_HANDOVER);
}

struct handover_end *
worker_successor(struct worker *worker)
{
	return &worker->successor;
}

/*
 * A supervisor that does not read for a while misses heartbeats, which are
 * worth nothing late; whether it lives is told by reading.
 */
static void
control_send(
    struct worker *worker, enum control_type type, struct slice payload)
{
	struct error err;

	if (control_message_send(CONTROL_FD, type, payload, &err) != STATUS_OK)
		log_event(LOG_WARN, "control_send_failed",
		    "type=%s reason=\"%s\"", control_type_name(type), err.text);
}

void
worker_ready(struct worker *worker)
{
	/* STOP may have come first: then nobody waits for this any more. */
	if (worker->state != WORKER_STARTING)
		return;
	worker_move(worker, WORKER_SERVING);
	if (!sandbox_is_for_start(worker->settings))
		sandbox_enter(worker->settings);
	log_event(LOG_INFO, "ready", "%s", "");
	control_send(worker, CONTROL_READY,
	    worker->job->on_stop_soon != NULL ? slice_of("\1", 1)
					      : SLICE_EMPTY);
	if (worker->job->prefaults)
		loop_timer_start(worker->prefault, PREFAULT_LOOK_MS);
}

void
worker_restart(struct worker *worker)
{
	control_send(worker, CONTROL_RESTART, SLICE_EMPTY);
}

void
worker_restart_node(struct worker *worker)
{
	control_send(worker, CONTROL_RESTART_NODE, SLICE_EMPTY);
}

void
worker_ask_node(struct worker *worker)
{
	control_send(worker, CONTROL_ASK_NODE_STATUS, SLICE_EMPTY);
}

void
worker_delay_stop(struct worker *worker, bool delays)
{
	uint8_t byte = delays;
	struct error ignored;

	/* The next report replaces one that a busy supervisor has missed. */
	if (worker->announced_ms != 0)
		(void)!control_message_send(CONTROL_FD, CONTROL_STOP_DELAY,
		    slice_of(&byte, 1), &ignored);
}

static void
send_heartbeat(struct worker *worker)
{
	struct connection_counts counts = {0};
	bool has_counts =
	    worker->job->on_count != NULL && worker->state >= WORKER_SERVING;

	if (has_counts)
		worker->job->on_count(worker->context, &counts);
	control_send(worker, CONTROL_HEARTBEAT,
	    slice_of(&counts, has_counts ? sizeof(counts) : 0));
}

void
worker_stopped(struct worker *worker)
{
	CHECK(worker->state >= WORKER_STOPPING);
	if (worker->job->on_count != NULL)
		send_heartbeat(worker);
	worker_end(worker, EX_OK);
}

void
worker_fail(struct worker *worker, const struct error *err)
{
	log_event(LOG_ERROR, "failed", "reason=\"%s\"", err->text);
	worker_end(worker, exit_code_of(err->code));
}

static void
note_heartbeat(struct worker *worker)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);

	worker->heartbeat_due_ms = now_ms + worker->heartbeat_ms;
	if (worker->state < WORKER_STOPPING)
		health_page_note_progress(worker->health_page, now_ms);
}

/* May run in a signal handler, so it neither allocates nor logs. */
static void
on_progress(void *context)
{
	struct worker *worker = context;

	if (clock_monotonic_ms(&clock_system) < worker->heartbeat_due_ms)
		return;
	control_message_try_send(CONTROL_FD, CONTROL_PROGRESS);
	note_heartbeat(worker);
}

static void
on_heartbeat(void *context)
{
	struct worker *worker = context;

	log_tell_dropped();
	mem_release_unused();
	metrics_show(worker);
	accepted_files_report();
	send_heartbeat(worker);
	worker->heartbeat_ms =
	    settings_u64(worker->settings, DERIVED_HEARTBEAT_MS);
	note_heartbeat(worker);
	loop_timer_start(worker->heartbeat, worker->heartbeat_ms);
}

static void
on_prefault(void *context)
{
	struct worker *worker = context;

	loop_timer_start(worker->prefault,
	    mem_prefault() ? PREFAULT_LOOK_MS : PREFAULT_STEP_MS);
}

/* A delay of the stop counts, so that the workers after this one have time. */
static uint64_t
stop_limit_ms(const struct worker *worker)
{
	uint64_t ms = settings_u64(worker->settings, DERIVED_STOP_MS);

	if (worker->announced_ms == 0)
		return ms;
	return ms -
	    u64_min(loop_now_ms(worker->loop) - worker->announced_ms, ms / 2);
}

static void
stop_start(struct worker *worker)
{
	if (worker->state >= WORKER_STOPPING)
		return;
	worker_move(worker, WORKER_STOPPING);
	log_event(LOG_INFO, "stopping", "%s", "");
	loop_timer_start(worker->stop_limit, stop_limit_ms(worker));
	if (worker->job->on_stop != NULL)
		worker->job->on_stop(worker->context, worker);
	else
		worker_stopped(worker);
}

/*
 * Who signals a whole process group means the node, which ends in order; who
 * signals one worker gets it back. The supervisor knows which it is.
 */
static void
on_term(void *context)
{
	worker_restart(context);
}

static void
on_stop_overdue(void *context)
{
	struct worker *worker = context;

	log_event(LOG_WARN, "stop_overdue", "%s", "");
	worker_end(worker, EX_TEMPFAIL);
}

static void
status_reply(struct worker *worker)
{
	struct buffer json = {0};

	worker->job->on_status(worker->context, &json);
	if (buffer_size(&json) > CONTROL_PAYLOAD_BYTES_MAX) {
		buffer_clear(&json, SIZE_MAX);
		buffer_printf(&json, "{\"error\":\"status too long\"}");
	}
	control_send(worker, CONTROL_STATUS_REPLY, buffer_slice(&json));
	buffer_deinit(&json);
}

static enum status
replace_copies(const struct settings *settings, const struct control_fds *fds,
    struct error *err)
{
	uint64_t replaced = settings_u64_or(settings, DERIVED_REPLACED_FDS, 0);

	for (size_t i = 0; replaced != 0; i++, replaced &= replaced - 1)
		if (i == fds->count ||
		    dup2(fds->list[i], __builtin_ctzll(replaced)) < 0)
			return error_set(err, STATUS_IO,
			    "no descriptor is left for the copy of a file");
	return STATUS_OK;
}

static enum status
apply_settings(struct worker *worker, struct slice text,
    const struct control_fds *fds, struct error *err)
{
	struct settings *next;

	if (settings_parse(text, &next, err) != STATUS_OK)
		return err->code;
	set_memory_share(next);
	if (replace_copies(next, fds, err) != STATUS_OK ||
	    (worker->job->on_settings != NULL &&
		worker->job->on_settings(worker->context, next, err) !=
		    STATUS_OK)) {
		set_memory_share(worker->settings);
		settings_close(next);
		return err->code;
	}
	worker->replaced =
	    array_grow(worker->replaced, worker->replaced_count, sizeof(next));
	worker->replaced[worker->replaced_count++] = worker->settings;
	worker->settings = next;
	log_set_level(find_log_level(next));
	on_heartbeat(worker);
	return STATUS_OK;
}

/* A channel that existed at this process's start is inherited, not sent. */
static struct handover_end
take_predecessor(const struct worker *worker, struct control_fds *fds)
{
	int fd;

	if (!settings_has(worker->settings, DERIVED_HANDOVER_FD))
		return control_fds_take_end(fds);
	fd = (int)settings_u64(worker->settings, DERIVED_HANDOVER_FD);
	return (struct handover_end){true, fd, fd + 1};
}

static void
on_settings(
    struct worker *worker, struct slice text, const struct control_fds *fds)
{
	struct error err;
	bool is_applied = apply_settings(worker, text, fds, &err) == STATUS_OK;

	control_send(worker, CONTROL_SETTINGS_APPLIED,
	    is_applied ? SLICE_EMPTY : slice_of_string(err.text));
}

static void
on_control(void *context, unsigned ready)
{
	struct worker *worker = context;
	struct control_message message;
	struct control_fds fds;
	struct error err;
	enum status status = control_message_receive_fds(
	    CONTROL_FD, &worker->packet, &message, &fds, &err);

	if (status == STATUS_BUSY)
		return;
	if (status != STATUS_OK) {
		error_wrap(&err, "supervisor");
		worker_fail(worker, &err);
		return;
	}
	switch (message.type) {
	case CONTROL_STOP:
		worker->successor = control_fds_take_end(&fds);
		stop_start(worker);
		break;
	case CONTROL_ADOPT:
		if (worker->job->on_adopt != NULL)
			worker->job->on_adopt(
			    worker->context, take_predecessor(worker, &fds));
		break;
	case CONTROL_SETTINGS:
		on_settings(worker, message.payload, &fds);
		break;
	case CONTROL_STOP_SOON:
		worker->announced_ms = loop_now_ms(worker->loop);
		if (worker->job->on_stop_soon != NULL)
			worker->job->on_stop_soon(
			    worker->context, message.payload.size > 0);
		break;
	case CONTROL_COUNT:
		/* After the other events of this turn, such as a handover. */
		loop_timer_start(worker->heartbeat, 0);
		break;
	case CONTROL_STATUS:
		if (worker->job->on_status != NULL)
			status_reply(worker);
		break;
	case CONTROL_NODE_STATUS:
		if (worker->job->on_node != NULL)
			worker->job->on_node(worker->context, message.payload);
		break;
	default:
		log_event(LOG_WARN, "control_message_ignored", "type=%s",
		    control_type_name(message.type));
	}
	control_fds_close(&fds);
}
