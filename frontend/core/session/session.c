#include "frontend/core/session/session.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/net/stream_shared.h"
#include "frontend/core/session/session_private.h"

/* The queued events are counted again after this many new bytes. */
#define EVENTS_CHECK_BYTES (1u << 20)

/*
 * The large messages that one client has not read: one of the largest size may
 * arrive while it reads another.
 */
#define SHARED_EVENTS_BYTES_MAX (2 * (size_t)VALUE_BYTES_MAX)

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
