#include "frontend/core/session/session_stop.h"

#include "common/base/arithmetic.h"
#include "common/log/log.h"
#include "common/net/stream_handover.h"
#include "common/net/stream_spool.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_settling.h"

/* The part of `stop_ms` that is left for closing and exiting. */
#define EXIT_MS 500u

/*
 * A session that delays an announced stop is closed this much earlier. The
 * transactions that other clients have open at that moment need the time.
 */
#define OTHERS_MS 2000u

/* A shorter transaction or handshake can finish while the worker drains. */
#define DELAY_AFTER_MS 500u

void
session_stop_begin(struct front *front, bool is_announced)
{
	uint64_t stop_ms = settings_u64(front->settings, DERIVED_STOP_MS);
	uint64_t total_ms = stop_ms - u64_min(EXIT_MS, stop_ms / 4);

	if (front->stop.has_begun)
		return;
	front->stop = (struct front_stop){
	    .has_begun = true,
	    .begun_ms = loop_now_ms(front->loop),
	    .total_ms = total_ms,
	    .session_ms = is_announced
		? total_ms - u64_min(OTHERS_MS, stop_ms / 4)
		: total_ms,
	};
}

static bool
is_in_transaction(const struct session *session)
{
	return session->protocol != NULL &&
	    session->protocol->is_in_transaction != NULL &&
	    session->protocol->is_in_transaction(session);
}

/* A new connection that stays silent is idle, as in a client's pool. */
static bool
is_new(const struct session *session)
{
	return (session->protocol == NULL ||
		   session->protocol->is_new(session)) &&
	    !stream_input_is_stalled(
		session->stream, session_stall_ms(session));
}

static bool
needs_sparing(const struct session *session)
{
	/* It stays until it is passed, and does not delay an announced stop. */
	if (session_is_passable(session))
		return session->front->stage != FRONT_SERVES;
	return session->stream != NULL && !stream_is_ending(session->stream) &&
	    !session->has_ended &&
	    (is_in_transaction(session) ||
		stream_awaits_encrypted(session->stream) || is_new(session));
}

static bool
has_time(const struct session *session)
{
	const struct front_stop *stop = &session->front->stop;
	uint64_t now_ms = loop_now_ms(session->front->loop);

	return now_ms < stop->begun_ms + stop->total_ms &&
	    (session->spared_since_ms == 0 ||
		now_ms < session->spared_since_ms + stop->session_ms);
}

bool
session_stop_spares(const struct session *session)
{
	return session->front->stop.has_begun && has_time(session) &&
	    needs_sparing(session);
}

bool
session_stop_interrupts(const struct session *session)
{
	return session->front->stage == FRONT_ENDS_ALL &&
	    !(session_is_passable(session) && has_time(session));
}

bool
session_stop_is_final(const struct session *session)
{
	return session->front->stop.has_begun &&
	    session->front->passing == FRONT_KEEPS_SESSIONS;
}

bool
session_ends(const struct session *session)
{
	enum front_stage stage = session->front->stage;

	if (!session_is_idle(session))
		return false;
	if (LIKELY(stage < FRONT_ENDS_IDLE) || session->has_ended)
		return session->has_ended;
	return (stage == FRONT_ENDS_ALL ||
		   (!session->has_part &&
		       stream_input(session->stream).size == 0)) &&
	    !session_stop_spares(session);
}

void
session_stop_on_input(struct session *session)
{
	/* The next transaction may begin before the next sweep. */
	if (!needs_sparing(session))
		session->spared_since_ms = 0;
	session_finish_idle(session);
}

void
session_stop_on_closed(struct session *session, enum stream_end why)
{
	/* A client that has sent its last request has asked for the close. */
	session->front->pass.closed += why == STREAM_END_OURS &&
	    !session->is_passed && !session->has_ended && !session->is_bridge &&
	    (session->state != SESSION_LAST ||
		stream_is_encrypted(session->stream));
}

/*
 * Returns true if the client's next request may be unread or on its way. After
 * a close, the client could not tell whether that request has run.
 */
static bool
expects_request(const struct session *session)
{
	struct stream *stream = session->stream;

	return session_is_idle(session) && session->rest != SESSION_LISTENING &&
	    !stream_is_ending(stream) &&
	    (stream_is_delivering(stream) ||
		!stream_input_is_stalled(
		    stream, session->front->role->late_ms));
}

/* Returns true if output is waiting, and the socket has not refused it. */
static bool
is_about_to_send(struct stream *stream)
{
	return stream_output_waiting(stream) > 0 &&
	    !stream_output_is_stalled(stream, 0);
}

/* Closes an idle or blocked session, unless it was just active. */
static void
drain_session(struct session *session)
{
	bool ends_all = session->front->stage == FRONT_ENDS_ALL;

	if (ends_all || !expects_request(session))
		session_finish_idle(session);
	/* An idle client does not close its side, and all others would wait. */
	if (session->front->stop.is_upgrade && session->stream != NULL &&
	    stream_is_ending(session->stream) &&
	    !stream_is_delivering(session->stream))
		stream_close(session->stream);
	if (session->is_parked && session->stream != NULL &&
	    !stream_is_delivering(session->stream))
		stream_close(session->stream);
	/* Its event may never come, or its client never read it. */
	if (ends_all && session->rest == SESSION_LISTENING &&
	    session->stream != NULL && session->writes.count == 0 &&
	    !is_about_to_send(session->stream))
		stream_close(session->stream);
}

/*
 * Closes a session whose time is over. There is no time left to wait until the
 * client closes its side. Returns true if that has ended a transaction.
 */
static bool
close_overdue(struct session *session)
{
	if ((!session_is_idle(session) && !session->is_parked) ||
	    stream_is_delivering(session->stream))
		return false;
	stream_close(session->stream);
	return is_in_transaction(session);
}

/*
 * Returns true if an announced upgrade should wait for the session. Other
 * clients are served meanwhile, but would not be after STOP.
 */
static bool
delays_upgrade(struct session *session, uint64_t now_ms)
{
	const struct front_stop *stop = &session->front->stop;

	if (!session_is_slow(session)) {
		session->slow_since_ms = 0;
		return false;
	}
	if (session->slow_since_ms == 0)
		session->slow_since_ms = now_ms;
	if (now_ms >= session->slow_since_ms + stop->session_ms) {
		session->front->pass.closed++;
		stream_close(session->stream);
	}
	return now_ms < stop->begun_ms + stop->session_ms;
}

/* The exit would cut off a slow client too, but without counting it. */
static void
close_if_late(struct session *session, uint64_t now_ms)
{
	const struct front_stop *stop = &session->front->stop;

	if (now_ms >= stop->begun_ms + stop->total_ms &&
	    session->front->stage >= FRONT_ENDS_IDLE &&
	    session->stream != NULL && stream_is_delivering(session->stream))
		stream_close(session->stream);
}

/* A request that CLIENT PAUSE holds must not run because its worker stops. */
static void
refuse_if_paused(struct session *session)
{
	if (!session->is_paused || !session_stop_interrupts(session) ||
	    session->stream == NULL || stream_is_ending(session->stream) ||
	    session->writes.count > 0)
		return;
	session->protocol->refuse(session, STATUS_LIMITED,
	    "refused: this worker is stopping during a CLIENT PAUSE",
	    stream_output(session->stream));
	stream_finish(session->stream);
}

struct spared_sessions
session_stop_sweep(struct front *front)
{
	uint64_t now_ms = loop_now_ms(front->loop);
	/* Sessions that were open at the start may already be old. */
	uint64_t delay_after_ms =
	    u64_min(DELAY_AFTER_MS, now_ms - front->stop.begun_ms);
	struct spared_sessions spared = {0};
	struct session *session;
	unsigned closed_count = 0;

	TAILQ_FOREACH(session, &front->sessions, link) {
		/* A streamed reply can be passed once all of it is spooled. */
		if (session_is_passable(session) &&
		    stream_has_deferred_output(session->stream))
			stream_spool_sources(session->stream);
		if (front->passing == FRONT_EXPECTS_SUCCESSOR)
			spared.delay_stop |= delays_upgrade(session, now_ms);
		close_if_late(session, now_ms);
		refuse_if_paused(session);
		if (!needs_sparing(session)) {
			session->spared_since_ms = 0;
		} else if (!has_time(session)) {
			/* The exporter serves new clients until the end. */
			if (session->spared_since_ms != 0 ||
			    front->stage >= FRONT_ENDS_IDLE)
				closed_count += close_overdue(session);
			continue;
		} else {
			if (session->spared_since_ms == 0)
				session->spared_since_ms = now_ms;
			spared.exist = true;
			spared.delay_stop |=
			    now_ms - session->spared_since_ms >= delay_after_ms;
			continue;
		}
		if (front->stage >= FRONT_ENDS_IDLE)
			drain_session(session);
	}
	if (closed_count > 0)
		log_event(LOG_WARN, "transactions_closed",
		    "count=%u text=\"these clients were still in WATCH or "
		    "MULTI when the worker had to stop; a larger "
		    "supervisor.stop_timeout gives them more time\"",
		    closed_count);
	return spared;
}
