/*
 * session_handover - encodes a settled session (session_settling.h) for the
 * worker's successor, and decodes it there.
 *
 * Failure    A session whose state is invalid, or not allowed by the new
 *            settings, is closed after its output is sent.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_HANDOVER_H
#define FRONTEND_CORE_SESSION_SESSION_HANDOVER_H

#include <stdint.h>

struct front;
struct session;
struct state_coder;

/* The session must be settled. */
void session_encode(struct session *session, struct state_coder *coder);

/* Returns the protocol's push_credit(), or NULL if it has none. */
uint64_t *session_push_credit(struct session *session);

/* Call once its batch is sent. The client notices nothing. */
void session_close_passed(struct session *session);

/*
 * Creates the session of a record. Returns NULL if it is refused. The caller
 * gives the blocked clients their turns in ascending *blocked_order, which is 0
 * for other clients.
 */
struct session *session_decode(
    struct front *front, struct state_coder *coder, uint64_t *blocked_order);

#endif
