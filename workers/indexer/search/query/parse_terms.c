#include "workers/indexer/search/query/parse_terms.h"

#include "common/base/text.h"
#include "workers/indexer/search/text/term_pattern.h"
#include "workers/indexer/search/text/word_reader.h"
#include "workers/indexer/search/text/words.h"

/* A word or a tag, as the query or PARAMS gives it. */
struct operand {
	struct slice text;
	bool is_parameter;
	bool is_suffix;
	bool is_prefix;
	unsigned edits; /* of a fuzzy word; else 0 */
};

static void
take_operand(struct lexer *lexer, struct operand *operand)
{
	operand->is_parameter = lexer_accept(lexer, "$");
	operand->text = operand->is_parameter ? lexer_take_parameter(lexer)
					      : lexer_take_value(lexer);
}

/*
 * Redis removes the escapes of a parameter, so some clients add them. Others
 * pass `a\-b` to find that very text. Such a parameter matches both ways: this
 * changes the operand to its second spelling, or returns false if it has none.
 */
static bool
unescape_parameter(struct lexer *lexer, struct operand *operand)
{
	if (!operand->is_parameter || !words_is_escaped(operand->text))
		return false;
	buffer_replace(&lexer->token, operand->text);
	words_unescape(&lexer->token);
	operand->text = buffer_slice(&lexer->token);
	operand->is_parameter = false;
	return true;
}

static struct query_term *
create_term(
    struct lexer *lexer, enum term_kind kind, struct slice text, bool folds)
{
	struct query_budget *budget = lexer->query->budget;
	struct query_term *term = budget_new(budget, sizeof(*term));

	if (folds) {
		buffer_clear(&lexer->folded, SIZE_MAX);
		words_fold(text, &lexer->folded);
		text = buffer_slice(&lexer->folded);
	}
	if (kind != TERM_EXACT && text.size > TERM_PATTERN_BYTES_MAX)
		budget_fail(budget,
		    "ERR a pattern or fuzzy word has at most %u bytes",
		    TERM_PATTERN_BYTES_MAX);
	term->kind = kind;
	term->text = budget_copy(budget, text);
	buffer_clear(&lexer->folded, SIZE_MAX);
	if (kind == TERM_PATTERN &&
	    term_pattern_append_prefix(&lexer->folded, term->text).size >
		TERM_PATTERN_TAIL_BYTES_MAX)
		budget_fail(budget,
		    "ERR a pattern has at most %u bytes from its first "
		    "wildcard on",
		    TERM_PATTERN_TAIL_BYTES_MAX);
	return term;
}

/* Without a star at either end, the term is exact. */
static struct query_term *
create_affix(struct lexer *lexer, struct slice text, bool is_suffix,
    bool is_prefix, bool folds)
{
	struct buffer pattern = {0};
	struct query_term *term;

	if (!is_suffix && !is_prefix)
		return create_term(lexer, TERM_EXACT, text, folds);
	if (is_suffix)
		buffer_append_byte(&pattern, '*');
	term_pattern_append_literal(&pattern, text);
	if (is_prefix)
		buffer_append_byte(&pattern, '*');
	term = create_term(lexer, TERM_PATTERN, buffer_slice(&pattern), folds);
	buffer_deinit(&pattern);
	return term;
}

/* Parses w'...', or returns NULL. */
static struct query_term *
parse_wildcard(struct lexer *lexer, bool folds)
{
	struct slice rest = lexer->rest;
	struct slice pattern;
	struct slice name;

	if (!text_take(&rest, "w") || lexer_quoted_size(rest) == 0)
		return NULL;
	lexer->rest = rest;
	name = pattern = lexer_take_quoted(lexer);
	/* w'$5*' has more than a name, and so is a pattern itself. */
	if (text_take(&name, "$") && name.size > 0 &&
	    words_span(name) == name.size) {
		buffer_replace(&lexer->token, name);
		words_unescape(&lexer->token);
		pattern =
		    lexer_find_parameter(lexer, buffer_slice(&lexer->token));
	}
	/* Only the empty pattern finds the empty values of INDEXEMPTY. */
	return create_term(lexer, pattern.size > 0 ? TERM_PATTERN : TERM_EXACT,
	    pattern, folds);
}

static void
require_empty_values(struct lexer *lexer, const struct field_mask *mask)
{
	const struct index_definition *definition = lexer->query->definition;
	const struct index_field *last = NULL;

	for (unsigned i = 0; i < definition->field_count; i++) {
		if (definition->fields[i].type != FIELD_TEXT ||
		    !field_mask_has(mask, i))
			continue;
		last = &definition->fields[i];
		if ((last->flags & FIELD_INDEXEMPTY) != 0)
			return;
	}
	(void)lexer_require(lexer, last, FIELD_TEXT, FIELD_INDEXEMPTY);
}

/* Returns NULL for no terms. */
static struct query_node *
create_text_node(struct lexer *lexer, struct query_term *terms,
    const struct field_mask *mask)
{
	struct query_node *node;

	if (terms == NULL)
		return NULL;
	node = query_node_create(
	    lexer->query, terms->next != NULL ? NODE_PHRASE : NODE_WORD, NULL);
	node->terms = terms;
	node->mask = mask;
	return node;
}

static struct query_term *
create_phrase(struct lexer *lexer, struct slice text)
{
	const struct query *query = lexer->query;
	struct word_reader reader = {.analyzer = query->analyzer,
	    .rest = text,
	    .keeps_stop_words = query->keeps_stop_words};
	struct query_term *first = NULL;
	struct query_term **link = &first;
	struct word word;

	buffer_clear(&lexer->token, SIZE_MAX);
	for (; budget_is_ok(query->budget) &&
	     word_reader_next(&reader, &lexer->token, &word);
	     buffer_clear(&lexer->token, SIZE_MAX)) {
		if (word.is_stop_word)
			continue;
		*link = create_term(
		    lexer, TERM_EXACT, buffer_slice(&lexer->token), false);
		link = &(*link)->next;
	}
	return first;
}

static struct query_term *
parse_phrase(struct lexer *lexer, const struct field_mask *mask)
{
	struct slice text = lexer_take_quoted(lexer);

	if (text.size > 0)
		return create_phrase(lexer, text);
	require_empty_values(lexer, mask);
	return create_term(lexer, TERM_EXACT, text, false);
}

/* Returns NULL for a stop word. */
static struct query_term *
create_word(
    struct lexer *lexer, struct slice text, bool is_suffix, bool is_prefix)
{
	const struct query *query = lexer->query;
	struct query_term *term =
	    create_affix(lexer, text, is_suffix, is_prefix, true);

	if (term->kind == TERM_PATTERN)
		return term;
	if (!query->keeps_stop_words &&
	    analyzer_is_stop_word(query->analyzer, term->text))
		return NULL;
	if (!query->is_verbatim) {
		term->kind = TERM_STEMMED;
		term->stem = budget_copy(query->budget,
		    analyzer_stem(
			query->analyzer, query->language, term->text));
		term->is_stem_a_word = slice_equal(term->stem,
		    analyzer_stem(query->analyzer, query->definition->language,
			term->stem));
	}
	return term;
}

/* Consumes the Han characters that directly follow `first`. Returns the run. */
static struct slice
take_run(struct slice first, struct slice *rest)
{
	for (;;) {
		struct slice after = *rest;
		struct slice word = words_take(&after, true);

		if (word.data != rest->data || !words_has_han(word))
			return first;
		first.size += word.size;
		*rest = after;
	}
}

/*
 * Chinese has no blanks, so one token may have several conditions. A star at
 * its end means nothing beside a run, which is found anywhere in a text.
 */
static struct query_node *
split_chinese(struct lexer *lexer, const struct field_mask *mask,
    struct slice text, bool is_suffix, bool is_prefix)
{
	struct query_node *first = NULL;
	struct query_node **link = &first;
	struct buffer escaped = {0};
	struct slice rest;
	struct slice word;

	/* Every byte of the text is literal. */
	words_escape(text, &escaped);
	rest = text = buffer_slice(&escaped);
	while (budget_yield(lexer->query->budget, 1) &&
	    (word = words_take(&rest, true)).size > 0) {
		buffer_clear(&lexer->token, SIZE_MAX);
		words_append(word, &lexer->token);
		*link = create_text_node(lexer,
		    words_has_han(word)
			? create_phrase(lexer, take_run(word, &rest))
			: create_word(lexer, buffer_slice(&lexer->token),
			      is_suffix && word.data == text.data,
			      is_prefix && rest.size == 0),
		    mask);
		if (*link != NULL)
			link = &(*link)->next;
	}
	buffer_deinit(&escaped);
	return first != NULL && first->next != NULL
	    ? query_node_create(lexer->query, NODE_AND, first)
	    : first;
}

/* For a fuzzy word or a wildcard. */
static struct query_node *
create_inexact_node(
    struct lexer *lexer, struct query_term *term, const struct field_mask *mask)
{
	/* Each is compared with single words, and so with one character. */
	if (lexer->query->analyzer->is_chinese && words_has_han(term->text))
		budget_fail(lexer->query->budget,
		    "ERR a fuzzy word or a wildcard cannot have Han characters "
		    "in a Chinese index");
	return create_text_node(lexer, term, mask);
}

static struct query_node *
create_spelling_node(struct lexer *lexer, const struct operand *word,
    const struct field_mask *mask)
{
	if (word->edits > 0) {
		struct query_term *term =
		    create_term(lexer, TERM_FUZZY, word->text, true);

		term->edits = word->edits;
		return create_inexact_node(lexer, term, mask);
	}
	if (lexer->query->analyzer->is_chinese && word->text.size > 0)
		return split_chinese(
		    lexer, mask, word->text, word->is_suffix, word->is_prefix);
	return create_text_node(lexer,
	    create_word(lexer, word->text, word->is_suffix, word->is_prefix),
	    mask);
}

/* Returns NULL for a stop word. */
static struct query_node *
create_word_node(
    struct lexer *lexer, struct operand word, const struct field_mask *mask)
{
	struct query_node *node = create_spelling_node(lexer, &word, mask);
	struct query_node *other;

	if (node == NULL || !unescape_parameter(lexer, &word))
		return node;
	other = create_spelling_node(lexer, &word, mask);
	if (other == NULL)
		return NULL;
	node->next = other;
	return query_node_create(lexer->query, NODE_OR, node);
}

static struct query_node *
parse_word(struct lexer *lexer, const struct field_mask *mask, bool is_suffix)
{
	struct operand word = {.is_suffix = is_suffix};

	take_operand(lexer, &word);
	word.is_prefix = text_take(&lexer->rest, "*");
	return create_word_node(lexer, word, mask);
}

static struct query_node *
parse_fuzzy(struct lexer *lexer, const struct field_mask *mask)
{
	struct operand word = {0};

	while (word.edits < TERM_EDITS_MAX && lexer_accept(lexer, "%"))
		word.edits++;
	take_operand(lexer, &word);
	for (unsigned i = 0; i < word.edits; i++)
		lexer_expect(lexer, "%");
	return create_word_node(lexer, word, mask);
}

struct query_node *
parse_text(struct lexer *lexer, const struct field_mask *mask)
{
	int next = lexer_peek(lexer);
	struct query_term *term;

	if (next == '"' || next == '\'')
		return create_text_node(lexer, parse_phrase(lexer, mask), mask);
	if (lexer_accept(lexer, "*"))
		return words_span(lexer->rest) > 0 ||
			slice_starts_with(lexer->rest, slice_of_string("$"))
		    ? parse_word(lexer, mask, true)
		    : query_node_create(lexer->query, NODE_ALL, NULL);
	if (next == '%')
		return parse_fuzzy(lexer, mask);
	term = parse_wildcard(lexer, true);
	return term != NULL ? create_inexact_node(lexer, term, mask)
			    : parse_word(lexer, mask, false);
}

/* Consumes text up to `|`, `}` or `*`, and leaves out the blanks at its end. */
static struct slice
take_bare_tag(struct lexer *lexer)
{
	struct slice rest = lexer->rest;
	size_t size = 0;

	for (size_t i = 0; i < rest.size; i++) {
		uint8_t byte = rest.data[i];

		if (byte == '|' || byte == '}' || byte == '*')
			break;
		i += byte == '\\' && i + 1 < rest.size;
		if (!isspace(byte))
			size = i + 1;
	}
	if (size == 0)
		lexer_fail(lexer, "Syntax error");
	lexer->rest = text_behind(rest, size);
	return slice_of(rest.data, size);
}

static void
add_tag(struct query_node *node, struct query_term *term)
{
	term->next = node->terms;
	node->terms = term;
}

static void
parse_tag(struct lexer *lexer, struct query_node *node)
{
	bool folds = (node->field->flags & FIELD_CASESENSITIVE) == 0;
	struct operand tag = {.is_suffix = lexer_accept(lexer, "*")};
	struct query_term *wildcard =
	    tag.is_suffix ? NULL : parse_wildcard(lexer, folds);

	if (wildcard != NULL) {
		add_tag(node, wildcard);
		return;
	}
	if (slice_starts_with(lexer->rest, slice_of_string("$"))) {
		take_operand(lexer, &tag);
	} else {
		buffer_replace(&lexer->token,
		    lexer_quoted_size(lexer->rest) > 0
			? lexer_take_quoted(lexer)
			: take_bare_tag(lexer));
		words_unescape(&lexer->token);
		tag.text = buffer_slice(&lexer->token);
	}
	if (tag.text.size == 0)
		(void)lexer_require(
		    lexer, node->field, FIELD_TAG, FIELD_INDEXEMPTY);
	tag.is_prefix = text_take(&lexer->rest, "*");
	do
		add_tag(node,
		    create_affix(
			lexer, tag.text, tag.is_suffix, tag.is_prefix, folds));
	while (unescape_parameter(lexer, &tag));
}

struct query_node *
parse_tags(struct lexer *lexer, const struct index_field *field)
{
	struct query_node *node =
	    query_node_create(lexer->query, NODE_TAGS, NULL);

	if (!lexer_require(lexer, field, FIELD_TAG, 0))
		return NULL;
	node->field = field;
	do
		parse_tag(lexer, node);
	while (lexer_accept(lexer, "|"));
	lexer_expect(lexer, "}");
	return node;
}
