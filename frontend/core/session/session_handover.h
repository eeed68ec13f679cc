/*
 * session_handover - passes a session to the worker's successor.
 *
 * Once the handover has begun, a passable session is frozen: it finishes its
 * current request, and starts no other. It is passed when its pending writes
 * have their results. So no request runs in both workers, except a blocked
 * command, which has had no effect yet.
 *
 * Failure    A session whose state is invalid, or not allowed by the new
 *            settings, is closed after its output is sent.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_HANDOVER_H
#define FRONTEND_CORE_SESSION_SESSION_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

struct front;
struct session;
struct state_coder;

/* What a protocol reports of a session. Zeroed, it can be passed at once. */
struct session_progress {
	/* Its request has state that cannot be passed, and must finish here. */
	bool is_in_request;
	bool is_in_event; /* it has had a part of a group of changes */
	bool is_blocked; /* its last pending write is a blocked command */
	bool is_parked; /* that command waits, and has no write in flight */
	uint64_t blocked_order; /* 1 and up; the lowest has waited longest */
	/* It depends on messages, so it must be passed together with them. */
	bool needs_messages;
};

/* Returns true if the worker has a successor that can take this session. */
bool session_is_passable(const struct session *session);

/* Returns true if the session must not start another request. */
bool session_is_frozen(const struct session *session);

/* Returns true if a passable session can be encoded now. */
bool session_is_settled(const struct session *session);

/*
 * Returns true if the first batch should wait for this passable session. In a
 * later one it would lose messages, or its place among the blocked clients.
 */
bool session_delays_first_batch(const struct session *session);

/* The session must be settled. */
void session_encode(struct session *session, struct state_coder *coder);

/* Call once its batch is sent. The client notices nothing. */
void session_close_passed(struct session *session);

/*
 * Creates the session of a record. Returns NULL if it is refused. The caller
 * gives the blocked clients their turns in ascending *blocked_order, which is 0
 * for other clients.
 */
struct session *session_decode(
    struct front *front, struct state_coder *coder, uint64_t *blocked_order);

/* For a protocol that decodes: the request is the first to run, again. */
void session_replay(struct session *session, struct slice request);

/* Returns true if the predecessor has already admitted the next request. */
bool session_is_replaying(const struct session *session);

#endif
