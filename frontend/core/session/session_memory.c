#include "frontend/core/session/session_memory.h"

#include <stddef.h>

#include "common/base/attributes.h"
#include "common/base/limits.h"
#include "common/metrics/metrics.h"
#include "common/net/stream.h"
#include "common/net/stream_read_ahead.h"
#include "common/net/stream_source.h"
#include "common/net/stream_spool.h"
#include "frontend/core/session/session.h"

/* In steps, so that few of the requests and replies have to ask. */
static size_t
in_steps(size_t bytes)
{
	return (bytes + LARGE_REQUEST_BYTES - 1) / LARGE_REQUEST_BYTES *
	    LARGE_REQUEST_BYTES;
}

uint64_t
session_stall_ms(const struct session *session)
{
	return stream_stall_ms(session->front->limits.request_ms);
}

/* Requests */

static struct session *
of_request(struct memory_claim *claim)
{
	return (struct session *)((char *)claim -
	    offsetof(struct session, request_claim));
}

/* There is memory for the large request that waits. */
static void
on_request_grant(struct memory_claim *claim)
{
	session_wake(of_request(claim));
}

/* Others wait while the rest of its large request does not come. */
static void
on_late_request(struct memory_claim *claim)
{
	struct session *session = of_request(claim);

	if (session_is_idle(session) && !session->protocol->keeps_pace)
		stream_close(session->stream);
}

static bool
is_request_stalled(struct memory_claim *claim)
{
	struct session *session = of_request(claim);

	return session_is_idle(session) &&
	    stream_input_is_stalled(session->stream, session_stall_ms(session));
}

static void
evict_request(struct memory_claim *claim)
{
	stream_close(of_request(claim)->stream);
}

static bool
is_request_slow(struct memory_claim *claim)
{
	struct session *session = of_request(claim);

	return session_is_idle(session) && stream_is_slow(session->stream);
}

/* Returns the memory that a session needs while its request is spooled. */
static size_t
unspooled_bytes(const struct session *session)
{
	size_t bytes = session->kept_bytes + session->parser_bytes;

	return bytes > LARGE_REQUEST_BYTES ? in_steps(bytes) : 0;
}

/* The client continues its upload, also if it was waiting for memory. */
static void
spool_request(struct memory_claim *claim)
{
	struct session *session = of_request(claim);
	const struct session_protocol *protocol = session->protocol;
	size_t remaining = unspooled_bytes(session);
	size_t expected = claim->wanted - session->kept_bytes;

	if (session->stream == NULL || session->writes.count > 0 ||
	    (!claim->waits && !session_is_idle(session)) ||
	    session->state == SESSION_BUSY || claim->wanted <= remaining)
		return;
	if (protocol->spool_request != NULL
		? !protocol->spool_request(session, expected)
		: !stream_spool_input(session->stream, expected))
		return;
	memory_quota_shrink(&session->front->requests, claim, remaining);
	session_wake(session);
}

static bool
claim_request(struct session *session, size_t bytes)
{
	return session->request_claim.bytes >= bytes ||
	    memory_quota_ask(
		&session->front->requests, &session->request_claim, bytes);
}

bool
session_claim(struct session *session, size_t bytes)
{
	return claim_request(session,
	    stream_input_is_spooled(session->stream) ? unspooled_bytes(session)
						     : bytes);
}

static void
on_copy_grant(struct memory_claim *claim)
{
	session_wake((struct session *)((char *)claim -
	    offsetof(struct session, copy_claim)));
}

bool
session_claim_copy(struct session *session)
{
	return !stream_input_is_spooled(session->stream) ||
	    session->copy_claim.bytes > 0 ||
	    memory_quota_ask(&session->front->copies, &session->copy_claim,
		stream_input(session->stream).size);
}

bool
session_keep(struct session *session, size_t bytes)
{
	if (UNLIKELY(bytes > LARGE_REQUEST_BYTES) &&
	    !claim_request(session, in_steps(bytes)))
		return false;
	session->kept_bytes = bytes;
	return true;
}

void
session_unclaim(struct session *session)
{
	if (UNLIKELY(session->copy_claim.is_listed))
		memory_quota_release(
		    &session->front->copies, &session->copy_claim);
	if (UNLIKELY(session->request_claim.is_listed) &&
	    session->kept_bytes <= LARGE_REQUEST_BYTES)
		memory_quota_release(
		    &session->front->requests, &session->request_claim);
}

/* Replies */

static struct session *
of_replies(struct memory_claim *claim)
{
	return (struct session *)((char *)claim -
	    offsetof(struct session, replies.claim));
}

/* There is memory for the reply of the request that waits. */
static void
on_reply_grant(struct memory_claim *claim)
{
	struct session *session = of_replies(claim);

	/* Kept until the request has been run. */
	session->replies.is_granted = true;
	session_wake(session);
}

/* Others wait while it does not take what it has asked for. */
static void
on_late_reply(struct memory_claim *claim)
{
	stream_close(of_replies(claim)->stream);
}

static bool
is_reply_stalled(struct memory_claim *claim)
{
	struct session *session = of_replies(claim);

	return stream_output_is_stalled(
	    session->stream, session_stall_ms(session));
}

static bool
is_reply_slow(struct memory_claim *claim)
{
	return stream_is_slow(of_replies(claim)->stream);
}

static void
spool_replies(struct memory_claim *claim)
{
	struct session *session = of_replies(claim);
	struct stream *stream = session->stream;

	if (!stream_is_slow(stream) || !stream_spool_output(stream))
		return;
	/* Replies that follow a streamed one can only move after it. */
	if (stream_output_waiting(stream) > SOURCE_DRAINED_BYTES)
		stream_spool_sources(stream);
	else if (session_replies_drained(session))
		session_wake(session);
}

void
session_memory_init(struct session *session)
{
	session->request_claim.on_grant = on_request_grant;
	session->request_claim.on_late = on_late_request;
	session->request_claim.is_stalled = is_request_stalled;
	session->request_claim.evict = evict_request;
	session->request_claim.is_slow = is_request_slow;
	session->request_claim.spool = spool_request;
	session->copy_claim.on_grant = on_copy_grant;
	session->replies.claim.is_slow = is_reply_slow;
	session->replies.claim.spool = spool_replies;
	session->replies.claim.on_grant = on_reply_grant;
	session->replies.claim.on_late = on_late_reply;
	session->replies.claim.is_stalled = is_reply_stalled;
	session->replies.claim.evict = on_late_reply;
}

/* Returns true if there is memory for `bytes` of waiting output. */
static bool
claim_replies(struct session *session, size_t bytes)
{
	struct memory_claim *claim = &session->replies.claim;

	if (bytes > claim->bytes &&
	    !memory_quota_ask(
		&session->front->replies, claim, in_steps(bytes))) {
		metrics_add(METRIC_REPLIES_HELD, 0, 0, 1);
		return false;
	}
	/* It has taken enough of the others to get this one. */
	claim->since_ms = 0;
	return true;
}

bool
session_reply_fits(struct session *session, size_t before)
{
	struct session_replies *replies = &session->replies;
	size_t waiting = stream_output_waiting(session->stream);

	replies->is_granted = false;
	if (LIKELY(waiting <= LARGE_REPLY_BYTES && !replies->claim.is_listed))
		return true;
	stream_tell_drained(session->stream);
	if (waiting <= LARGE_REPLY_BYTES || claim_replies(session, waiting))
		return true;
	replies->refused_bytes = waiting - before;
	stream_drop_output(session->stream, before);
	return false;
}

/*
 * Results cannot be taken back where the client does not take them: so not too
 * many large ones may be due.
 */
bool
session_expects(struct session *session, size_t old_bytes)
{
	struct session_replies *replies = &session->replies;
	size_t bytes = replies->old_bytes + old_bytes;
	size_t wanted = stream_output_waiting(session->stream) + bytes;

	if (replies->old_bytes > 0 && bytes > SESSION_OLD_BYTES_MAX)
		return false;
	/* Granted memory is released after the reply, even a small one. */
	replies->is_expected |= replies->is_granted;
	replies->is_granted = false;
	if (wanted > LARGE_REPLY_BYTES) {
		if (!claim_replies(session, wanted)) {
			replies->refused_bytes = bytes;
			return false;
		}
		replies->is_expected = true;
	}
	replies->old_bytes = bytes;
	return true;
}

bool
session_reserve_reply(struct session *session, size_t bytes)
{
	session->replies.old_bytes = 0;
	return !session->replies.claim.waits && session_expects(session, bytes);
}

void
session_reply_count(struct session *session)
{
	struct session_replies *replies = &session->replies;
	size_t waiting = stream_output_waiting(session->stream);

	if (LIKELY(waiting <= LARGE_REPLY_BYTES && !replies->is_expected))
		return;
	replies->is_expected = false;
	memory_quota_take(
	    &session->front->replies, &replies->claim, in_steps(waiting));
	stream_tell_drained(session->stream);
}

bool
session_replies_drained(struct session *session)
{
	struct session_replies *replies = &session->replies;
	bool waited = replies->claim.waits;
	size_t needed =
	    stream_output_waiting(session->stream) + replies->refused_bytes;

	if (replies->is_granted || replies->is_expected)
		return false;
	/* The refused reply keeps its position, but needs less memory now. */
	if (waited && needed > LARGE_REPLY_BYTES) {
		memory_quota_renew(&session->front->replies, &replies->claim,
		    in_steps(needed));
		return false;
	}
	session_replies_release(session);
	return waited;
}

void
session_replies_release(struct session *session)
{
	session->replies.is_granted = false;
	session->replies.is_expected = false;
	memory_quota_release(&session->front->replies, &session->replies.claim);
}
