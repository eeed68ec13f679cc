/*
 * http_route - redirects requests for the keys of other shards, and refuses
 * those that may concern several (frontend/core/session/routing.h).
 *
 * Private to frontend/http.
 */
#ifndef FRONTEND_HTTP_HTTP_ROUTE_H
#define FRONTEND_HTTP_HTTP_ROUTE_H

#include <stdbool.h>

#include "frontend/core/worker/request.h"

struct http_call;

/* Call after parsing, so that a redirect does not wait for a majority. */
void http_route_prepare(const struct http_call *call, struct request *request);

/*
 * Returns ANSWER_DONE if this shard serves the call. Otherwise the call waits,
 * or has its response. Call after the permission check.
 */
enum answer http_route_check(struct http_call *call, struct request *request);

/*
 * Returns true, and sets the call's target, if the call's incomplete request is
 * a PUT of a foreign key. Its client can be redirected before it sends a body.
 */
bool http_route_is_foreign_put(struct http_call *call);

#endif
