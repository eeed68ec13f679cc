/*
 * status_route - GET /-/status, which returns the reply of KV.STATUS.
 */
#ifndef FRONTEND_REDIS_HTTP_STATUS_ROUTE_H
#define FRONTEND_REDIS_HTTP_STATUS_ROUTE_H

#include "frontend/redis/http/bridged_call.h"

extern const struct bridged_route status_route;

#endif
