/*
 * http_collection - converts the collection of a write to mutations.
 *
 * Limits  HTTP_ELEMENTS_BYTES_MAX, which is the most that a GET returns.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_COLLECTION_H
#define FRONTEND_HTTP_WRITES_HTTP_COLLECTION_H

#include "common/base/buffer.h"
#include "common/engine/types/json/elements_json.h"
#include "frontend/http/writes/http_write_body.h"

/*
 * Reads `member` and the item's extra members. Appends one or more mutations,
 * for sized_take(): the first replaces the key's value, and the others extend
 * it. On failure, returns false and sets the problem.
 */
bool http_collection_read(const struct body_item *item,
    const struct json_member *member, struct buffer *mutations,
    struct http_problem *problem);

#endif
