/*
 * json_query - turns a query in JSON into the words of FT.SEARCH.
 *
 * A query is an object with `index`, and optionally `q`, `params`, `sort`,
 * `fields`, `position` and `limit`.
 *
 * Ownership  The words borrow from the query's JSON.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_JSON_QUERY_H
#define COMMON_PROTOCOLS_SEARCH_JSON_QUERY_H

#include <jansson.h>

#include "common/protocols/search/definition.h"

/* The names of a query's members, up to a NULL. */
extern const char *const json_query_members[];

/* Zeroed, it is empty. */
struct json_query {
	struct slice *words;
	uint32_t count;
	struct buffer format; /* for json_hits_append() */
	struct arena memory;
};

/*
 * Of the index's definition it uses `is_json`, and the names and vector types
 * of the fields. A zeroed one will do for an index that FT.SEARCH will refuse.
 * INVALID names the member that is wrong.
 */
enum status
json_query_build(const json_t *object, const struct index_definition *index,
    struct json_query *out, struct error *err) MUST_CHECK;

void json_query_deinit(struct json_query *query);

#endif
