/*
 * command_path - decodes a command that is written in a URL, as in Upstash's
 * REST API: /set/key?EX=100 with the body "value" is SET key value EX 100.
 *
 * The words are the segments of the path, the body unless it is empty, and the
 * names and nonempty values of the query. The parameters `db` and `consistency`
 * are the node's own, and are left out. An option without a value, such as NX,
 * is refused where it would take the place of an empty body.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_COMMAND_PATH_H
#define FRONTEND_HTTP_BRIDGE_COMMAND_PATH_H

#include "frontend/http/bridge/command_body.h"

struct http_target;

/* Passes the command to visit(). Returns false, and sets the problem. */
bool command_path_decode(const struct http_target *target, struct slice body,
    command_body_fn *visit, void *context, struct http_problem *problem);

#endif
