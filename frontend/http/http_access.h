/*
 * http_access - authenticates a request by its Authorization header, and
 * authorizes it (common/protocols/access/rights.h).
 *
 * Each request is authenticated separately, because proxies send the requests
 * of many users on one connection. Routes that expose no data are public.
 */
#ifndef FRONTEND_HTTP_HTTP_ACCESS_H
#define FRONTEND_HTTP_HTTP_ACCESS_H

#include "common/base/buffer.h"
#include "frontend/core/worker/request.h"

struct http_call;
struct http_problem;
struct http_request;
struct identity;
struct user;

/*
 * Returns true if an Authorization field is meant for this node: it has a
 * token, the name of a user, or an empty name or token. Where logging in is
 * optional, any other field is a proxy's own login, and is ignored.
 */
bool
http_access_names_user(const struct identity *identity, struct slice field);

/*
 * Logs the client in as the user that its request names, and returns that
 * user's rights in *user. Other arguments and results are those of
 * http_access_check().
 */
enum answer http_access_log_in(struct identity *identity,
    struct buffer *credentials, const struct http_request *http,
    const struct user **user, struct http_problem *problem);

/*
 * Judges a request that was found. `credentials` are the connection's: those by
 * which its user came in. DONE: it may, and the call has its type filter.
 * DENIED: the call's problem is set. WAITS: the session is woken; then judge it
 * again.
 */
enum answer
http_access_check(struct identity *identity, struct buffer *credentials,
    struct http_call *call, const struct request *request);

/* Sets the problem of a call whose type filter has refused a value. */
void http_access_refuse_type(struct identity *identity, struct http_call *call);

#endif
