/*
 * http_pending - builds the response to a write from its result.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_PENDING_H
#define FRONTEND_HTTP_WRITES_HTTP_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "frontend/core/worker/request.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_reply.h"

struct write_result;

/* The state that the response to a write needs besides the result. */
struct http_pending {
	/* Owned: those of a batch, as http_batch.h names them; else NULL. */
	uint8_t *ops;
	bool is_creation; /* of a key that must not be there: 201 */
	bool is_raw; /* it was written as a bare value ... */
	bool is_doubtful; /* ... which looks like the other form */
	bool is_field; /* of a hash */
	bool is_edit; /* of POST /-/edit */
	bool has_target; /* the session keeps it, for a redirect */
	bool is_old;
	bool closes;
};

/* Sets the error for a write that was not applied, or may not have been. */
void http_result_problem(
    struct http_problem *problem, const struct write_result *result);

/* The response to a write, by its result. */
void http_pending_reply(const struct http_pending *pending,
    enum metric_operation operation, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply);

#endif
