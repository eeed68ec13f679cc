/*
 * session_requests - what becomes of a session's requests, from the first byte
 * of its connection to the end.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_REQUESTS_H
#define FRONTEND_CORE_SESSION_SESSION_REQUESTS_H

#include "frontend/core/session/session.h"

/*
 * The session owns the order of its replies (pending_writes.h). A protocol that
 * answers SUBMITTED keeps the number of the request's reply, and has to present
 * it with the result. Filling any other reply, or one out of turn, is a bug
 * that fails a CHECK instead of sending a reply to the wrong request.
 */

/* Returns the number that the current request gets if it is submitted. */
static inline uint32_t
session_next_reply(const struct session *session)
{
	return session->writes.oldest_reply + session->writes.count;
}

/* Returns true if all earlier requests have their replies. */
static inline bool
session_reply_is_due(const struct session *session, uint32_t reply_number)
{
	return reply_number == session->writes.oldest_reply;
}

/* Sends a reply that is due. The session may be freed. */
void session_fill_reply(struct session *session, uint32_t reply_number,
    const struct write_result *result);

/*
 * The write client's callback: fills the oldest reply, that of a batched write.
 */
void session_on_batch_result(
    struct write_waiter *waiter, const struct write_result *result);

/* The same for the marker of a queued read. */
void session_on_marker_result(
    struct write_waiter *waiter, const struct write_result *result);

/* Creates the session of an accepted connection. */
void *session_accept(struct stream *stream, void *context);
/* Like session_accept(), for the cluster port. */
void *session_accept_cluster(struct stream *stream, void *context);
void *session_accept_sentinel(struct stream *stream, void *context);
/*
 * Like session_accept(), for the socket that only the node's account can open.
 */
void *session_accept_operator(struct stream *stream, void *context);
/* Likewise, for bridge_port.h. The session begins without any rights. */
void *session_accept_bridge(struct stream *stream, void *context);
extern const struct stream_handlers session_handlers;

/*
 * The listener's make_room(): if login is required, closes the oldest
 * connection that has had time to log in, and has not.
 */
bool session_make_room(void *context);

/* Runs each BUSY session once, and resumes those that have yielded. */
void session_on_busy(void *context);

/*
 * Closes the sessions that must log in, and have not done so within
 * STRANGER_MS. Call once a second if login is required.
 */
void session_end_strangers(struct front *front);

/* Closes the connections whose certificate's CA has been removed. */
void session_close_revoked(struct front *front);

/* Frees all sessions at shutdown, including those with pending results. */
void session_close_all(struct front *front);

#endif
