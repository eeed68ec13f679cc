/*
 * search_routes - FT._LIST and FT.SEARCH over HTTP, as GET /-/indexes and
 * GET /-/query, with the permissions of those commands.
 */
#ifndef FRONTEND_HTTP_BRIDGE_SEARCH_ROUTES_H
#define FRONTEND_HTTP_BRIDGE_SEARCH_ROUTES_H

#include "frontend/http/reads/http_index_routes.h"

extern const struct http_index_routes search_routes;

#endif
