/* bridged_routes - the routes that run as commands, for frontend/http. */
#ifndef FRONTEND_REDIS_HTTP_BRIDGED_ROUTES_H
#define FRONTEND_REDIS_HTTP_BRIDGED_ROUTES_H

#include "frontend/http/http_bridged.h"

extern const struct http_bridged_routes bridged_routes;

#endif
