/*
 * functions - the bodies of the functions in schema/functions.def.
 *
 * Each argument is a number or a text, and one pass over it is paid for. A body
 * accounts for any other time and memory.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_FUNCTIONS_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_FUNCTIONS_H

#include "workers/indexer/search/evaluate/scope.h"

typedef struct row_value function_body(
    struct scope *scope, const struct row_value *values, unsigned count);

#define FUNCTION(name, NAME, least, most) function_body function_##name;
#include "common/protocols/search/functions.def"
#undef FUNCTION

#endif
