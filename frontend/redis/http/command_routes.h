/*
 * command_routes - POST /-/command, with /pipeline and /multi-exec, in the
 * format of Upstash's REST API.
 */
#ifndef FRONTEND_REDIS_HTTP_COMMAND_ROUTES_H
#define FRONTEND_REDIS_HTTP_COMMAND_ROUTES_H

#include "frontend/redis/http/bridged_call.h"

extern const struct bridged_route command_route;
extern const struct bridged_route pipeline_route;
extern const struct bridged_route transaction_route;

#endif
