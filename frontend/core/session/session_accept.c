/* session_accept - creates the session of an accepted connection. */
#include "frontend/core/session/session_requests.h"

#include <stddef.h>

#include "common/base/mem.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/write_pacing.h"

/* A connection has this long to log in before another may take its place. */
#define LOGIN_GRACE_MS 1000u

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
