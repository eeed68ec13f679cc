/*
 * evaluator - computes the value of an expression.
 *
 * A missing operand makes a result missing, and a comparison false.
 *
 * Failure    In the scope.
 * Ownership  A result borrows from the scope and the expression.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_EVALUATOR_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_EVALUATOR_H

#include "workers/indexer/search/evaluate/scope.h"
#include "common/protocols/search/expression.h"

struct row_value
evaluator_run(const struct expression *expression, struct scope *scope);

#endif
