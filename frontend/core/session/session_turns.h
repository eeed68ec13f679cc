/*
 * session_turns - makes a session with a long pipeline yield to the others:
 * after a time slice, and at its share of the pending writes.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_TURNS_H
#define FRONTEND_CORE_SESSION_SESSION_TURNS_H

#include "frontend/core/session/session.h"

/* A clock reading for each request would slow GET by several percent. */
#define SLICE_CHECK_REQUESTS 8U

/* One run over a session's input. Zeroed: it has just begun. */
struct time_slice {
	uint64_t begun_ns;
	uint64_t begun_cpu_ns;
};

/*
 * Call between requests. Returns true if the slice is over. The session then
 * continues in the next turn of the loop.
 */
bool session_yields(struct session *session, struct time_slice *slice);

/*
 * Call when the stream takes no more requests. If large replies are the cause,
 * the stream would otherwise continue several times in this turn. After a reply
 * of megabytes, the session also waits briefly for its client to read that.
 */
void session_yield_after_output(struct session *session);

/*
 * Returns true if the session has its share of the pending writes. Its current
 * request then runs again after the next batch.
 */
bool session_yields_writes(struct session *session);

/* Resumes the sessions that have yielded. The context is the front. */
void session_resume_yielded(void *context);

/* The write client's on_room: does that, and calls session_on_room(). */
void session_on_batch_room(void *context);

#endif
