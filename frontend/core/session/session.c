/*
 * The life of a session. An accepted connection becomes a session with the
 * protocol of its listener. The session may then be paused, woken, or sent
 * events that it did not request, until it is closed. session_requests.c
 * handles its requests.
 */
#include "frontend/core/session/session.h"

#include <stddef.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/net/stream_shared.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/write_pacing.h"

/* The queued events are counted again after this many new bytes. */
#define EVENTS_CHECK_BYTES (1u << 20)

/*
 * The large messages that one client has not read: one of the largest size may
 * arrive while it reads another.
 */
#define SHARED_EVENTS_BYTES_MAX (2 * (size_t)VALUE_BYTES_MAX)

/* A connection has this long to log in before another may take its place. */
#define LOGIN_GRACE_MS 1000u

const bool session_moves[5][5] = {
    [SESSION_OPEN] = {[SESSION_LISTENING] = true,
	[SESSION_WAITING] = true,
	[SESSION_BUSY] = true,
	[SESSION_LAST] = true},
    [SESSION_LISTENING] = {[SESSION_OPEN] = true,
	[SESSION_WAITING] = true,
	[SESSION_BUSY] = true,
	[SESSION_LAST] = true},
    [SESSION_WAITING] = {[SESSION_OPEN] = true, [SESSION_LISTENING] = true},
    [SESSION_BUSY] = {[SESSION_OPEN] = true, [SESSION_LISTENING] = true},
};

bool
session_is_idle(const struct session *session)
{
	return session->stream != NULL && session->writes.count == 0 &&
	    session->state == session->rest;
}

static bool
can_wake(const struct session *session)
{
	return session->state == SESSION_WAITING && session->stream != NULL &&
	    session->writes.count == 0;
}

void
session_wake(struct session *session)
{
	if (!can_wake(session))
		return;
	session_move(session, session->rest);
	session_resume(session);
}

void
session_set_paused(struct session *session, bool is_paused)
{
	if (session->is_paused != is_paused)
		front_count_blocked(session->front, is_paused ? 1 : -1);
	session->is_paused = is_paused;
}

static int
compare_delays(const void *left, const void *right)
{
	uint64_t left_ns = (*(struct session *const *)left)->delayed_ns;
	uint64_t right_ns = (*(struct session *const *)right)->delayed_ns;

	return (left_ns > right_ns) - (left_ns < right_ns);
}

/*
 * The first sessions to run may use up the room again, so those that have
 * waited longest go first. Otherwise busy writers would starve the others.
 */
void
session_on_room(void *context)
{
	struct front *front = context;
	struct session **waiting;
	struct session *session;
	size_t count = 0;

	if (!front->needs_room)
		return;
	front->needs_room = false;
	TAILQ_FOREACH(session, &front->sessions, link)
		count += can_wake(session);
	if (count == 0)
		return;
	waiting = mem_new_array(count, sizeof(*waiting));
	count = 0;
	TAILQ_FOREACH(session, &front->sessions, link)
		if (can_wake(session))
			waiting[count++] = session;
	qsort(waiting, count, sizeof(*waiting), compare_delays);
	for (size_t i = 0; i < count; i++) {
		session_wake(waiting[i]);
		stream_take_turn_first(waiting[i]->stream);
	}
	mem_free(waiting);
}

void
session_listen(struct session *session, bool listens)
{
	enum session_state rest = listens ? SESSION_LISTENING : SESSION_OPEN;

	if (session->rest != rest && session->state == session->rest)
		session_move(session, rest);
	session->rest = rest;
	if (session->stream != NULL)
		session_set_silence(session);
}

void
session_listen_no_more(struct session *session)
{
	session_listen(session, false);
	stream_pause(session->stream);
	session_resume(session);
}

bool
session_push(struct session *session, struct slice event)
{
	struct stream *stream = session->stream;

	CHECK(session->rest == SESSION_LISTENING);
	if (stream == NULL || stream_is_ending(stream))
		return true;
	buffer_append_slice(stream_output(stream), event);
	session->front->event_bytes += event.size;
	/* With RESP3, a subscriber may be reading the reply to a large GET. */
	if (stream_output_waiting(stream) <=
		SESSION_EVENTS_BYTES_MAX + session->replies.claim.bytes &&
	    stream_shared_bytes(stream) <= SHARED_EVENTS_BYTES_MAX)
		return true;
	stream_tell_drained(stream);
	return false;
}

void
session_cut_off(struct session *session, const struct session *writing)
{
	stream_close(session->stream);
	/* The same event may go to many more clients in this loop iteration. */
	if (session != writing)
		stream_drop_output(session->stream, 0);
}

/* Returns the unsent bytes that the quota for replies does not bound. */
static size_t
unsent_events(const struct session *session, const struct session *writing)
{
	size_t bytes;

	if (session->stream == NULL || stream_is_ending(session->stream))
		return 0;
	bytes = stream_output_waiting(session->stream);
	if (session->rest == SESSION_LISTENING)
		return bytes;
	/* The response to a long poll. */
	return session != writing && bytes > LARGE_REPLY_BYTES &&
		!session->replies.claim.is_listed
	    ? bytes
	    : 0;
}

/* Returns the session with the most unsent events; NULL if all fit. */
static struct session *
find_slowest(struct front *front, const struct session *writing)
{
	struct session *slowest = NULL;
	struct session *session;
	size_t shared = net_shared_bytes(front->net);
	/* One message may exceed the budget, like one request or reply. */
	size_t total = shared - u64_min(shared, VALUE_BYTES_MAX);
	size_t most = 0;

	TAILQ_FOREACH(session, &front->sessions, link) {
		size_t bytes = unsent_events(session, writing);

		total += bytes;
		if (session->stream != NULL)
			bytes += stream_shared_backlog(session->stream);
		if (bytes > most) {
			slowest = session;
			most = bytes;
		}
	}
	return total >
		memory_budget(BUDGET_EVENTS, SESSION_ALL_EVENTS_BYTES_MAX)
	    ? slowest
	    : NULL;
}

void
session_limit_events(struct front *front, const struct session *writing)
{
	struct session *session;

	if (front->event_bytes < EVENTS_CHECK_BYTES)
		return;
	front->event_bytes = 0;
	if (find_slowest(front, writing) == NULL)
		return;
	/* A client is not slow before it was offered its events. */
	TAILQ_FOREACH(session, &front->sessions, link)
		if (session != writing && unsent_events(session, writing) > 0)
			stream_send_now(session->stream);
	while ((session = find_slowest(front, writing)) != NULL)
		session_cut_off(session, writing);
}

/* Creating and closing sessions */

/* The read that waits may be answered, or fails. */
static void
on_permit(struct read_permit *permit)
{
	session_wake((struct session *)((char *)permit -
	    offsetof(struct session, permit)));
}

/*
 * The data that the request needs has been read from disk. A write continues
 * after the writes whose results are pending.
 */
static void
on_read(struct cold_wait *wait)
{
	struct session *session =
	    (struct session *)((char *)wait - offsetof(struct session, cold));

	if (session->state == SESSION_BUSY) {
		session_queue_busy(session);
	} else if (session->state == SESSION_WAITING) {
		session_move(session, session->rest);
		session_resume(session);
	}
}

/* A password check has finished. */
static void
on_password(void *context)
{
	session_wake(context);
}

static void
set_protocol(struct session *session, const struct session_protocol *protocol)
{
	session->protocol = protocol;
	session->protocol_state = protocol->open(session);
}

struct session *
session_create(struct front *front, struct stream *stream,
    const struct session_protocol *protocol, bool is_operator)
{
	struct session *session = mem_new(sizeof(*session));

	session->waiter.on_result = session_on_batch_result;
	session->marker_waiter.on_result = session_on_marker_result;
	session->front = front;
	session->accepted_ms = loop_now_ms(front->loop);
	session->identity = (struct identity){.front = front,
	    .session = session,
	    .is_operator = is_operator,
	    .asker = {.on_known = on_password, .context = session}};
	session->stream = stream;
	session->permit.on_settled = on_permit;
	session->cold.on_read = on_read;
	TAILQ_INIT(&session->traced);
	session_memory_init(session);
	TAILQ_INSERT_TAIL(&front->sessions, session, link);
	if (protocol != NULL)
		set_protocol(session, protocol);
	metrics_move(METRIC_CONNECTIONS, session_metric(session), 0, 1);
	session_limits_enter(session);
	return session;
}

static struct session *
accept_stream(struct front *front, struct stream *stream,
    const struct session_protocol *protocol, bool is_operator)
{
	struct session *session =
	    session_create(front, stream, protocol, is_operator);
	struct error err;

	if (protocol != NULL)
		metrics_add(METRIC_CONNECTIONS_TOTAL, protocol->metric, 0, 1);
	/* A client that will be refused gets the timeout of one request. */
	if (front_refuses(front, stream) || session_is_surplus(session, &err))
		stream_await(stream, STREAM_AWAITS_REST);
	return session;
}

bool
session_select_protocol(struct session *session)
{
	const struct front_role *role = session->front->role;
	const struct session_protocol *spoken;

	if (role->protocol_of == NULL)
		return true;
	spoken = role->protocol_of(stream_input(session->stream).data[0]);
	if (session->protocol != NULL)
		return spoken->metric == session->protocol->metric;
	metrics_move(METRIC_CONNECTIONS, session_metric(session), 0, -1);
	set_protocol(session, spoken);
	metrics_add(METRIC_CONNECTIONS_TOTAL, spoken->metric, 0, 1);
	metrics_move(METRIC_CONNECTIONS, session_metric(session), 0, 1);
	return true;
}

void *
session_accept(struct stream *stream, void *context)
{
	struct front *front = context;

	return accept_stream(front, stream, front->role->protocol, false);
}

void *
session_accept_cluster(struct stream *stream, void *context)
{
	struct front *front = context;

	return accept_stream(
	    front, stream, front->role->cluster_protocol, false);
}

void *
session_accept_sentinel(struct stream *stream, void *context)
{
	struct front *front = context;

	return accept_stream(
	    front, stream, front->role->sentinel_protocol, false);
}

void *
session_accept_operator(struct stream *stream, void *context)
{
	struct front *front = context;

	return accept_stream(front, stream, front->role->protocol, true);
}

void *
session_accept_bridge(struct stream *stream, void *context)
{
	struct front *front = context;
	struct session *session =
	    session_create(front, stream, front->role->bridge_protocol, false);

	session->is_bridge = true;
	session_limits_leave(session);
	identity_revoke(&session->identity);
	return session;
}

bool
session_make_room(void *context)
{
	struct front *front = context;
	uint64_t now_ms = loop_now_ms(front->loop);
	struct session *session;
	struct error ignored;

	if (!front->needs_names)
		return false;
	TAILQ_FOREACH(session, &front->sessions, link) {
		if (now_ms - session->accepted_ms < LOGIN_GRACE_MS)
			break;
		if (session->identity.user != NULL || session->is_bridge ||
		    session->state != SESSION_OPEN ||
		    !session_is_idle(session) ||
		    stream_is_ending(session->stream) ||
		    identity_rights(&session->identity, &ignored) != NULL)
			continue;
		stream_close(session->stream);
		return true;
	}
	return false;
}

void
session_free(struct session *session)
{
	struct front *front = session->front;

	session_abandon_writes(session);
	TAILQ_REMOVE(&front->sessions, session, link);
	session->kept_bytes = 0;
	session_unclaim(session);
	if (session->protocol != NULL)
		session->protocol->close(session->protocol_state);
	loop_timer_close(session->allowance_timer);
	trace_forget(session);
	write_pacing_forget(session);
	pending_writes_deinit(&session->writes);
	identity_deinit(&session->identity);
	mem_free(session);
}

void
session_close_revoked(struct front *front)
{
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link)
		if (identity_has_revoked_certificate(&session->identity) &&
		    !stream_is_ending(session->stream))
			stream_close(session->stream);
}

void
session_close_all(struct front *front)
{
	struct session *session;

	while ((session = TAILQ_FIRST(&front->sessions)) != NULL)
		session_free(session);
}
