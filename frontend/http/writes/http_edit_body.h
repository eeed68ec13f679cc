/*
 * http_edit_body - parses the body of POST /-/edit.
 *
 *   {"op":"replace","key":"cart","type":"hash",
 *    "old":{"field":"apples","value":"2"},"new":{"field":"apples","value":"3"}}
 *
 * openapi.json lists the members for each operation and type.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_EDIT_BODY_H
#define FRONTEND_HTTP_WRITES_HTTP_EDIT_BODY_H

#include "common/base/arena.h"
#include "frontend/core/store/element_edit.h"
#include "frontend/http/message/http_problem.h"

/*
 * Sets all of *out except its database. Its slices are copied into `memory`.
 * Returns false, and sets the problem, if the body is invalid.
 */
bool http_edit_body_parse(struct slice body, size_t key_bytes_max,
    struct arena *memory, struct element_edit *out,
    struct http_problem *problem);

#endif
