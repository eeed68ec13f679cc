/*
 * index_routes - PUT, GET and DELETE of /-/indexes/NAME, as FT.CREATE, FT.INFO
 * and FT.DROPINDEX; and POST /-/query, as FT.SEARCH.
 */
#ifndef FRONTEND_HTTP_BRIDGE_INDEX_ROUTES_H
#define FRONTEND_HTTP_BRIDGE_INDEX_ROUTES_H

#include "frontend/http/bridge/bridged_call.h"

extern const struct bridged_route index_route;
extern const struct bridged_route query_route;

#endif
