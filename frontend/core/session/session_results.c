/* Turns the results of a session's pending requests into replies, in order. */
#include <stddef.h>

#include "frontend/core/session/failed_write.h"
#include "frontend/core/session/queued_reads.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/write_client/write_client.h"

#define REPLIES_BYTES_KEPT 4096

/* The last result that was due has come. */
static void
on_settled(struct session *session)
{
	session_unclaim(session);
	session->replies.old_bytes = 0;
	if (UNLIKELY(session->writes.replies.capacity > REPLIES_BYTES_KEPT))
		buffer_deinit(&session->writes.replies);
	if (session->stream == NULL) {
		session_free(session);
	} else if (session->state == SESSION_WAITING) {
		session_wake(session);
	} else if (session->state == SESSION_LAST) {
		stream_finish(session->stream);
	} else {
		session_set_silence(session);
		session_finish_idle(session);
	}
}

static inline struct buffer *
reply_output(struct session *session)
{
	return LIKELY(session->stream != NULL) ? stream_output(session->stream)
					       : session_output(session);
}

/* Counts a reply, and adds the ready ones after it. May free the session. */
static inline __attribute__((always_inline)) void
finish_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	tally_result(
	    &session->front->tally, session->protocol->metric, write, result);
	if (UNLIKELY(write->reads > 0 || write->is_traced)) {
		for (unsigned i = 0; i < write->reads; i++)
			buffer_append_slice(
			    out, pending_writes_take_bytes(&session->writes));
		if (write->is_traced)
			trace_result(session, result);
	}
	if (LIKELY(session->stream != NULL))
		session_reply_count(session);
	if (session->writes.count == 0)
		on_settled(session);
}

static inline __attribute__((always_inline)) void
fill_oldest_reply(struct session *session, const struct write_result *result,
    bool is_submitted)
{
	struct pending_write write;
	struct buffer *out;

	if (UNLIKELY(result->worst > GROUP_CONDITION_FAILED) &&
	    failed_write_handle(session, result))
		return;
	write = pending_writes_pop(&session->writes);
	out = reply_output(session);
	CHECK(write.is_submitted == is_submitted);
	session->protocol->reply(session, &write, result, out);
	finish_reply(session, &write, result, out);
}

void
session_fill_reply(struct session *session, uint32_t reply_number,
    const struct write_result *result)
{
	CHECK(session_reply_is_due(session, reply_number));
	fill_oldest_reply(session, result, true);
}

void
session_on_batch_result(
    struct write_waiter *waiter, const struct write_result *result)
{
	fill_oldest_reply((struct session *)waiter, result, false);
}

void
session_on_marker_result(
    struct write_waiter *waiter, const struct write_result *result)
{
	/* A read does not fail with its marker, and counts its own errors. */
	static const struct write_result done = {.outcome = WRITE_EVALUATED};
	struct session *session = (struct session *)((char *)waiter -
	    offsetof(struct session, marker_waiter));
	struct pending_write marker = pending_writes_pop(&session->writes);
	struct buffer *out = reply_output(session);

	CHECK(marker.is_marker);
	queued_reads_reply(session, &marker, result, out);
	finish_reply(session, &marker, &done, out);
}

void
session_abandon_writes(struct session *session)
{
	static const struct write_result lost = {.outcome = WRITE_UNKNOWN,
	    .status = STATUS_UNKNOWN,
	    .reason = "the frontend has shut down"};

	while (session->writes.count > 0) {
		struct pending_write write =
		    pending_writes_pop(&session->writes);

		if (!write.is_marker)
			session->protocol->reply(
			    session, &write, &lost, session_output(session));
	}
}
