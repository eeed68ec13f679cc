/*
 * search_routes - FT._LIST and FT.SEARCH over HTTP, as GET /-/indexes and
 * GET /-/query, with the permissions of those commands.
 */
#ifndef FRONTEND_REDIS_SEARCH_HTTP_SEARCH_ROUTES_H
#define FRONTEND_REDIS_SEARCH_HTTP_SEARCH_ROUTES_H

#include "frontend/http/http_index_routes.h"

extern const struct http_index_routes search_routes;

#endif
