#include "frontend/search/aggregate/expression.h"

#include <math.h>

#include "common/base/text.h"
#include "frontend/search/text/words.h"

/* A text is compared as a number if the other operand is one. */
static bool
compare(const char *symbol, const struct row_value *left,
    const struct row_value *right)
{
	char left_memory[REPLY_NUMBER_BYTES];
	char right_memory[REPLY_NUMBER_BYTES];
	double x;
	double y;

	if (left->kind == ROW_MISSING || right->kind == ROW_MISSING)
		return false;
	if ((left->kind != ROW_NUMBER && right->kind != ROW_NUMBER) ||
	    !row_value_to_number(left, &x) || !row_value_to_number(right, &y)) {
		x = slice_compare(row_value_to_text(left, left_memory),
		    row_value_to_text(right, right_memory));
		y = 0;
	}
	if (symbol[0] == '!')
		return x != y;
	return (symbol[0] == '<' && x < y) || (symbol[0] == '>' && x > y) ||
	    (symbol[1] == '=' && x == y);
}

static double
to_number(const struct row_value *value, struct row *row)
{
	double number;

	if (!row_value_to_number(value, &number))
		budget_fail(row->query->budget,
		    "Could not convert `%.*s` to a number",
		    TEXT_SHOWN(value->text, ARGUMENT_SHOWN_BYTES));
	return number;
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

static struct row_value
convert_case(struct slice text, bool is_lower, struct row *row)
{
	struct buffer converted = {0};

	(is_lower ? words_fold : words_raise)(text, &converted);
	text = row_keep(row, buffer_slice(&converted));
	buffer_deinit(&converted);
	return row_value_of_text(text);
}

/* Overlapping occurrences count, as in Redis. */
static size_t
count_occurrences(
    struct slice text, struct slice part, struct query_budget *budget)
{
	const uint8_t *found;
	size_t count = 0;

	if (part.size == 0)
		return text.size + 1;
	while (text.size > 0 && budget_spend(budget, part.size) &&
	    (found = memmem(text.data, text.size, part.data, part.size)) !=
		NULL) {
		text = text_behind(text, (size_t)(found - text.data) + 1);
		count++;
	}
	return count;
}

static struct row_value
apply_to_texts(enum operation operation, const struct row_value *left,
    const struct row_value *right, struct row *row)
{
	char left_memory[REPLY_NUMBER_BYTES];
	char right_memory[REPLY_NUMBER_BYTES];
	struct slice text = row_value_to_text(left, left_memory);
	struct slice part = row_value_to_text(right, right_memory);

	(void)budget_spend(row->query->budget, text.size);
	if (operation == OPERATION_STRLEN)
		return row_value_of_number((double)text.size);
	if (operation == OPERATION_STARTSWITH)
		return row_value_of_number(slice_starts_with(text, part));
	if (operation == OPERATION_CONTAINS)
		return row_value_of_number(
		    (double)count_occurrences(text, part, row->query->budget));
	return convert_case(text, operation == OPERATION_LOWER, row);
}

static struct row_value
apply(const struct expression *node, const struct row_value *left,
    const struct row_value *right, struct row *row)
{
	if (node->operation == OPERATION_EXISTS)
		return row_value_of_number(left->kind != ROW_MISSING);
	if (left->kind == ROW_LIST || right->kind == ROW_LIST)
		budget_fail(row->query->budget,
		    "ERR an expression cannot use the result of TOLIST");
	if (node->operation == OPERATION_COMPARE)
		return row_value_of_number(compare(node->symbol, left, right));
	if (left->kind == ROW_MISSING || right->kind == ROW_MISSING)
		return row_value_missing();
	if (node->operation == OPERATION_MATH)
		return row_value_of_number(node->math(to_number(left, row)));
	if (node->operation == OPERATION_ARITHMETIC)
		return row_value_of_number(calculate(node->symbol[0],
		    to_number(left, row), to_number(right, row)));
	return apply_to_texts(node->operation, left, right, row);
}

struct row_value
expression_evaluate(const struct expression *expression, struct row *row)
{
	enum operation operation = expression->operation;
	struct row_value right = {0};
	struct row_value left;

	if (!budget_spend(row->query->budget, 1))
		return row_value_missing();
	if (operation == OPERATION_LITERAL)
		return expression->literal;
	if (operation == OPERATION_PROPERTY)
		return row_get(row, expression->slot);
	left = expression_evaluate(expression->left, row);
	if (operation == OPERATION_NOT)
		return row_value_of_number(!row_value_is_true(&left));
	if (operation == OPERATION_AND || operation == OPERATION_OR) {
		if (row_value_is_true(&left) == (operation == OPERATION_AND))
			left = expression_evaluate(expression->right, row);
		return row_value_of_number(row_value_is_true(&left));
	}
	if (expression->right != NULL)
		right = expression_evaluate(expression->right, row);
	return apply(expression, &left, &right, row);
}
