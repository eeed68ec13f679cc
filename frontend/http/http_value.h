/*
 * http_value - parses the value of a write from the members of a JSON object.
 *
 *     "value":"text"           a string; "value_b64" if it is not UTF-8
 *     "hash":{"field":"text"}  a hash, a set: as reads show them (value_json.h)
 *     "set":["member"]         a list, a sorted set: likewise
 *
 * Limits  Elements must fit in one mutation (elements_fit()). The caller limits
 *         strings.
 */
#ifndef FRONTEND_HTTP_HTTP_VALUE_H
#define FRONTEND_HTTP_HTTP_VALUE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/command/command.h"
#include "common/types/json/elements_json.h"
#include "frontend/http/http_problem.h"

/* The names of these members, to be listed among others. */
#define HTTP_VALUE_NAMES "value", "value_b64" ELEMENTS_JSON_NAMES
#define HTTP_VALUE_NAME_COUNT \
	(sizeof((const char *[]){HTTP_VALUE_NAMES}) / sizeof(const char *))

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
 * Turns a PUT of a string, or a DELETE, into an operation on a field of the
 * hash at the key. If a PUT requires the field to be absent and it exists, the
 * reply shows that by affecting nothing.
 */
bool http_field_take(struct slice field, struct arena *arena,
    struct command *command, struct http_problem *problem);

#endif
