/*
 * http_value - what a write stores, as members of a JSON object have it.
 *
 *     "value":"text"           a string; "value_b64" if it is no UTF-8
 *     "hash":{"field":"text"}  a hash, a set: as reads show them (value_json.h)
 *     "set":["member"]         a list, a sorted set: likewise
 *
 * Limits  Of elements those of a list (elements_fit()); that of strings is
 *         the caller's.
 */
#ifndef FRONTEND_HTTP_HTTP_VALUE_H
#define FRONTEND_HTTP_HTTP_VALUE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/command/command.h"
#include "frontend/http/http_problem.h"

/* The names of these members, to be listed among others. */
#define HTTP_VALUE_NAMES                                                    \
	"value", "value_b64", "hash", "hash_b64", "set", "set_b64", "list", \
	    "list_b64", "zset", "zset_b64", "stream", "stream_b64",         \
	    "stream_state", "field_deadlines_ms"

/* Whether a name is one of them. */
bool http_value_is_name(struct slice name);

/* Whether the object has one of them. */
bool http_value_is_in(const json_t *object);

/*
 * Has the command store the value that the object has: a PUT, or the ELEMENTS
 * that replace one. It borrows from the object and from `arena`. False, and the
 * problem is set, if there is none, or more than one, or it is wrong.
 */
bool http_value_take(const json_t *object, struct arena *arena,
    struct command *command, struct http_problem *problem);

/*
 * Has a PUT of a string, or a DELETE, be about a field of the hash that the key
 * has. That the field be absent is a condition of a PUT which the reply tells:
 * then the command affects nothing.
 */
bool http_field_take(struct slice field, struct arena *arena,
    struct command *command, struct http_problem *problem);

#endif
