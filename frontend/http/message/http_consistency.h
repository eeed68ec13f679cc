/*
 * http_consistency - the parameter `consistency` of requests that read.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_CONSISTENCY_H
#define FRONTEND_HTTP_MESSAGE_HTTP_CONSISTENCY_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "frontend/http/message/http_problem.h"
#include "common/protocols/binary/consistency.h"

/* Both: false, and the problem is set, if it is wrong. */
bool http_consistency_parse(
    struct slice value, enum consistency *out, struct http_problem *problem);

/* Of a query that may have no other parameter; DEFAULT if it has none. */
bool http_consistency_take(struct slice query, struct buffer *scratch,
    enum consistency *out, struct http_problem *problem);

#endif
