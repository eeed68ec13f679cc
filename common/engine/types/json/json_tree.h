/*
 * json_tree - parses JSON into jansson's values, several times as fast as
 * jansson's own parser, which calls a function for each byte.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_JSON_TREE_H
#define COMMON_ENGINE_TYPES_JSON_JSON_TREE_H

#include <jansson.h>

#include "common/base/slice.h"

/*
 * Has the result of json_loadb() with JSON_REJECT_DUPLICATES and
 * JSON_ALLOW_NUL. *error is set only if the result is NULL.
 */
json_t *json_tree_load(struct slice text, json_error_t *error);

#endif
