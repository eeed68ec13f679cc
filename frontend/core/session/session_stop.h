/*
 * session_stop - which sessions a stopping worker closes, and when.
 *
 * A session that the successor can take is spared until it is passed
 * (session_settling.h). All others are closed.
 *
 * A client can reconnect between two requests and lose nothing. The exceptions
 * are *spared*, and served as usual:
 *
 *   in a transaction  Client libraries reconnect silently, and would then run
 *                     the rest of it without its WATCH or MULTI.
 *   in a TLS handshake or record  The client has begun to send.
 *   new               It has sent nothing but its login, and libraries report a
 *                     close as a failure to connect.
 *
 * Sparing ends shortly before the worker's `stop_ms` has passed since it first
 * learned of the stop, so that the worker still exits in order.
 *
 * When the whole node stops, no successor accepts connections. The supervisor
 * then announces the stop, and lets all workers serve as long as one of them
 * reports a session that has been spared for long
 * (supervisor/workers/stop_notice.h). In an upgrade, so does a session that is
 * slow to settle.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_STOP_H
#define FRONTEND_CORE_SESSION_SESSION_STOP_H

#include <stdbool.h>

#include "common/net/stream.h"

struct front;
struct session;

struct spared_sessions {
	bool exist;
	bool delay_stop; /* one is not likely to finish at once */
};

/* Starts the time for sparing. Later calls keep that start. */
void session_stop_begin(struct front *front, bool is_announced);

/* Returns true if the worker stops, but must not close this session yet. */
bool session_stop_spares(const struct session *session);

/* Returns true if a request that takes many steps must fail now. */
bool session_stop_interrupts(const struct session *session);

/* Returns true if the worker stops without a successor, as with its node. */
bool session_stop_is_final(const struct session *session);

/* Call after a session has taken input, once the stop has begun. */
void session_stop_on_input(struct session *session);

/* Counts a session that has ended after STOP, if the stop has closed it. */
void session_stop_on_closed(struct session *session, enum stream_end why);

/*
 * Closes the sessions that the front's stage allows, and those whose time for
 * sparing is over. Must be repeated until the worker exits.
 */
struct spared_sessions session_stop_sweep(struct front *front);

#endif
