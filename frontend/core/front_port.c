#include "frontend/core/front_port.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/ipc/damage_reporter.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/net/connection_share.h"
#include "common/net/stream.h"
#include "common/net/stream_handover.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "common/engine/quota/access_log.h"
#include "common/tls/tls.h"
#include "common/tls/tls_port.h"
#include "common/worker/connection_counts.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "frontend/core/bridge_port.h"
#include "frontend/core/bus.h"
#include "frontend/core/eviction/evictor.h"
#include "common/engine/reader/use_history.h"
#include "frontend/core/password/configured_password.h"
#include "frontend/core/password/token_monitor.h"
#include "frontend/core/session/write_fence.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/expiry/expiries.h"
#include "frontend/core/front_handover.h"
#include "frontend/core/front_memory.h"
#include "frontend/core/front_pause.h"
#include "frontend/core/front_settings.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/collector/collector.h"
#include "common/engine/reader/pin_timer.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/session/refusals.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/session/session_turns.h"
#include "frontend/core/session/queued_reads.h"
#include "frontend/core/session/trace.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/store/snapshots.h"
#include "common/engine/reader/write_status.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/core/worker/worker_page.h"
#include "frontend/write_client/write_client.h"

#define TICK_MS 1000

/* After idle clients are closed, a partial request gets this long to arrive. */
#define DRAIN_REST_MS 1000

/* Connections on the operator's socket that are always accepted. */
#define OPERATORS 8

/* How often a front that stops checks its sessions. */
#define END_CHECK_MS 5
/* The same while the stop is only announced, and all clients are served. */
#define ANNOUNCED_CHECK_MS 20
/* The same while all clients wait for the first batch of a handover. */
#define FROZEN_CHECK_MS 1

/*
 * A spare worker accepts connections once the others have this many each. From
 * then on, waking one more process costs each request almost nothing.
 */
#define CONNECTIONS_BEFORE_SPARE 32u

static void on_tick(void *context);
static void on_drain(void *context);
static void on_end_check(void *context);

static void
reader_open(struct front *front)
{
	struct view_reader_options options = {
	    .runtime_directory =
		settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    .data_directory = settings_string(front->settings, CONFIG_DATA_DIR),
	    .clock = &clock_system,
	    .cache_bytes = settings_u64(front->settings, CONFIG_CACHE_SIZE),
	    .goes_by_store_clock =
		settings_has(front->settings, DERIVED_REPLICATED),
	    .resolves_held = true,
	};

	front->reader = view_reader_create(&options);
	front->cold = cold_reads_create(front->loop, front->reader);
	front_start_pin_timer(front);
	front->snapshots = snapshots_create(front->reader);
	front->queued_reads = queued_reads_create(front);
	front->write_status = write_status_create(
	    options.runtime_directory, options.goes_by_store_clock);
}

static void
on_result(void *context, void *token, const struct write_result *result)
{
	struct write_waiter *waiter = token;

	waiter->on_result(waiter, result);
}

static bool
is_disk_short(void *context)
{
	struct front *front = context;

	return write_status_is_short(
	    front->write_status, loop_now_ms(front->loop));
}

static enum status
write_client_open(struct front *front, struct error *err)
{
	struct write_client_options options = {
	    .path = settings_string(front->settings, DERIVED_SINK),
	    .bytes_max = front->limits.park_bytes_max,
	    .wait_ms = front->limits.park_ms,
	    .on_result = on_result,
	    .on_room = session_on_batch_room,
	    .is_short = is_disk_short,
	    .screen = &write_fence_screen,
	    .context = front,
	};

	return write_client_create(
	    front->loop, &options, &front->write_client, err);
}

/* Only in a cluster is there such a setting. */
static enum status
reads_open(struct front *front, struct error *err)
{
	const struct settings *settings = front->settings;
	struct reads_options options = {
	    .sink = settings_string(settings, DERIVED_SINK),
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .reader = front->reader,
	    .clock = &clock_system,
	    .wait_ms = front->limits.park_ms,
	};

	if (!settings_has(settings, DERIVED_REPLICATED))
		return STATUS_OK;
	options.standard = front_read_consistency(front);
	return reads_create(front->loop, &options, &front->reads, err);
}

static void
on_quota_room(struct front *front)
{
	front->needs_room = true;
	session_on_room(front);
	if (front->role->on_quota_room != NULL)
		front->role->on_quota_room(front->context);
}

static void
quotas_open(struct front *front)
{
	const char *directory =
	    settings_string(front->settings, CONFIG_RUNTIME_DIR);

	usage_reader_init(&front->usage, directory);
	front->access_log = access_log_open(directory);
	front->write_quota =
	    write_quota_create(front, directory, on_quota_room);
	write_pacing_open(front, directory);
	lookups_init(&front->tally.lookups, &front->usage, front->access_log,
	    use_history_open(front->access_log, directory,
		settings_has(front->settings, DERIVED_JANITOR)));
}

/* Opens the components that reads and writes depend on. */
static enum status
store_open(struct front *front, struct error *err)
{
	reader_open(front);
	front_shard_open(front);
	quotas_open(front);
	front->identities = identities_create(front);
	if (write_client_open(front, err) != STATUS_OK ||
	    reads_open(front, err) != STATUS_OK)
		return err->code;
	if (!settings_has(front->settings, DERIVED_JANITOR))
		return STATUS_OK;
	front->collector = collector_start(front);
	front->expiries = expiries_start(front);
	front->evictor = evictor_start(front);
	front->token_monitor = token_monitor_create(front);
	return configured_password_start(
	    front, &front->configured_password, err);
}

static unsigned
leave_ms(void *context)
{
	struct front *front = context;

	return connection_share_leave_ms(
	    front->share, net_client_count(front->net));
}

/* One less than the limit, so that a full worker leaves the next to a spare. */
static unsigned
spare_count(const struct front *front)
{
	unsigned below = front->limits.connections_max - 1;

	if (!settings_has(front->settings, DERIVED_SPARE))
		return 0;
	return (unsigned)u64_min(below, CONNECTIONS_BEFORE_SPARE);
}

/* Without it this worker takes what it can get. */
static void
share_open(struct front *front)
{
	const struct settings *settings = front->settings;
	const char *name = settings_string(settings, DERIVED_NAME);
	const char *number = strrchr(name, '-') + 1;
	char path[PATH_BYTES_MAX];
	struct error err;

	snprintf(path, sizeof(path), "%s/%.*s.connections",
	    settings_string(settings, CONFIG_RUNTIME_DIR),
	    (int)(number - 1 - name), name);
	if (connection_share_open(path, (unsigned)strtoul(number, NULL, 10),
		(unsigned)settings_u64(settings, DERIVED_WORKERS),
		spare_count(front), &front->share, &err) != STATUS_OK)
		log_event(LOG_WARN, "connections_not_shared", "reason=\"%s\"",
		    err.text);
}

/* A host name may have two addresses, and a socket at each. */
static void
listeners_open(struct front *front, struct listener_options *options)
{
	static const struct {
		enum config_key key;
		void *(*on_accept)(struct stream *stream, void *context);
	} sockets[FRONT_LISTENERS - 1] = {
	    {DERIVED_LISTEN_FD, session_accept},
	    {DERIVED_LISTEN_FD_2, session_accept},
	    {DERIVED_SOCKET_FD, session_accept},
	    {DERIVED_CLUSTER_FD, session_accept_cluster},
	    {DERIVED_CLUSTER_FD_2, session_accept_cluster},
	    {DERIVED_SENTINEL_FD, session_accept_sentinel},
	    {DERIVED_SENTINEL_FD_2, session_accept_sentinel},
	};

	if (settings_has(front->settings, DERIVED_WORKERS))
		share_open(front);
	options->leave_ms = front->share != NULL ? leave_ms : NULL;
	for (size_t i = 0; i < FRONT_LISTENERS - 1; i++) {
		options->on_accept = sockets[i].on_accept;
		if (settings_has(front->settings, sockets[i].key))
			front->listeners[i] = listener_open(front->net,
			    (int)settings_u64(front->settings, sockets[i].key),
			    options);
	}
}

/*
 * The operator comes by a socket of the worker's own, which only the node's
 * user can open, also where others have to log in.
 */
static void
operator_listen(struct front *front, const struct listener_options *options)
{
	struct listener_options own = *options;
	struct error err;

	own.on_accept = session_accept_operator;
	own.connections_kept = OPERATORS;
	own.leave_ms = NULL;
	if (front_listen(front, ".sock", &front->operator_fd, &err) !=
	    STATUS_OK) {
		log_event(LOG_WARN, "operator_socket_failed", "reason=\"%s\"",
		    err.text);
		return;
	}
	front->listeners[FRONT_LISTENERS - 1] =
	    listener_open(front->net, front->operator_fd, &own);
}

static void
listeners_close(struct front *front)
{
	for (size_t i = 0; i < FRONT_LISTENERS; i++) {
		listener_close(front->listeners[i]);
		front->listeners[i] = NULL;
	}
	connection_share_close(front->share);
	front->share = NULL;
}

static enum status
port_open(struct front *front, struct error *err)
{
	const struct front_role *role = front->role;
	struct net_options net = {
	    .connections_max = front->limits.connections_max,
	    .idle_ms = front->limits.idle_ms,
	    .stall_ms = front->limits.request_ms,
	    .spool = front->spool,
	    .before_send = tally_flush_results,
	    .before_send_context = &front->tally,
	};
	struct listener_options listener = {
	    .context = front,
	    .handlers = &session_handlers,
	    .refusal = role->refusal,
	    .make_room = session_make_room,
	    .is_deferred = true,
	};

	if (front_open_tls(front, front->settings, &net, err) != STATUS_OK)
		return err->code;
	front->context = role->open(front, &net);
	front->net = net_create(front->loop, &net);
	listeners_open(front, &listener);
	if (role->has_no_store)
		return STATUS_OK;
	operator_listen(front, &listener);
	front->bridge_port = bridge_port_open(front, &listener);
	front->bus = bus_create(front);
	return STATUS_OK;
}

/* Begins to accept clients, and the requests of the other workers. */
static void
start_accepting(struct front *front)
{
	front_pause_refresh(front);
	for (size_t i = 0; i < FRONT_LISTENERS; i++)
		listener_start(front->listeners[i]);
	if (front->role->has_no_store)
		return;
	bridge_port_start(front->bridge_port);
	bus_start(front->bus);
	messages_start(front->messages);
}

static enum status
front_open(struct worker *worker, const struct front_role *role,
    struct front **out, struct error *err)
{
	struct front *front = mem_new(sizeof(*front));

	*out = front;
	front->worker = worker;
	front->role = role;
	front->loop = worker_loop(worker);
	front->settings = worker_settings(worker);
	front->refusals = mem_new(sizeof(*front->refusals));
	front->started_ms = loop_now_ms(front->loop);
	front->operator_fd = -1;
	front->is_adopting = worker_awaits_handover(worker);
	front->refresh_log.interval_ms = 10000;
	front->abort_log.interval_ms = 10000;
	front_read_limits(front);
	tally_init(&front->tally, front->loop);
	front_memory_open(front);
	TAILQ_INIT(&front->sessions);
	TAILQ_INIT(&front->busy);
	TAILQ_INIT(&front->yielded);
	front->busy_timer =
	    loop_timer_create(front->loop, session_on_busy, front);
	front->output_timer =
	    loop_timer_create(front->loop, session_resume_yielded, front);
	front->tick = loop_timer_create(front->loop, on_tick, front);
	front->drain_timer = loop_timer_create(front->loop, on_drain, front);
	front->end_timer = loop_timer_create(front->loop, on_end_check, front);
	front->pause_timer =
	    loop_timer_create(front->loop, front_pause_refresh, front);
	if ((!role->has_no_store && store_open(front, err) != STATUS_OK) ||
	    port_open(front, err) != STATUS_OK)
		return err->code;
	/* A view that is open already makes the first request quick. */
	on_tick(front);
	if (front->needs_names &&
	    !settings_has(front->settings, CONFIG_FIRST_USER) &&
	    !identities_has_users(front->identities))
		log_event(LOG_WARN, "no_users",
		    "text=\"auth.access is 'users', but no user exists, so "
		    "only this host's root and the node's own user have "
		    "access; create one with 'kvctl user add'\"");
	if (!front->is_adopting)
		start_accepting(front);
	worker_ready(worker);
	return STATUS_OK;
}

/* The worker's job */

struct job {
	const struct front_role *const *roles; /* up to a NULL */
	struct front *front;
};

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	struct job *job = context;
	const char *name =
	    settings_string(worker_settings(worker), DERIVED_ROLE);

	for (size_t i = 0; job->roles[i] != NULL; i++)
		if (strcmp(name, job->roles[i]->name) == 0)
			return front_open(
			    worker, job->roles[i], &job->front, err);
	return error_set(
	    err, STATUS_INVALID, "no frontend has the role \"%s\"", name);
}

static enum status
on_settings(void *context, const struct settings *settings, struct error *err)
{
	return front_reconfigure(((struct job *)context)->front, settings, err);
}

static void
on_adopt(void *context, struct handover_end end)
{
	struct front *front = ((struct job *)context)->front;

	front->adoption = adoption_create(front, end, start_accepting);
}

static void
on_stop_soon(void *context, bool has_successor)
{
	struct front *front = ((struct job *)context)->front;

	/* A worker that is draining after a restart already has a successor. */
	if (has_successor && !front->role->has_no_store &&
	    front->stage == FRONT_SERVES)
		front->passing = FRONT_EXPECTS_SUCCESSOR;
	session_stop_begin(front, true);
	front->stop.is_upgrade = has_successor;
	on_end_check(front);
}

/*
 * Starts draining: finishes pending requests, then reports the worker stopped.
 */
static void
on_stop(void *context, struct worker *worker)
{
	struct front *front = ((struct job *)context)->front;

	session_stop_begin(front, false);
	front->stage = FRONT_STOPS;
	listeners_close(front);
	front_pass_begin(front);
	loop_timer_start(front->drain_timer, front->role->late_ms);
	on_end_check(front);
}

/*
 * Closes idle sessions. The second call also closes those that still have an
 * incomplete request.
 */
static void
on_drain(void *context)
{
	struct front *front = context;

	sync_point("drain");
	if (front->stage == FRONT_STOPS && !sync_point_skips("final_drain"))
		loop_timer_start(front->drain_timer, DRAIN_REST_MS);
	front->stage =
	    front->stage == FRONT_STOPS ? FRONT_ENDS_IDLE : FRONT_ENDS_ALL;
	on_end_check(front);
}

static uint64_t
end_check_interval_ms(const struct front *front)
{
	if (front->stage == FRONT_SERVES)
		return ANNOUNCED_CHECK_MS;
	return front->passing == FRONT_PREPARES_FIRST_BATCH ? FROZEN_CHECK_MS
							    : END_CHECK_MS;
}

static void
on_end_check(void *context)
{
	struct front *front = context;
	bool is_passed = front_pass_step(front);
	struct spared_sessions spared = session_stop_sweep(front);

	worker_delay_stop(front->worker, spared.delay_stop);
	if (front->stage != FRONT_SERVES &&
	    !bridge_port_is_needed(front->bridge_port)) {
		bridge_port_close(front->bridge_port);
		front->bridge_port = NULL;
	}
	/* A spared client may still have to log in. */
	if (front->stage == FRONT_ENDS_ALL && !spared.exist)
		identities_refuse(front->identities);
	if (front->stage != FRONT_SERVES && net_stream_count(front->net) == 0 &&
	    front->bridge_port == NULL && is_passed &&
	    adoption_is_over(front->adoption) &&
	    (front->role->has_no_store ||
		write_client_is_idle(front->write_client))) {
		/* Either timer may be due in this same turn. */
		loop_timer_stop(front->end_timer);
		loop_timer_stop(front->drain_timer);
		front_pass_finish(front);
		worker_stopped(front->worker);
		return;
	}
	loop_timer_start(front->end_timer, end_check_interval_ms(front));
}

static void
on_count(void *context, struct connection_counts *out)
{
	const struct front *front = ((struct job *)context)->front;

	/* The exporter's clients are scrapers, which connect again. */
	if (front->role->has_no_store)
		return;
	out->open = net_client_count(front->net);
	out->encrypted = net_encrypted_count(front->net);
	out->refused = front->pass.refused;
	out->passed = front->pass.passed;
	out->closed = front->pass.closed;
}

static void
on_close(void *context)
{
	struct front *front = ((struct job *)context)->front;

	if (front == NULL)
		return;
	adoption_close(front->adoption);
	listeners_close(front);
	bridge_port_close(front->bridge_port);
	if (front->operator_fd >= 0)
		close(front->operator_fd);
	net_close(front->net);
	tls_close(front->tls);
	/* Results that are due do not come: writers may go. */
	write_client_close(front->write_client);
	session_close_all(front);
	bus_close(front->bus);
	if (front->context != NULL)
		front->role->close(front->context);
	configured_password_close(front->configured_password);
	token_monitor_close(front->token_monitor);
	expiries_close(front->expiries);
	watch_close(front->watch);
	collector_close(front->collector);
	evictor_close(front->evictor);
	write_quota_close(front->write_quota);
	write_pacing_close(front);
	use_history_close(front->tally.lookups.history);
	access_log_close(front->access_log);
	usage_reader_deinit(&front->usage);
	reads_close(front->reads);
	identities_close(front->identities);
	tally_deinit(&front->tally);
	loop_timer_close(front->busy_timer);
	loop_timer_close(front->output_timer);
	loop_timer_close(front->tick);
	loop_timer_close(front->drain_timer);
	loop_timer_close(front->end_timer);
	loop_timer_close(front->pause_timer);
	front_memory_close(front);
	write_status_close(front->write_status);
	front_shard_close(front);
	queued_reads_close(front->queued_reads);
	snapshots_close(front->snapshots);
	cold_reads_close(front->cold);
	damage_reporter_close(front->damage);
	pin_timer_close(front->pin_timer);
	view_reader_close(front->reader);
	buffer_deinit(&front->aside);
	client_limits_deinit(&front->client_limits);
	mem_free(front->refusals);
	mem_free(front);
}

/* Adds what a total has grown by to its counter. */
static void
tell_total(enum metric metric, uint64_t *told, uint64_t total)
{
	metrics_add(metric, 0, 0, total - *told);
	*told = total;
}

/* An idle reader would keep the space of files that are gone. */
static void
refresh_reader(struct front *front)
{
	uint64_t suppressed;
	struct error err;
	bool has_view =
	    view_reader_idle_refresh(front->reader, &err) == STATUS_OK;

	request_monitor_sample(front, has_view);
	if (has_view)
		front_shard_update(front);
	else if (log_limiter_pass(&front->refresh_log, loop_now_ms(front->loop),
		     &suppressed))
		log_event(LOG_WARN, "store_not_readable",
		    "reason=\"%s\" suppressed=%" PRIu64, err.text, suppressed);
	tell_total(METRIC_VIEW_REFRESHES, &front->told_view,
	    view_reader_adopted_count(front->reader));
}

static void
report_damage(struct front *front)
{
	if (front->damage == NULL)
		front->damage = damage_reporter_create(front->loop,
		    settings_string(front->settings, DERIVED_SINK));
	if (!damage_reporter_is_busy(front->damage))
		damage_reporter_send(
		    front->damage, view_reader_take_damaged(front->reader));
}

static void
on_tick(void *context)
{
	struct front *front = context;

	if (!front->role->has_no_store) {
		report_damage(front);
		refresh_reader(front);
		usage_reader_refresh(&front->usage);
		lookups_flush_counts(&front->tally.lookups);
		snapshots_update(front->snapshots);
		snapshots_release_pinned(front->snapshots);
		/* Notice the first user before a client can delete it. */
		(void)identities_await_first(front->identities);
		token_monitor_tick(front->token_monitor);
	}
	tell_total(METRIC_RECEIVED_BYTES, &front->told_received,
	    net_received_bytes(front->net));
	tell_total(
	    METRIC_SENT_BYTES, &front->told_sent, net_sent_bytes(front->net));
	tell_total(METRIC_CONNECTIONS_REFUSED, &front->told_refused,
	    net_refused_count(front->net));
	front->certificate_end_s = tls_port_refresh(front->tls);
	session_close_revoked(front);
	front_memory_tick(front);
	front_pause_refresh(front);
	if (front->worker_page != NULL)
		worker_page_note_number(
		    front->worker_page, net_last_number(front->net));
	trace_tick(front);
	if (front->needs_names)
		session_end_strangers(front);
	if (client_limits_apply(&front->client_limits))
		client_limits_sweep(
		    &front->client_limits, loop_now_ns(front->loop));
	/*
	 * Sessions that wait for room must notice a store that refuses writes.
	 */
	session_on_room(front);
	if (front->role->on_tick != NULL)
		front->role->on_tick(front);
	loop_timer_start(front->tick, TICK_MS);
}

int
front_main(const struct front_role *const *roles)
{
	static const struct worker_job worker_job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_stop_soon = on_stop_soon,
	    .on_adopt = on_adopt,
	    .on_settings = on_settings,
	    .on_count = on_count,
	    .on_close = on_close,
	    .prefaults = true,
	};
	struct job job = {.roles = roles};

	return worker_main(&worker_job, &job);
}
