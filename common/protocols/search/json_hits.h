/*
 * json_hits - turns the reply to a query of json_query.h into JSON.
 *
 * A hit has `key` and `score`, and either the whole document as `json` or
 * `hash`, or the chosen `fields`. Beside a whole document, `fields` has the
 * values that the query has added, such as a distance. A member with bytes that
 * are not UTF-8 gets the suffix _b64, as in GET /KEY.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_JSON_HITS_H
#define COMMON_PROTOCOLS_SEARCH_JSON_HITS_H

#include <stdbool.h>

#include "common/base/buffer.h"

/*
 * The first byte of a format. With HITS_OF_HASHES, the names of the added
 * values follow, each with a varint size.
 */
enum hits_kind {
	HITS_OF_KEYS,
	HITS_OF_FIELDS,
	HITS_OF_DOCUMENTS,
	HITS_OF_HASHES,
};

/*
 * Appends {"count":...,"hits":[...]} for a RESP2 reply. Returns false if that
 * is malformed.
 */
bool
json_hits_append(struct buffer *out, struct slice reply, struct slice format);

#endif
