/*
 * command_body - decodes commands that are written in JSON.
 *
 * A command is an array of words. A word is a string, a number or a boolean, or
 * {"b64": "..."} for any bytes. A number is taken as it is written, which is
 * why jansson is not used.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_COMMAND_BODY_H
#define FRONTEND_HTTP_BRIDGE_COMMAND_BODY_H

#include "common/base/slice.h"
#include "frontend/http/message/http_problem.h"

#define COMMAND_BODY_COMMANDS_MAX 10000U
#define COMMAND_BODY_WORDS_MAX (1U << 20) /* of all commands together */

/*
 * Gets one command, which has at least one word, and is borrowed for the call.
 * Returns false, and sets the problem, to refuse it.
 */
typedef bool command_body_fn(void *context, const struct slice *words,
    uint32_t count, struct http_problem *problem);

/* Gets the reason why an item of a list is invalid, or has been refused. */
typedef void
command_body_skip_fn(void *context, const struct http_problem *problem);

/*
 * Decodes one command, or with `is_list` an array of at least one. Returns
 * false, and sets the problem, if the body is invalid. Some commands may have
 * been visited by then. With `skip`, a list may have any JSON values as items.
 */
bool
command_body_decode(struct slice body, bool is_list, command_body_fn *visit,
    command_body_skip_fn *skip, void *context, struct http_problem *problem);

#endif
