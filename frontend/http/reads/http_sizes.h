/*
 * http_sizes - the figures of one response to GET /-/sizes: the largest keys,
 * and the totals of each prefix.
 *
 * A key's size is the bytes of its name and of its value or elements, before
 * compression. Its prefix ends with the first colon after the query's prefix.
 * Keys come in order, so only the first and the last total of a response can
 * continue in another response.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_SIZES_H
#define FRONTEND_HTTP_READS_HTTP_SIZES_H

#include <stdbool.h>

#include "common/base/buffer.h"

#define HTTP_SIZES_KEYS_MAX 20u

struct entry;
struct http_sizes;
struct key_reader;

struct http_sizes *http_sizes_create(size_t prefix_size);

/* Accepts NULL. */
void http_sizes_close(struct http_sizes *sizes);

/* Counts a key, without a lookup. Returns false if the response is full. */
bool http_sizes_add(struct http_sizes *sizes, struct key_reader *reader,
    struct slice key, const struct entry *entry);

/* Fills and closes the open array of keys, and leaves that of prefixes open. */
void http_sizes_append(struct http_sizes *sizes, struct buffer *body);

#endif
