/*
 * command_routes - /-/command, with /pipeline, /multi-exec and commands in the
 * path, in the format of Upstash's REST API.
 */
#ifndef FRONTEND_HTTP_BRIDGE_COMMAND_ROUTES_H
#define FRONTEND_HTTP_BRIDGE_COMMAND_ROUTES_H

#include "frontend/http/bridge/bridged_call.h"

extern const struct bridged_route command_route;
extern const struct bridged_route pipeline_route;
extern const struct bridged_route transaction_route;

#endif
