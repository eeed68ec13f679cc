/*
 * http_index_routes - the handlers of /-/indexes and /-/query. The program sets
 * them, so that this folder knows nothing of search.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_INDEX_ROUTES_H
#define FRONTEND_HTTP_READS_HTTP_INDEX_ROUTES_H

#include "frontend/core/worker/request.h"
#include "frontend/http/message/http_page.h"

struct front;
struct http_call;
struct indexer_link;
struct indexer_query;

struct http_index_routes {
	struct indexer_link *(*open)(struct front *front);
	void (*close)(struct indexer_link *link);
	/* Also checks permissions. *pending is set while the request waits. */
	enum answer (*run)(struct http_call *call, struct request *request,
	    const struct http_page_query *query,
	    struct indexer_query **pending);
	void (*cancel)(struct indexer_query *pending); /* accepts NULL */
};

extern const struct http_index_routes *http_index_routes;

#endif
