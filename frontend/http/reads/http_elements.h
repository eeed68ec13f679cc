/*
 * http_elements - the body of GET /-/elements: one page of a collection.
 *
 * Failure  That of element_walk_run().
 */
#ifndef FRONTEND_HTTP_READS_HTTP_ELEMENTS_H
#define FRONTEND_HTTP_READS_HTTP_ELEMENTS_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct http_page_query;
struct page_bounds;
struct value_tree;

/*
 * Appends the members that describe the value, and the open array of its
 * elements, for http_page_finish(). A string has no elements.
 */
enum status http_elements_append(struct buffer *body, struct value_tree *value,
    const struct http_page_query *query, struct page_bounds *bounds,
    struct error *err) MUST_CHECK;

#endif
