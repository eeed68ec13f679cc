/*
 * evaluator - computes the value of an expression.
 *
 * A missing operand makes a result missing, and a comparison false.
 *
 * Failure    In the scope.
 * Ownership  A result borrows from the scope and the expression.
 */
#ifndef FRONTEND_SEARCH_EVALUATE_EVALUATOR_H
#define FRONTEND_SEARCH_EVALUATE_EVALUATOR_H

#include "frontend/search/evaluate/scope.h"
#include "frontend/search/schema/expression.h"

struct row_value
evaluator_run(const struct expression *expression, struct scope *scope);

#endif
