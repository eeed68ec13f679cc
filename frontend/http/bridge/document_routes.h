/*
 * document_routes - GET, PUT and DELETE of /KEY?path=, and PATCH /KEY, as
 * JSON.GET, JSON.SET, JSON.DEL and JSON.MERGE.
 */
#ifndef FRONTEND_HTTP_BRIDGE_DOCUMENT_ROUTES_H
#define FRONTEND_HTTP_BRIDGE_DOCUMENT_ROUTES_H

#include "frontend/http/bridge/bridged_call.h"

extern const struct bridged_route document_route;

#endif
