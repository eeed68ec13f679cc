/*
 * http_list - one page of GET /-/keys, made over as many turns as it needs.
 *
 * {"keys":[{"key":"a","etag":"7","ttl":1.5},...],"next":"?limit=..."}: in the
 * order of their bytes, or against it, values only if asked for, and the next
 * page, or null behind the last key. That is a reference relative to this page,
 * since a proxy may have another path for it. A delimiter adds the member
 * "prefixes" (key_level.h). With count=true the body is only {"count":N}.
 *
 * Limits     A page: HTTP_LIST_COUNT_MAX keys, HTTP_LIST_BYTES_MAX of keys and
 *            values, though one key at least.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_LIST_H
#define FRONTEND_HTTP_READS_HTTP_LIST_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"
#include "frontend/http/message/http_problem.h"
#include "common/protocols/binary/consistency.h"

#define HTTP_LIST_COUNT_DEFAULT 100u
#define HTTP_LIST_COUNT_MAX 10000u
#define HTTP_LIST_BYTES_MAX (1u << 20)

/* The limit of a collection that is returned whole: that of a string. */
#define HTTP_ELEMENTS_BYTES_MAX (16u << 20)

struct http_list;
struct http_target;
struct key_reader;
struct type_filter;

/*
 * Parses the query. Returns NULL, and sets the problem, if it is invalid.
 */
struct http_list *
http_list_create(const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem);

/* NULL is allowed. */
void http_list_close(struct http_list *list);

struct slice http_list_prefix(const struct http_list *list);

/* The keys that it goes over. */
struct key_range http_list_range(const struct http_list *list);

/*
 * Does a bounded part of the work with a reader that was just refreshed; the
 * page is whole once *is_whole. Fails at a value that `types` hides.
 */
enum status http_list_run(struct http_list *list, struct key_reader *reader,
    struct type_filter *types, bool *is_whole, struct error *err) MUST_CHECK;

/* The whole page. */
struct slice http_list_body(const struct http_list *list);

#endif
