#include "workers/indexer/search/evaluate/evaluator.h"

#include <math.h>

#include "workers/indexer/search/evaluate/functions.h"

static function_body *const bodies[] = {
#define FUNCTION(name, NAME, least, most) [OPERATION_##NAME] = function_##name,
#include "common/protocols/search/functions.def"
#undef FUNCTION
};

/* A text is compared as a number if the other operand is one. */
static bool
compare(const char *symbol, const struct row_value *left,
    const struct row_value *right, struct scope *scope)
{
	double x;
	double y;

	if (left->kind == ROW_MISSING || right->kind == ROW_MISSING)
		return false;
	if ((left->kind != ROW_NUMBER && right->kind != ROW_NUMBER) ||
	    !row_value_to_number(left, &x) || !row_value_to_number(right, &y)) {
		x = slice_compare(
		    scope_text(scope, left), scope_text(scope, right));
		y = 0;
	}
	if (symbol[0] == '!')
		return x != y;
	return (symbol[0] == '<' && x < y) || (symbol[0] == '>' && x > y) ||
	    (symbol[1] == '=' && x == y);
}

static double
calculate(char symbol, double x, double y)
{
	switch (symbol) {
	case '+':
		return x + y;
	case '-':
		return x - y;
	case '*':
		return x * y;
	case '/':
		return x / y;
	case '%':
		return fmod(x, y);
	default:
		return pow(x, y);
	}
}

/* This pays for one pass over the operand, by whatever uses it. */
static struct row_value
evaluate_operand(const struct expression *operand, struct scope *scope)
{
	struct row_value value = evaluator_run(operand, scope);

	/* A function's result is a new value, even if it equals its operand. */
	value.source = (struct value_source){0};
	if (value.kind == ROW_LIST)
		scope_fail(
		    scope, "ERR only `exists` and conditions take a list");
	return value.text.size == 0 || scope->spend(scope, value.text.size, 0)
	    ? value
	    : row_value_missing();
}

static struct row_value
evaluate_operator(const struct expression *node, struct scope *scope)
{
	struct row_value left = evaluate_operand(node->operands, scope);
	struct row_value right = node->operation == OPERATION_NEGATE
	    ? left
	    : evaluate_operand(node->operands->next, scope);
	double first;

	if (node->operation == OPERATION_COMPARE)
		return row_value_of_number(
		    compare(node->symbol, &left, &right, scope));
	if (left.kind == ROW_MISSING || right.kind == ROW_MISSING)
		return row_value_missing();
	first = scope_number(scope, &left);
	return row_value_of_number(node->operation == OPERATION_NEGATE
		? -first
		: calculate(
		      node->symbol[0], first, scope_number(scope, &right)));
}

static struct row_value
evaluate_call(const struct expression *node, struct scope *scope)
{
	size_t size = node->operand_count * sizeof(struct row_value);
	struct row_value *values = arena_new(&scope->memory, size);
	bool is_complete = scope->spend(scope, 0, size);
	unsigned count = 0;

	for (const struct expression *operand = node->operands; operand != NULL;
	     operand = operand->next) {
		values[count] = evaluate_operand(operand, scope);
		is_complete &= values[count++].kind != ROW_MISSING;
	}
	return is_complete ? bodies[node->operation](scope, values, count)
			   : row_value_missing();
}

static bool
is_true(const struct expression *expression, struct scope *scope)
{
	struct row_value value = evaluator_run(expression, scope);

	return row_value_is_true(&value);
}

struct row_value
evaluator_run(const struct expression *expression, struct scope *scope)
{
	const struct expression *first = expression->operands;

	if (!scope->spend(scope, 1, 0))
		return row_value_missing();
	switch (expression->operation) {
	case OPERATION_NUMBER:
		return row_value_of_number(expression->number);
	case OPERATION_TEXT:
		return row_value_of_text(expression->text);
	case OPERATION_PROPERTY:
		return scope->get(scope, expression->slot);
	case OPERATION_OR:
		return row_value_of_number(
		    is_true(first, scope) || is_true(first->next, scope));
	case OPERATION_AND:
		return row_value_of_number(
		    is_true(first, scope) && is_true(first->next, scope));
	case OPERATION_NOT:
		return row_value_of_number(!is_true(first, scope));
	case OPERATION_EXISTS:
		return row_value_of_number(
		    evaluator_run(first, scope).kind != ROW_MISSING);
	case OPERATION_COMPARE:
	case OPERATION_ARITHMETIC:
	case OPERATION_NEGATE:
		return evaluate_operator(expression, scope);
	default:
		return evaluate_call(expression, scope);
	}
}
