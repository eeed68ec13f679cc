/* bridged_routes - the routes that run as commands, for frontend/http. */
#ifndef FRONTEND_HTTP_BRIDGE_BRIDGED_ROUTES_H
#define FRONTEND_HTTP_BRIDGE_BRIDGED_ROUTES_H

#include "frontend/http/http_bridged.h"

extern const struct http_bridged_routes bridged_routes;

#endif
