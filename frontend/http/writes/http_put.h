/*
 * http_put - what the body and the query of a PUT ask to be stored.
 *
 * {"value":"...","ttl":3600} in a body of any type, or another value as
 * http_value.h has it; or a body of the type application/octet-stream as it is,
 * with ?ttl=. The usual JSON is read in place; what is unusual goes through
 * jansson. Many clients choose a type by themselves: what looks as if the other
 * form was meant is told so.
 *
 * Ownership  The value borrows from the body or from the arena.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_PUT_H
#define FRONTEND_HTTP_WRITES_HTTP_PUT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_request.h"

struct http_put {
	struct command command; /* its key and conditions are the caller's */
	struct slice parts; /* as in http_value_take(); the caller clears it */
	bool is_doubtful; /* bare bytes that look like the other form */
};

/*
 * Completes the command. False, and the problem is set, if there is anything
 * wrong.
 */
bool http_put_parse(const struct http_request *request, struct slice query,
    const struct http_limits *limits, struct buffer *scratch,
    struct arena *arena, struct http_put *out, struct http_problem *problem);

#endif
