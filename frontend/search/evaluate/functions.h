/*
 * functions - the bodies of the functions in schema/functions.def.
 *
 * Each argument is a number or a text, and one pass over it is paid for. A body
 * accounts for any other time and memory.
 */
#ifndef FRONTEND_SEARCH_EVALUATE_FUNCTIONS_H
#define FRONTEND_SEARCH_EVALUATE_FUNCTIONS_H

#include "frontend/search/evaluate/scope.h"

typedef struct row_value function_body(
    struct scope *scope, const struct row_value *values, unsigned count);

#define FUNCTION(name, NAME, least, most) function_body function_##name;
#include "frontend/search/schema/functions.def"
#undef FUNCTION

#endif
