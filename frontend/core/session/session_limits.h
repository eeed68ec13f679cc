/*
 * session_limits - charges a session to the per-client limits
 * (client_limits.h): those of its logged-in user, or else of its address.
 *
 * Private to session_requests.c. A session has no `address` if it is the
 * operator's, or if no limits are set.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_LIMITS_H
#define FRONTEND_CORE_SESSION_SESSION_LIMITS_H

#include <stdbool.h>

#include "common/base/status.h"

struct request;
struct session;

/* The connection begins, and ends. */
void session_limits_enter(struct session *session);
void session_limits_leave(struct session *session);

/* Counts the session from now on, after its client or the limits changed. */
void session_limits_renew(struct session *session);

/* Whether more connections come from there than may. */
bool session_is_surplus(const struct session *session, struct error *err);

/* With an `address`: whether the client may ask for more now. */
enum status
session_limits_check(struct session *session, struct error *err) MUST_CHECK;

/*
 * With an `address`: counts a request that was taken off the stream, whatever
 * of it was taken before, and its reply. If the limits have refused it, takes
 * back the charges for the SELECT, MULTI or queued commands just before it.
 */
void
session_limits_charge(struct session *session, const struct request *request);

#endif
