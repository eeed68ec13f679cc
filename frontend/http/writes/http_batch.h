/*
 * http_batch - the body of POST /-/batch, and what is said to it.
 *
 * {"get":["a",{"key_b64":"/w=="}]} reads many keys in one state of the store;
 * {"write":[{"op":"put","key":"a","value":"1"},...]} does all of the list, as
 * one, or nothing. The members of each operation stand in openapi.json. Entries
 * as listings, reads, `kvctl scan -o json` and `kvctl db dump` print them can
 * be items of both: written, they are put as they were, with the time that was
 * left, or until the same moment.
 *
 * Ownership  A parsed batch owns its keys and commands.
 * Limits     HTTP_BATCH_ITEMS_MAX in a list; those of struct http_limits.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_BATCH_H
#define FRONTEND_HTTP_WRITES_HTTP_BATCH_H

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/command/reply.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/writes/http_write_body.h"

#define HTTP_BATCH_ITEMS_MAX 10000u

struct http_batch {
	struct slice *keys; /* of a list of reads, else NULL */
	struct command *commands; /* of a list of writes, else NULL */
	/* Of each write, as in http_value_take(). NULL: none has any. */
	struct slice *parts;
	size_t count; /* at least 1 */
	unsigned database; /* of all of them */
	struct http_write_body body;
	struct arena arena;
};

/* False, and the problem is set, if there is anything wrong. */
bool http_batch_parse(struct slice body, unsigned database,
    const struct http_limits *limits, struct http_batch *out,
    struct http_problem *problem);

/* Also after a failed parse. */
void http_batch_deinit(struct http_batch *batch);

/* The operation that the command was in the list, also if on a field. */
enum command_op http_batch_op(const struct command *command);

/* Appends the result of one item, whose last command has this sequence. */
void http_batch_write_result(struct buffer *out, enum command_op op,
    uint64_t sequence, const struct reply_command *result);

/*
 * Appends the results of commands that were applied, as the document
 * {"results":[...]}; `ops` has http_batch_op() of each.
 */
void http_batch_write_results(struct buffer *out, const uint8_t *ops,
    const struct reply_group *group, struct reply_cursor *commands);

#endif
