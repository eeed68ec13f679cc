/*
 * http_groups - the bodies of GET /-/groups, /-/consumers and /-/pending: one
 * page of the consumer groups of a stream, or of the consumers or the pending
 * entries of a group.
 *
 * Failure  That of the stream's tree. INVALID for a malformed cursor.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_GROUPS_H
#define FRONTEND_HTTP_READS_HTTP_GROUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct http_page_query;
struct page_bounds;
struct tree;

struct http_groups_page {
	struct buffer *body;
	const struct tree *stream;
	const struct http_page_query *query;
	uint64_t now_ms;
};

/*
 * Appends the open array of items, for http_page_finish(). *found is false if
 * the stream does not have the group of the query.
 */
enum status http_groups_append(const struct http_groups_page *page,
    struct page_bounds *bounds, bool *found, struct error *err) MUST_CHECK;

#endif
