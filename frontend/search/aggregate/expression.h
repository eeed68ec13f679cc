/*
 * expression - an expression of APPLY or FILTER.
 *
 * A missing operand makes a result missing, and a comparison false.
 *
 * Failure  In the query's budget.
 * Limits   QUERY_DEPTH_MAX levels, and EXPRESSION_NODES_MAX.
 */
#ifndef FRONTEND_SEARCH_AGGREGATE_EXPRESSION_H
#define FRONTEND_SEARCH_AGGREGATE_EXPRESSION_H

#include "frontend/search/aggregate/row.h"

#define EXPRESSION_NODES_MAX 2048U

enum operation {
	OPERATION_LITERAL,
	OPERATION_PROPERTY,
	OPERATION_OR,
	OPERATION_AND,
	OPERATION_NOT,
	OPERATION_EXISTS,
	OPERATION_COMPARE,
	OPERATION_ARITHMETIC,
	OPERATION_MATH,
	OPERATION_LOWER,
	OPERATION_UPPER,
	OPERATION_STRLEN,
	OPERATION_STARTSWITH,
	OPERATION_CONTAINS,
};

struct expression {
	enum operation operation;
	const char *symbol; /* of COMPARE and ARITHMETIC */
	double (*math)(double operand);
	const struct expression *left;
	const struct expression *right; /* NULL with one operand */
	struct row_value literal;
	unsigned slot;
};

const struct expression *expression_parse(struct row *row, struct slice text);

struct row_value
expression_evaluate(const struct expression *expression, struct row *row);

#endif
