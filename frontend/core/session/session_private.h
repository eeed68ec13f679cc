/*
 * session_private - how a session goes from state to state. session.c pauses
 * and wakes it, and the other files build on that: session_accept.c creates and
 * closes it, session_requests.c runs its requests, queued_reads.c the reads
 * between its writes, session_turns.c makes it yield, session_stop.c closes it
 * in a shutdown, and session_handover.c passes it on. Together they exceed the
 * limit of a file.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_PRIVATE_H
#define FRONTEND_CORE_SESSION_SESSION_PRIVATE_H

#include "common/base/check.h"
#include "common/loop/loop.h"
#include "common/net/stream_read_ahead.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/trace.h"

/* To which state each may go. */
extern const bool session_moves[5][5];

static inline void
session_move(struct session *session, enum session_state to)
{
	CHECK(session_moves[session->state][to]);
	session->state = to;
}

/* Sets what the stream is waiting for, which selects its idle timeout. */
static inline void
session_set_silence(struct session *session)
{
	enum stream_phase phase = STREAM_AWAITS_REQUEST;

	if (session->writes.count > 0 || session->state != SESSION_OPEN)
		phase = STREAM_AWAITS_US;
	else if (session->has_part || stream_input(session->stream).size > 0)
		phase = STREAM_AWAITS_REST;
	stream_await(session->stream, phase);
}

/* When the current request arrived, which is before any wait. */
static inline uint64_t
session_arrival_ns(const struct session *session)
{
	return UNLIKELY(session->delayed_ns != 0)
	    ? session->delayed_ns
	    : loop_now_ns(session->front->loop);
}

/*
 * Pauses the session and leaves its input unread. Always returns false, because
 * no further request may run now.
 */
static inline bool
session_pause(struct session *session, enum session_state state)
{
	if (UNLIKELY(session->front->trace != NULL))
		trace_held(session);
	if (session->delayed_ns == 0) {
		session->delayed_ns = loop_now_ns(session->front->loop);
		session->delayed_end = stream_received_bytes(session->stream);
	}
	session_move(session, state);
	stream_pause(session->stream);
	return false;
}

/* Like session_pause(), but the current request stays first in the input. */
static inline bool
session_hold(struct session *session, enum session_state state)
{
	if (session->protocol->keep != NULL)
		session->protocol->keep(session);
	return session_pause(session, state);
}

/* Closes an idle session if its client has hung up or the worker drains. */
static inline void
session_finish_idle(struct session *session)
{
	if (!session_ends(session))
		return;
	if (session->rest == SESSION_LISTENING &&
	    session->protocol->on_finish != NULL &&
	    !stream_is_ending(session->stream))
		session->protocol->on_finish(session);
	if (stream_input_is_cut(session->stream) &&
	    !stream_is_ending(session->stream))
		session->protocol->refuse(session, STATUS_LIMITED,
		    "the pipeline exceeds the node's spool, so this request "
		    "and all later ones were not applied: read replies while "
		    "sending, or send shorter pipelines",
		    stream_output(session->stream));
	stream_finish(session->stream);
}

static inline void
session_end_yield(struct session *session)
{
	if (session->has_yielded)
		TAILQ_REMOVE(&session->front->yielded, session, busy_link);
	session->has_yielded = false;
}

/* Resumes the processing of buffered and new input. */
static inline void
session_resume(struct session *session)
{
	session_end_yield(session);
	stream_resume(session->stream);
	session_set_silence(session);
	/* No on_data comes if there is no input. */
	session_finish_idle(session);
}

/* Schedules the session's next run for the next loop iteration. */
static inline void
session_queue_busy(struct session *session)
{
	struct front *front = session->front;

	TAILQ_INSERT_TAIL(&front->busy, session, busy_link);
	if (!loop_timer_is_running(front->busy_timer))
		loop_timer_start(front->busy_timer, 0);
}

/* A connection that has sent nothing, as in a pool, counts as Redis's. */
static inline enum metric_protocol
session_metric(const struct session *session)
{
	return session->protocol != NULL ? session->protocol->metric
					 : METRIC_PROTOCOL_RESP;
}

/* `protocol` is NULL if the client's first byte selects it. */
struct session *session_create(struct front *front, struct stream *stream,
    const struct session_protocol *protocol, bool is_operator);

/*
 * Selects the protocol from the first byte of input. Returns false if the
 * client speaks a protocol that its port does not serve.
 */
bool session_select_protocol(struct session *session);

/* Gives each pending write an unknown outcome. */
void session_abandon_writes(struct session *session);

void session_free(struct session *session);

#endif
