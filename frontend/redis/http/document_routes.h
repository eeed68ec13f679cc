/*
 * document_routes - GET, PUT and DELETE of /KEY?path=, and PATCH /KEY, as
 * JSON.GET, JSON.SET, JSON.DEL and JSON.MERGE.
 */
#ifndef FRONTEND_REDIS_HTTP_DOCUMENT_ROUTES_H
#define FRONTEND_REDIS_HTTP_DOCUMENT_ROUTES_H

#include "frontend/redis/http/bridged_call.h"

extern const struct bridged_route document_route;

#endif
