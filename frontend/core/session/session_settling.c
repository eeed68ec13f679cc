#include "frontend/core/session/session_settling.h"

#include "common/net/stream_handover.h"

struct session_progress
session_find_progress(const struct session *session)
{
	return session->protocol != NULL ? session->protocol->progress(session)
					 : (struct session_progress){0};
}

bool
session_is_passable(const struct session *session)
{
	enum front_passing passing = session->front->passing;

	if (passing == FRONT_KEEPS_SESSIONS || session->front->pass.is_full ||
	    session->stream == NULL || session->state == SESSION_LAST ||
	    session->is_bridge || !stream_is_passable(session->stream))
		return false;
	/* An import reconnects. The successor may not know of its role. */
	if (session->waiter.passes_fences)
		return false;
	return passing != FRONT_PASSES_REST ||
	    !session_find_progress(session).needs_messages;
}

struct spool_buffer *
session_spooled_request(const struct session *session)
{
	const struct session_protocol *protocol = session->protocol;

	return protocol != NULL && protocol->spooled_request != NULL
	    ? protocol->spooled_request(session)
	    : stream_spooled_input(session->stream);
}

static bool
is_in_request(const struct session *session)
{
	return session->state == SESSION_BUSY ||
	    session_find_progress(session).is_in_request;
}

bool
session_is_frozen(const struct session *session)
{
	/*
	 * The successor now owns the connection, but the session is not closed
	 * until later in this loop iteration.
	 */
	if (session->is_passed)
		return true;
	return session->front->passing >= FRONT_PREPARES_FIRST_BATCH &&
	    session_is_passable(session) && !is_in_request(session);
}

bool
session_is_settled(const struct session *session)
{
	struct session_progress progress = session_find_progress(session);

	return !is_in_request(session) && !progress.is_in_event &&
	    !stream_has_deferred_output(session->stream) &&
	    session->writes.count == (progress.is_parked ? 1 : 0);
}

bool
session_is_slow(const struct session *session)
{
	struct stream *stream = session->stream;

	return stream != NULL &&
	    (is_in_request(session) || session_find_progress(session).is_slow ||
		stream_has_deferred_output(stream) ||
		(!session_is_passable(session) &&
		    stream_output_is_stalled(stream, 0)));
}

bool
session_needs_first_batch(const struct session *session)
{
	struct session_progress progress = session_find_progress(session);

	return progress.needs_messages || progress.is_blocked;
}

bool
session_delays_first_batch(const struct session *session)
{
	return session_needs_first_batch(session) &&
	    !session_is_settled(session);
}

void
session_replay(struct session *session, struct slice request)
{
	stream_unread(session->stream, request);
	session->replay_end = session->counted_bytes + request.size;
}

bool
session_is_replaying(const struct session *session)
{
	return UNLIKELY(session->replay_end != 0) &&
	    stream_received_bytes(session->stream) -
		stream_input(session->stream).size <
	    session->replay_end;
}
