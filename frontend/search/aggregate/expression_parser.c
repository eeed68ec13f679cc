#include <math.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "frontend/search/aggregate/expression.h"
#include "frontend/search/query/query_lexer.h"
#include "frontend/search/source/field_values.h"
#include "frontend/search/text/words.h"

#define PRECEDENCE_COMPARE 3
#define PRECEDENCE_POWER 6

struct expression_parser {
	struct lexer lexer;
	struct row *row;
	unsigned node_count;
};

/* A longer symbol precedes its prefix. */
static const struct binary_operator {
	const char *symbol;
	unsigned precedence;
	enum operation operation;
} operators[] = {
    {"||", 1, OPERATION_OR},
    {"&&", 2, OPERATION_AND},
    {"==", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {"!=", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {"<=", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {">=", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {"<", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {">", PRECEDENCE_COMPARE, OPERATION_COMPARE},
    {"+", 4, OPERATION_ARITHMETIC},
    {"-", 4, OPERATION_ARITHMETIC},
    {"*", 5, OPERATION_ARITHMETIC},
    {"/", 5, OPERATION_ARITHMETIC},
    {"%", 5, OPERATION_ARITHMETIC},
    {"^", PRECEDENCE_POWER, OPERATION_ARITHMETIC},
};

static const struct function {
	const char *name;
	enum operation operation;
	unsigned argument_count;
	double (*math)(double operand);
} functions[] = {
    {"exists", OPERATION_EXISTS, 1, NULL},
    {"lower", OPERATION_LOWER, 1, NULL},
    {"upper", OPERATION_UPPER, 1, NULL},
    {"strlen", OPERATION_STRLEN, 1, NULL},
    {"startswith", OPERATION_STARTSWITH, 2, NULL},
    {"contains", OPERATION_CONTAINS, 2, NULL},
    {"abs", OPERATION_MATH, 1, fabs},
    {"floor", OPERATION_MATH, 1, floor},
    {"ceil", OPERATION_MATH, 1, ceil},
    {"log", OPERATION_MATH, 1, log},
    {"exp", OPERATION_MATH, 1, exp},
    {"sqrt", OPERATION_MATH, 1, sqrt},
};

static struct expression *
parse_binary(struct expression_parser *parser, unsigned precedence_min);

static struct expression *
create_node(struct expression_parser *parser, enum operation operation)
{
	struct query_budget *budget = parser->row->query->budget;
	struct expression *node = budget_new(budget, sizeof(*node));

	if (++parser->node_count > EXPRESSION_NODES_MAX)
		budget_fail(budget,
		    "ERR an expression has at most %u operands and operators",
		    EXPRESSION_NODES_MAX);
	node->operation = operation;
	return node;
}

static void
parse_call(struct expression_parser *parser, struct expression *node)
{
	struct lexer *lexer = &parser->lexer;
	struct slice name = lexer_take_name(lexer);

	for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
		if (!slice_is_word(name, functions[i].name))
			continue;
		node->operation = functions[i].operation;
		node->math = functions[i].math;
		lexer_expect(lexer, "(");
		node->left = parse_binary(parser, 0);
		if (functions[i].argument_count == 2) {
			lexer_expect(lexer, ",");
			node->right = parse_binary(parser, 0);
		}
		lexer_expect(lexer, ")");
		return;
	}
	budget_fail(lexer->query->budget, "Unknown function name '%.*s'",
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
}

/* A sign belongs to the number only in its exponent: `1e-3-2`. */
static bool
accept_number(struct lexer *lexer, double *out)
{
	const uint8_t *bytes = lexer->rest.data;
	size_t size = 0;

	while (size < lexer->rest.size &&
	    (isalnum(bytes[size]) || bytes[size] == '.' ||
		((bytes[size] == '-' || bytes[size] == '+') && size > 0 &&
		    tolower(bytes[size - 1]) == 'e')))
		size++;
	if (!field_parse_number(slice_of(bytes, size), out))
		return false;
	lexer->rest = text_behind(lexer->rest, size);
	return true;
}

static double
negate(double operand)
{
	return -operand;
}

static struct expression *
parse_operand(struct expression_parser *parser)
{
	struct expression *node = create_node(parser, OPERATION_LITERAL);
	struct lexer *lexer = &parser->lexer;
	struct query_budget *budget = lexer->query->budget;

	(void)lexer_accept(lexer, "+");
	if (lexer_accept(lexer, "(")) {
		node = parse_binary(parser, 0);
		lexer_expect(lexer, ")");
	} else if (lexer_accept(lexer, "!")) {
		node->operation = OPERATION_NOT;
		node->left = parse_binary(parser, PRECEDENCE_COMPARE);
	} else if (lexer_accept(lexer, "-")) {
		node->operation = OPERATION_MATH;
		node->math = negate;
		node->left = parse_binary(parser, PRECEDENCE_POWER);
	} else if (lexer_accept(lexer, "@")) {
		node->operation = OPERATION_PROPERTY;
		node->slot = row_refer(
		    parser->row, budget_copy(budget, lexer_take_name(lexer)));
	} else if (lexer_quoted_size(lexer->rest) > 0) {
		buffer_replace(&lexer->token, lexer_take_quoted(lexer));
		words_unescape(&lexer->token);
		node->literal = row_value_of_text(
		    budget_copy(budget, buffer_slice(&lexer->token)));
	} else if (accept_number(lexer, &node->literal.number)) {
		node->literal.kind = ROW_NUMBER;
	} else {
		parse_call(parser, node);
	}
	return node;
}

static const struct binary_operator *
accept_operator(struct lexer *lexer, unsigned precedence_min)
{
	for (size_t i = 0; i < sizeof(operators) / sizeof(operators[0]); i++)
		if (operators[i].precedence >= precedence_min &&
		    lexer_accept(lexer, operators[i].symbol))
			return &operators[i];
	return NULL;
}

static struct expression *
parse_binary(struct expression_parser *parser, unsigned precedence_min)
{
	struct lexer *lexer = &parser->lexer;
	const struct binary_operator *found;
	struct expression *left;

	if (lexer->depth++ > QUERY_DEPTH_MAX)
		budget_fail(lexer->query->budget,
		    "ERR an expression has at most %u levels", QUERY_DEPTH_MAX);
	left = parse_operand(parser);
	while ((found = accept_operator(lexer, precedence_min)) != NULL) {
		struct expression *node = create_node(parser, found->operation);

		node->symbol = found->symbol;
		node->left = left;
		/* Only a power groups to the right. */
		node->right = parse_binary(parser,
		    found->precedence +
			(found->precedence != PRECEDENCE_POWER));
		left = node;
	}
	lexer->depth--;
	return left;
}

const struct expression *
expression_parse(struct row *row, struct slice text)
{
	struct query query = *row->query;
	struct expression_parser parser = {
	    .lexer = {.query = &query, .text = text, .rest = text}, .row = row};
	const struct expression *root = parse_binary(&parser, 0);

	if (parser.lexer.rest.size > 0)
		lexer_fail(&parser.lexer, "Syntax error");
	buffer_deinit(&parser.lexer.token);
	return root;
}
