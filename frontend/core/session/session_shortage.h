/*
 * session_shortage - what a session does with a write that a full database or a
 * short disk refuses by its commands alone.
 *
 * Private to session_requests.c.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_SHORTAGE_H
#define FRONTEND_CORE_SESSION_SESSION_SHORTAGE_H

#include "frontend/core/session/session.h"

/* Returns true if the groups were taken back, and the request runs again. */
bool session_reroute(struct session *session, struct request *request);

/*
 * Call while the disk is short. Returns false if the request is not to be
 * submitted: `err` then has its refusal, or STATUS_OK if it was rerouted.
 */
bool session_suits_disk(
    struct session *session, struct request *request, struct error *err);

#endif
