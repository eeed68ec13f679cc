#include "frontend/core/session.h"

#include "frontend/core/session_private.h"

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

bool
session_ends(const struct session *session)
{
	enum front_stage stage = session->front->stage;

	if (!session_is_idle(session))
		return false;
	return stage == FRONT_ENDS_ALL || session->has_ended ||
	    (stage == FRONT_ENDS_IDLE && !session->has_part &&
		stream_input(session->stream).size == 0);
}

void
session_drain(struct front *front)
{
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link) {
		session_finish_idle(session);
		if (session->is_parked && session->stream != NULL)
			stream_close(session->stream);
		/* Its event may never come, or its client never read it. */
		if (front->stage == FRONT_ENDS_ALL &&
		    session->rest == SESSION_LISTENING &&
		    session->stream != NULL && session->writes.count == 0)
			stream_close(session->stream);
	}
}

void
session_wake(struct session *session)
{
	if (session->state != SESSION_WAITING || session->stream == NULL ||
	    session->writes.count > 0)
		return;
	session_move(session, session->rest);
	session_go_on(session);
}

void
session_on_room(void *context)
{
	struct front *front = context;
	struct session *session;

	if (!front->needs_room)
		return;
	front->needs_room = false;
	TAILQ_FOREACH(session, &front->sessions, link)
		session_wake(session);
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
	session_go_on(session);
}

bool
session_tell(struct session *session, struct slice event)
{
	struct stream *stream = session->stream;

	CHECK(session->rest == SESSION_LISTENING);
	if (stream == NULL || stream_is_ending(stream))
		return true;
	buffer_append_slice(stream_output(stream), event);
	if (stream_output_waiting(stream) <= SESSION_EVENTS_BYTES_MAX)
		return true;
	stream_tell_drained(stream);
	return false;
}
