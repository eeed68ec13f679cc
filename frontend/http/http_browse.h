/*
 * http_browse - the routes that read the store page by page: /-/elements,
 * /-/groups, /-/consumers, /-/pending, /-/search, /-/sizes and /-/shards.
 *
 * This module parses their queries, checks permissions and responds. The body
 * comes from http_elements.h, http_groups.h, http_search.h or http_shards.h. A
 * request does bounded work, and its cursor is valid on every node.
 *
 * Private to frontend/http.
 */
#ifndef FRONTEND_HTTP_HTTP_BROWSE_H
#define FRONTEND_HTTP_HTTP_BROWSE_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/worker/request.h"

struct http_browse;
struct http_call;

/* Sets call->browse. Returns false, and sets the problem, for a bad query. */
bool http_browse_find(struct http_call *call, struct request *request);

/* Checks the user's permission. *object is the key or prefix, for the log. */
enum access http_browse_check(const struct http_browse *browse,
    const struct user *user, struct slice *object);

/* Returns the slot of the call's keys (common/engine/shard/slot.h). */
int http_browse_slot(const struct http_call *call);

/* As http_call_run(). */
enum answer http_browse_run(struct http_call *call, struct request *request);

/* Accepts NULL. */
void http_browse_close(struct http_browse *browse);

#endif
