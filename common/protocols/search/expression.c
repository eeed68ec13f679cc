#include "common/protocols/search/expression.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/real.h"
#include "common/protocols/search/arguments.h"

#define PRECEDENCE_COMPARE 3
#define PRECEDENCE_POWER 6
#define NEAR_BYTES 40

/* After a failure the text seems to have ended. */
struct expression_parser {
	struct slice text;
	struct slice rest;
	struct arena *memory;
	expression_binder *bind;
	void *context;
	struct error *err;
	unsigned depth;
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
	unsigned least;
	unsigned most;
} functions[] = {
    {"exists", OPERATION_EXISTS, 1, 1},
#define FUNCTION(name, NAME, least, most) \
	{#name, OPERATION_##NAME, least, most},
#include "common/protocols/search/functions.def"
#undef FUNCTION
};

static struct expression *
parse_binary(struct expression_parser *parser, unsigned precedence_min);

static bool
is_ok(const struct expression_parser *parser)
{
	return parser->err->code == STATUS_OK;
}

static bool
is_name_byte(uint8_t byte)
{
	return isalnum(byte) || byte == '_' || byte >= 0x80;
}

static bool
is_escape(struct slice text, size_t at)
{
	return text.data[at] == '\\' && at + 1 < text.size &&
	    text.data[at + 1] < 0x80 && !isalnum(text.data[at + 1]);
}

static size_t
name_size(struct slice text)
{
	size_t size = 0;

	while (size < text.size &&
	    (is_name_byte(text.data[size]) || is_escape(text, size)))
		size += text.data[size] == '\\' ? 2 : 1;
	return size;
}

static void
fail_syntax(struct expression_parser *parser)
{
	struct slice near = parser->rest;

	if (name_size(near) > 0)
		near.size = name_size(near);
	if (near.size == 0)
		near = slice_of_string("the end");
	if (is_ok(parser))
		error_set(parser->err, STATUS_INVALID,
		    "Syntax error at offset %zu near %.*s",
		    parser->text.size - parser->rest.size,
		    TEXT_SHOWN(near, NEAR_BYTES));
}

static void
skip_blanks(struct expression_parser *parser)
{
	if (!is_ok(parser))
		parser->rest.size = 0;
	while (parser->rest.size > 0 && isspace(parser->rest.data[0]))
		parser->rest = text_behind(parser->rest, 1);
}

static bool
accept_symbol(struct expression_parser *parser, const char *symbol)
{
	skip_blanks(parser);
	return text_take(&parser->rest, symbol);
}

static void
expect_symbol(struct expression_parser *parser, const char *symbol)
{
	if (!accept_symbol(parser, symbol))
		fail_syntax(parser);
}

/* Consumes `size` bytes, and returns a copy without its escapes. */
static struct slice
take_unescaped(struct expression_parser *parser, size_t size)
{
	struct slice text = slice_of(parser->rest.data, size);
	uint8_t *copy = arena_new(parser->memory, size + 1);
	size_t count = 0;

	for (size_t i = 0; i < size; i++) {
		i += is_escape(text, i);
		copy[count++] = text.data[i];
	}
	parser->rest = text_behind(parser->rest, size);
	return slice_of(copy, count);
}

static struct slice
take_name(struct expression_parser *parser)
{
	skip_blanks(parser);
	if (name_size(parser->rest) == 0)
		fail_syntax(parser);
	return take_unescaped(parser, name_size(parser->rest));
}

static bool
accept_quoted(struct expression_parser *parser, struct slice *out)
{
	struct slice rest = parser->rest;

	if (rest.size == 0 || (rest.data[0] != '"' && rest.data[0] != '\''))
		return false;
	for (size_t i = 1; i < rest.size; i += rest.data[i] == '\\' ? 2 : 1) {
		if (rest.data[i] != rest.data[0])
			continue;
		parser->rest = text_behind(rest, 1);
		*out = take_unescaped(parser, i - 1);
		parser->rest = text_behind(parser->rest, 1);
		return true;
	}
	return false;
}

/* A sign belongs to the number only in its exponent: `1e-3-2`. */
static bool
accept_number(struct expression_parser *parser, double *out)
{
	const uint8_t *bytes = parser->rest.data;
	size_t size = 0;

	while (size < parser->rest.size &&
	    (isalnum(bytes[size]) || bytes[size] == '.' ||
		((bytes[size] == '-' || bytes[size] == '+') && size > 0 &&
		    tolower(bytes[size - 1]) == 'e')))
		size++;
	if (!real_parse(slice_of(bytes, size), out))
		return false;
	parser->rest = text_behind(parser->rest, size);
	return true;
}

static struct expression *
create_node(struct expression_parser *parser, enum operation operation)
{
	struct expression *node = arena_new(parser->memory, sizeof(*node));

	if (++parser->node_count > EXPRESSION_NODES_MAX && is_ok(parser))
		error_set(parser->err, STATUS_INVALID,
		    "ERR an expression has at most %u operands and operators",
		    EXPRESSION_NODES_MAX);
	*node = (struct expression){.operation = operation};
	return node;
}

static void
parse_arguments(struct expression_parser *parser, struct expression *node,
    const struct function *function)
{
	struct expression **last = &node->operands;

	node->operation = function->operation;
	expect_symbol(parser, "(");
	do {
		*last = parse_binary(parser, 0);
		last = &(*last)->next;
		node->operand_count++;
	} while (accept_symbol(parser, ","));
	expect_symbol(parser, ")");
	if (is_ok(parser) &&
	    (node->operand_count < function->least ||
		node->operand_count > function->most))
		error_set(parser->err, STATUS_INVALID,
		    "Function '%s' expects %u to %u arguments, but got %u",
		    function->name, function->least, function->most,
		    node->operand_count);
}

static void
parse_call(struct expression_parser *parser, struct expression *node)
{
	struct slice name = take_name(parser);

	for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++)
		if (slice_is_word(name, functions[i].name)) {
			parse_arguments(parser, node, &functions[i]);
			return;
		}
	if (is_ok(parser))
		error_set(parser->err, STATUS_INVALID,
		    "Unknown function name '%.*s'",
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
}

static void
parse_unary(struct expression_parser *parser, struct expression *node,
    enum operation operation, unsigned precedence_min)
{
	node->operation = operation;
	node->operands = parse_binary(parser, precedence_min);
	node->operand_count = 1;
}

static struct expression *
parse_operand(struct expression_parser *parser)
{
	struct expression *node = create_node(parser, OPERATION_NUMBER);

	(void)accept_symbol(parser, "+");
	if (accept_symbol(parser, "(")) {
		node = parse_binary(parser, 0);
		expect_symbol(parser, ")");
	} else if (accept_symbol(parser, "!")) {
		parse_unary(parser, node, OPERATION_NOT, PRECEDENCE_COMPARE);
	} else if (accept_symbol(parser, "-")) {
		parse_unary(parser, node, OPERATION_NEGATE, PRECEDENCE_POWER);
	} else if (accept_symbol(parser, "@")) {
		node->operation = OPERATION_PROPERTY;
		node->slot = parser->bind(parser->context, take_name(parser));
	} else if (accept_quoted(parser, &node->text)) {
		node->operation = OPERATION_TEXT;
	} else if (!accept_number(parser, &node->number)) {
		parse_call(parser, node);
	}
	return node;
}

static const struct binary_operator *
accept_operator(struct expression_parser *parser, unsigned precedence_min)
{
	for (size_t i = 0; i < sizeof(operators) / sizeof(operators[0]); i++)
		if (operators[i].precedence >= precedence_min &&
		    accept_symbol(parser, operators[i].symbol))
			return &operators[i];
	return NULL;
}

static struct expression *
parse_binary(struct expression_parser *parser, unsigned precedence_min)
{
	const struct binary_operator *found;
	struct expression *left;

	if (parser->depth++ > EXPRESSION_DEPTH_MAX && is_ok(parser))
		error_set(parser->err, STATUS_INVALID,
		    "ERR an expression has at most %u levels",
		    EXPRESSION_DEPTH_MAX);
	left = parse_operand(parser);
	while ((found = accept_operator(parser, precedence_min)) != NULL) {
		struct expression *node = create_node(parser, found->operation);

		node->symbol = found->symbol;
		node->operands = left;
		node->operand_count = 2;
		/* Only a power groups to the right. */
		left->next = parse_binary(parser,
		    found->precedence +
			(found->precedence != PRECEDENCE_POWER));
		left = node;
	}
	parser->depth--;
	return left;
}

const struct expression *
expression_parse(struct slice text, struct arena *memory,
    expression_binder *bind, void *context, struct error *err)
{
	struct expression_parser parser = {.text = text,
	    .rest = text,
	    .memory = memory,
	    .bind = bind,
	    .context = context,
	    .err = err};
	const struct expression *root = parse_binary(&parser, 0);

	if (parser.rest.size > 0)
		fail_syntax(&parser);
	return root;
}
