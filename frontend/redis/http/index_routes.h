/*
 * index_routes - PUT, GET and DELETE of /-/indexes/NAME, as FT.CREATE, FT.INFO
 * and FT.DROPINDEX; and POST /-/query, as FT.SEARCH.
 */
#ifndef FRONTEND_REDIS_HTTP_INDEX_ROUTES_H
#define FRONTEND_REDIS_HTTP_INDEX_ROUTES_H

#include "frontend/redis/http/bridged_call.h"

extern const struct bridged_route index_route;
extern const struct bridged_route query_route;

#endif
