/*
 * status_route - GET /-/status, which returns the reply of KV.STATUS.
 */
#ifndef FRONTEND_HTTP_BRIDGE_STATUS_ROUTE_H
#define FRONTEND_HTTP_BRIDGE_STATUS_ROUTE_H

#include "frontend/http/bridge/bridged_call.h"

extern const struct bridged_route status_route;

#endif
