/*
 * http_value - parses the value of a write from the members of a JSON object.
 *
 *     "value":"text"           a string; "value_b64" if it is not UTF-8
 *     "hash":{"field":"text"}  a hash, a set: as reads show them (value_json.h)
 *     "set":["member"]         a list, a sorted set: likewise
 *     "json":{"a":[1.50]}      a JSON document
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_VALUE_H
#define FRONTEND_HTTP_WRITES_HTTP_VALUE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/engine/command/command.h"
#include "common/engine/types/json/elements_json.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/writes/http_write_body.h"

#define HTTP_DOCUMENT_NAME "json"

/* The names of these members, to be listed among others. */
#define HTTP_VALUE_NAMES \
	"value", "value_b64", HTTP_DOCUMENT_NAME ELEMENTS_JSON_NAMES
#define HTTP_VALUE_NAME_COUNT \
	(sizeof((const char *[]){HTTP_VALUE_NAMES}) / sizeof(const char *))

/* Whether a name is one of them. */
bool http_value_is_name(struct slice name);

/* Whether the object has one of them. */
bool http_value_is_in(const json_t *object);

/*
 * Makes the command store the item's value: a PUT, the EXTENSION of a document,
 * or the ELEMENTS that replace a value. A large collection also sets *parts to
 * its further mutations, for sized_take(). Both borrow from the item's object
 * and from `arena`. False, and the problem is set, unless there is exactly one
 * valid value.
 */
bool http_value_take(const struct body_item *item, struct arena *arena,
    struct command *command, struct slice *parts, struct http_problem *problem);

/* Refuses a string or a document of over `bytes_max`. */
static inline bool
http_value_check_size(const struct command *command, size_t bytes_max,
    struct http_problem *problem)
{
	return command->value.size <= bytes_max ||
	    command->op == COMMAND_ELEMENTS ||
	    http_problem_set_limit(
		problem, 413, "value", "the value", bytes_max);
}

/*
 * Turns a PUT of a string, or a DELETE, into an operation on a field of the
 * hash at the key. If a PUT requires the field to be absent and it exists, the
 * reply shows that by affecting nothing.
 */
bool http_field_take(struct slice field, struct arena *arena,
    struct command *command, struct http_problem *problem);

#endif
