/*
 * http_trace - GET /-/trace: streams the requests that the node answers, like
 * the Redis command CLIENT TRACE.
 *
 * The lines are those of frontend/core/session/trace.h, without the leading
 * '+'. The response ends when the client disconnects, when its permission is
 * revoked, or when the node stops. Lines may be missing after a handover.
 *
 * Limits  While SESSION_EVENTS_BYTES_MAX are unsent, lines queue at the workers
 *         that report them, and are then dropped.
 */
#ifndef FRONTEND_HTTP_HTTP_TRACE_H
#define FRONTEND_HTTP_HTTP_TRACE_H

#include "frontend/core/worker/request.h"

struct http_call;
struct http_trace;
struct state_coder;

/* Returns NULL, and sets the call's problem, if the request is refused. */
struct http_trace *http_trace_create(struct http_call *call);

/* Waits until all workers trace their requests, then begins the response. */
enum answer http_trace_run(
    struct http_call *call, struct session *session, struct request *request);

/* The client has read all lines. NULL is allowed. */
void http_trace_on_room(struct http_trace *trace);

/* Encodes or decodes the call's trace. */
void http_trace_code(struct http_call *call, struct state_coder *coder);

/* NULL is allowed. */
void http_trace_close(struct http_trace *trace);

#endif
