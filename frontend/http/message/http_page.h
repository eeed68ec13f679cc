/*
 * http_page - the query of a route of http_browse.h, and the members that the
 * responses share.
 *
 * A cursor is hexadecimal in both.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_PAGE_H
#define FRONTEND_HTTP_MESSAGE_HTTP_PAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/engine/types/stream.h"
#include "frontend/http/message/http_problem.h"
#include "common/protocols/binary/consistency.h"

#define HTTP_PAGE_COUNT_DEFAULT 100u
#define HTTP_PAGE_COUNT_MAX 1000u
/* A page ends with the item that makes its body this large. */
#define HTTP_PAGE_BYTES (1u << 20)
/* Longer strings in an element are cut. */
#define HTTP_PAGE_CUT_DEFAULT 16384u
/* The limit of `match` and `contains`. */
#define HTTP_PAGE_PATTERN_BYTES_MAX 1024u

struct page_bounds;

enum http_page_route {
	HTTP_PAGE_ELEMENTS,
	HTTP_PAGE_GROUPS,
	HTTP_PAGE_CONSUMERS,
	HTTP_PAGE_PENDING,
	HTTP_PAGE_SEARCH,
	HTTP_PAGE_SIZES,
	HTTP_PAGE_SHARDS,
	HTTP_PAGE_INDEXES, /* from here on: http_index_routes.h */
	HTTP_PAGE_QUERY,
	HTTP_PAGE_ROUTES
};

struct http_page_query {
	enum http_page_route route;
	uint8_t database;
	enum consistency consistency;
	/* Each of these has no data if the query does not have it. */
	struct slice key;
	struct slice group;
	struct slice consumer;
	struct slice member;
	struct slice contains;
	struct slice match;
	struct slice prefix;
	struct slice index;
	struct slice text; /* the parameter q */
	struct slice cursor;
	bool has_position;
	uint64_t position;
	bool has_id;
	struct stream_id id;
	bool is_reverse;
	bool has_refs;
	unsigned limit;
	unsigned cut;
	struct arena memory; /* of the slices */
};

/* Returns HTTP_PAGE_ROUTES if the path, such as "-/search", is not a route. */
enum http_page_route http_page_route_of(struct slice path);

/* Returns true if the route reads a range of keys. */
static inline bool
http_page_has_range(enum http_page_route route)
{
	return route == HTTP_PAGE_SEARCH || route == HTTP_PAGE_SIZES;
}

/*
 * Parses the query for out->route. Returns false, and sets the problem, if it
 * is invalid. Free out->memory in either case.
 */
bool http_page_parse(struct slice query, struct buffer *scratch,
    struct http_page_query *out, struct http_problem *problem);

/* Appends the bytes of a cursor; false if the text is not hexadecimal. */
bool http_page_decode_cursor(struct slice text, struct buffer *out);

/* Appends "hexadecimal", with its quotes. */
void http_page_encode_cursor(struct buffer *body, struct slice cursor);

/* Appends ,"name":"hexadecimal", or null for an empty cursor. */
void http_page_append_cursor(
    struct buffer *body, const char *name, struct slice cursor);

/* Appends "name":"1-0". */
void
http_page_append_id(struct buffer *body, const char *name, struct stream_id id);

/* Closes the array of items, appends the bounds, and ends the body. */
void http_page_finish(struct buffer *body, const struct page_bounds *bounds);

#endif
