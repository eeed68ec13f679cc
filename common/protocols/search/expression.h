/*
 * expression - parses the expression of APPLY or FILTER into a tree.
 *
 * A definition stores the text of its FILTER, so the rule of definition.h holds
 * here too. For that reason, names do not follow the rules for words.
 *
 * Failure    INVALID, with the whole text of the client's error.
 * Ownership  A tree lives in the arena.
 * Threads    Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_EXPRESSION_H
#define COMMON_PROTOCOLS_SEARCH_EXPRESSION_H

#include "common/base/arena.h"
#include "common/base/status.h"

#define EXPRESSION_DEPTH_MAX 64U
#define EXPRESSION_NODES_MAX 2048U

enum operation {
	OPERATION_NUMBER,
	OPERATION_TEXT,
	OPERATION_PROPERTY,
	OPERATION_OR,
	OPERATION_AND,
	OPERATION_NOT,
	OPERATION_COMPARE,
	OPERATION_ARITHMETIC,
	OPERATION_NEGATE,
	OPERATION_EXISTS,
#define FUNCTION(name, NAME, least, most) OPERATION_##NAME,
#include "common/protocols/search/functions.def"
#undef FUNCTION
};

struct expression {
	enum operation operation;
	const char *symbol; /* of COMPARE and ARITHMETIC */
	struct expression *operands;
	struct expression *next; /* operand of the same parent */
	unsigned operand_count;
	unsigned slot; /* of PROPERTY */
	double number;
	struct slice text;
};

/* Returns the slot of a property. Its name lives in the arena. */
typedef unsigned expression_binder(void *context, struct slice name);

/* *err keeps its first failure, after which the tree must not be evaluated. */
const struct expression *
expression_parse(struct slice text, struct arena *memory,
    expression_binder *bind, void *context, struct error *err);

#endif
