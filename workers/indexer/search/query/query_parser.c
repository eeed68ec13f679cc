#include "workers/indexer/search/query/query_parser.h"

#include "workers/indexer/search/query/parse_ranges.h"
#include "workers/indexer/search/query/parse_terms.h"
#include "common/protocols/search/search_message.h"

/* Operands in order. NULL stands for a stop word, which is no condition. */
struct operands {
	struct query_node *first;
	struct query_node *last;
};

static struct query_node *
parse_operand(struct lexer *lexer, const struct field_mask *mask);
static struct query_node *
parse_union(struct lexer *lexer, const struct field_mask *mask);

static void
add_operand(struct operands *operands, struct query_node *node)
{
	if (node == NULL)
		return;
	if (operands->last == NULL)
		operands->first = node;
	else
		operands->last->next = node;
	operands->last = node;
}

static struct query_node *
combine(
    struct lexer *lexer, enum node_kind kind, const struct operands *operands)
{
	return operands->first == operands->last
	    ? operands->first
	    : query_node_create(lexer->query, kind, operands->first);
}

static bool
is_first_dialect(const struct lexer *lexer)
{
	return lexer->query->dialect == 1;
}

static bool
is_at_operand(struct lexer *lexer, const char *stops)
{
	int next = lexer_peek(lexer);

	return next != LEXER_END && strchr("|)=", next) == NULL &&
	    strchr(stops, next) == NULL;
}

static struct query_node *
parse_intersection(
    struct lexer *lexer, const struct field_mask *mask, const char *stops)
{
	struct operands operands = {0};

	do
		add_operand(&operands,
		    is_first_dialect(lexer) ? parse_union(lexer, mask)
					    : parse_operand(lexer, mask));
	while (is_at_operand(lexer, stops));
	return combine(lexer, NODE_AND, &operands);
}

static struct query_node *
parse_union(struct lexer *lexer, const struct field_mask *mask)
{
	struct operands operands = {0};

	do
		add_operand(&operands,
		    is_first_dialect(lexer)
			? parse_operand(lexer, mask)
			: parse_intersection(lexer, mask, ""));
	while (lexer_peek(lexer) == '|' && lexer_accept(lexer, "|"));
	return combine(lexer, NODE_OR, &operands);
}

static struct query_node *
parse_expression(struct lexer *lexer, const struct field_mask *mask)
{
	return is_first_dialect(lexer) ? parse_intersection(lexer, mask, "")
				       : parse_union(lexer, mask);
}

static struct query_node *
parse_text_fields(
    struct lexer *lexer, const struct index_field *field, bool has_more)
{
	struct field_mask *mask =
	    budget_new(lexer->query->budget, sizeof(*mask));

	while (lexer_require(lexer, field, FIELD_TEXT, 0)) {
		if (field_mask_has(lexer->query->in_fields, field->number))
			field_mask_add(mask, field->number);
		if (!has_more)
			break;
		field = lexer_take_field(lexer);
		has_more = lexer_accept(lexer, "|");
		if (!has_more)
			lexer_expect(lexer, ":");
	}
	return is_first_dialect(lexer) ? parse_union(lexer, mask)
				       : parse_operand(lexer, mask);
}

/* Parses what follows `@`. */
static struct query_node *
parse_field(struct lexer *lexer)
{
	const struct index_field *field = lexer_take_field(lexer);

	if (field == NULL)
		return NULL;
	if (lexer_accept(lexer, "|"))
		return parse_text_fields(lexer, field, true);
	if (!lexer_accept(lexer, ":"))
		return parse_comparison(lexer, field);
	if (lexer_accept(lexer, "{"))
		return parse_tags(lexer, field);
	if (lexer_accept(lexer, "["))
		return parse_range(lexer, field);
	return parse_text_fields(lexer, field, false);
}

static bool
accept_missing(struct lexer *lexer)
{
	struct slice start = lexer->rest;

	if (lexer_accept_word(lexer, "ismissing") && lexer_accept(lexer, "("))
		return true;
	lexer->rest = start;
	return false;
}

static struct query_node *
parse_missing(struct lexer *lexer)
{
	struct query_node *node =
	    query_node_create(lexer->query, NODE_MISSING, NULL);

	lexer_expect(lexer, "@");
	node->field = lexer_take_field(lexer);
	if (node->field != NULL)
		(void)lexer_require(
		    lexer, node->field, node->field->type, FIELD_INDEXMISSING);
	lexer_expect(lexer, ")");
	return node;
}

static bool
is_at_plain_word(struct lexer *lexer)
{
	struct slice rest;
	size_t size;

	(void)lexer_peek(lexer);
	rest = lexer->rest;
	if (accept_missing(lexer)) {
		lexer->rest = rest;
		return false;
	}
	size = lexer_term_size(rest);
	return size > 0 && (size == rest.size || rest.data[size] != '*');
}

static struct query_node *
parse_words(struct lexer *lexer, const struct field_mask *mask)
{
	bool is_run = is_first_dialect(lexer) && is_at_plain_word(lexer);
	struct operands operands = {0};

	do
		add_operand(&operands, parse_text(lexer, mask));
	while (is_run && is_at_plain_word(lexer));
	return combine(lexer, NODE_AND, &operands);
}

static struct query_node *
parse_prefixed(
    struct lexer *lexer, const struct field_mask *mask, enum node_kind kind)
{
	struct query_node *inner = is_first_dialect(lexer)
	    ? parse_intersection(lexer, mask, kind == NODE_NOT ? "-~\"" : "~")
	    : parse_operand(lexer, mask);

	return inner != NULL ? query_node_create(lexer->query, kind, inner)
			     : NULL;
}

static struct query_node *
parse_operand(struct lexer *lexer, const struct field_mask *mask)
{
	struct query_node *node;

	if (lexer->depth++ > QUERY_DEPTH_MAX)
		budget_fail(lexer->query->budget,
		    "ERR a query has at most %u levels", QUERY_DEPTH_MAX);
	(void)lexer_peek(lexer);
	if (lexer_accept(lexer, "(")) {
		node = parse_expression(lexer, mask);
		lexer_expect(lexer, ")");
	} else if (lexer_accept(lexer, "@")) {
		node = parse_field(lexer);
	} else if (lexer_accept(lexer, "~")) {
		node = parse_prefixed(lexer, mask, NODE_OPTIONAL);
	} else if (lexer_term_size(lexer->rest) == 0 &&
	    lexer_accept(lexer, "-")) {
		node = parse_prefixed(lexer, mask, NODE_NOT);
	} else if (accept_missing(lexer)) {
		node = parse_missing(lexer);
	} else {
		node = parse_words(lexer, mask);
	}
	lexer->depth--;
	parse_attributes(lexer, node,
	    node != NULL && node->kind == NODE_VECTOR_RANGE ? node->vector
							    : NULL);
	return node;
}

void
query_parse(struct query *query, struct slice text)
{
	struct lexer lexer = {.query = query, .text = text, .rest = text};
	struct query_node *root = NULL;

	if (text.size > SEARCH_QUERY_BYTES_MAX)
		budget_fail(query->budget, "ERR a query has at most %u MiB",
		    SEARCH_QUERY_BYTES_MAX >> 20);
	if (lexer_peek(&lexer) != LEXER_END)
		root = parse_expression(&lexer, query->in_fields);
	if (lexer_accept(&lexer, "=>")) {
		lexer_expect(&lexer, "[");
		parse_nearest(&lexer);
	}
	if (lexer_peek(&lexer) != LEXER_END)
		lexer_fail(&lexer, "Syntax error");
	/* A query that is empty, or has only stop words, matches nothing. */
	if (root == NULL)
		root = query_node_create(query, NODE_OR, NULL);
	root->next = query->filters;
	query->root = root->next != NULL
	    ? query_node_create(query, NODE_AND, root)
	    : root;
	buffer_deinit(&lexer.token);
	buffer_deinit(&lexer.folded);
}
