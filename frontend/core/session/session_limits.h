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

enum limits_verdict {
	LIMITS_ALLOW,
	LIMITS_DELAY, /* the session is woken, and must check again */
	LIMITS_REFUSE, /* `err` names the limit */
};

/*
 * With an `address`: checks the rates for the next request. Only a request that
 * follows WATCH is delayed.
 */
enum limits_verdict
session_limits_check(struct session *session, struct error *err) MUST_CHECK;

/*
 * With an `address`: counts a request that was taken off the stream, whatever
 * of it was taken before, and its reply. SELECT, MULTI and queued commands are
 * charged with the request that follows them, unless the limits refuse that.
 * So a transaction passes or fails like one request, whatever its size.
 */
void
session_limits_charge(struct session *session, const struct request *request);

/*
 * Charges replies that follow their requests later, such as results of writes.
 */
void session_limits_charge_output(struct session *session);

/* Leaves the traffic so far uncharged. */
void session_limits_skip_past(struct session *session);

#endif
