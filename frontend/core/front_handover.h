/*
 * front_handover - passes a stopping frontend's state to its successor, and
 * adopts that of its predecessor (common/handover/README.md).
 *
 * The first batch has the worker's own state, its connections for published
 * messages, and all sessions that are settled by then. The successor accepts no
 * client before that batch. Other sessions follow as they settle.
 *
 * Failure    If the successor dies, the remaining sessions are closed as in a
 *            shutdown. If the predecessor hangs, the successor starts without
 *            its first batch.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_FRONT_HANDOVER_H
#define FRONTEND_CORE_FRONT_HANDOVER_H

#include <stdbool.h>

#include "common/handover/handover_channel.h"

struct adoption;
struct front;
struct state_coder;

enum front_record {
	RECORD_WORKER = 1, /* precedes the sessions of the first batch */
	RECORD_SESSION = 2,
	RECORD_MESSAGING = 3, /* follows them */
	RECORD_PUBLISHED = 4, /* by the sessions that remained */
	RECORD_CLOSED = 5, /* the number of sessions that were not passed */
	RECORD_PUSH_CREDIT = 6, /* of the session before it, if it has any */
};

/* Encodes or decodes RECORD_WORKER. */
void front_code_worker(struct front *front, struct state_coder *coder);

/* Decodes only its pause, for a worker that has begun to serve. */
void front_adopt_late_worker(struct front *front, struct state_coder *coder);

/* Call at STOP. Freezes the sessions, if there is a successor. */
void front_pass_begin(struct front *front);

/*
 * Passes the sessions that have settled. Must be repeated until the worker
 * exits. Returns true if nothing is waiting to be sent.
 */
bool front_pass_step(struct front *front);

/* Logs the outcome. Call when the last session has ended. */
void front_pass_finish(struct front *front);

/*
 * Receives from the predecessor until it exits; takes ownership of `end`. Calls
 * on_begin() once, when the worker may accept clients.
 */
struct adoption *adoption_create(struct front *front, struct handover_end end,
    void (*on_begin)(struct front *front));

/* Returns true if no more sessions can arrive. Accepts NULL, as does close. */
bool adoption_is_over(const struct adoption *adoption);
void adoption_close(struct adoption *adoption);

#endif
