/*
 * http_search - the bodies of GET /-/search and /-/sizes, which both examine
 * the keys of a range, in several turns of the event loop.
 *
 * Limits  A request takes up to HTTP_SEARCH_TURNS_MAX turns. Each examines up
 *         to VIEW_SCAN_STEPS_DEFAULT entries, or HTTP_PAGE_BYTES of keys, and
 *         fewer if the pattern is long.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_SEARCH_H
#define FRONTEND_HTTP_READS_HTTP_SEARCH_H

#include "common/base/status.h"
#include "common/engine/command/key_space.h"

#define HTTP_SEARCH_TURNS_MAX 32u

struct http_page_query;
struct http_search;
struct key_reader;
struct type_filter;

/* Borrows the query. */
struct http_search *http_search_create(const struct http_page_query *query);

/* Accepts NULL. */
void http_search_close(struct http_search *search);

/* Returns the keys that are left to examine. */
struct key_range http_search_range(const struct http_search *search);

/*
 * Runs one turn. *body is the response, or empty if more turns are needed.
 * /-/sizes fails at a value that `types` hides.
 */
enum status http_search_run(struct http_search *search,
    struct key_reader *reader, struct type_filter *types, struct slice *body,
    struct error *err) MUST_CHECK;

/* Returns the prefix that all keys of the range have. */
struct slice http_search_prefix(const struct http_search *search);

#endif
