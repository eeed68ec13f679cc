#include "workers/indexer/search/query/query_lexer.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "workers/indexer/search/source/field_values.h"
#include "workers/indexer/search/text/words.h"

#define NEAR_BYTES 40

void
lexer_fail(struct lexer *lexer, const char *what)
{
	struct slice near = lexer->rest;
	size_t size = words_span(near);

	if (size > 0)
		near.size = size;
	if (near.size == 0)
		near = slice_of_string("the end");
	budget_fail(lexer->query->budget, "%s at offset %zu near %.*s", what,
	    lexer->text.size - lexer->rest.size, TEXT_SHOWN(near, NEAR_BYTES));
}

static void
skip_blanks(struct lexer *lexer)
{
	if (!budget_yield(lexer->query->budget, 1))
		lexer->rest.size = 0;
	while (lexer->rest.size > 0 && isspace(lexer->rest.data[0]))
		lexer->rest = text_behind(lexer->rest, 1);
}

static bool
has_meaning(const struct lexer *lexer)
{
	static const char operators[] = "\"|(){}[]:;-~*%";
	struct slice rest = lexer->rest;
	uint8_t byte = rest.data[0];

	if (byte == '@' || byte == '$')
		return words_span(text_behind(rest, 1)) > 0;
	/* The apostrophe of "it's" begins no phrase. */
	if (byte == '\'')
		return lexer->query->dialect > 1 &&
		    (rest.data == lexer->text.data ||
			!isalnum(rest.data[-1])) &&
		    budget_yield(lexer->query->budget, rest.size / 16) &&
		    lexer_quoted_size(rest) > 0;
	return memchr(operators, byte, sizeof(operators) - 1) != NULL ||
	    words_span(rest) > 0 || text_take(&rest, "=>");
}

int
lexer_peek(struct lexer *lexer)
{
	skip_blanks(lexer);
	while (lexer->rest.size > 0 && !has_meaning(lexer))
		(void)words_take_character(&lexer->rest);
	return lexer->rest.size > 0 ? lexer->rest.data[0] : LEXER_END;
}

bool
lexer_accept(struct lexer *lexer, const char *text)
{
	skip_blanks(lexer);
	return text_take(&lexer->rest, text);
}

void
lexer_expect(struct lexer *lexer, const char *text)
{
	if (!lexer_accept(lexer, text))
		lexer_fail(lexer, "Syntax error");
}

bool
lexer_accept_word(struct lexer *lexer, const char *word)
{
	skip_blanks(lexer);
	if (!slice_is_word(
		slice_of(lexer->rest.data, words_span(lexer->rest)), word))
		return false;
	lexer->rest = text_behind(lexer->rest, strlen(word));
	return true;
}

/*
 * Returns the end of a marker and its digits at `at`; `at` if there are none.
 */
static size_t
skip_digits(struct slice text, size_t at, const char *marker)
{
	struct slice rest = text_behind(text, at);

	if (!text_take(&rest, marker) || rest.size == 0 ||
	    !isdigit(rest.data[0]))
		return at;
	at += strlen(marker);
	while (at < text.size && isdigit(text.data[at]))
		at++;
	return at;
}

/* As in Redis, `user-5` has the word `-5`, and does not exclude the word 5. */
size_t
lexer_term_size(struct slice text)
{
	size_t size =
	    u64_max(skip_digits(text, 0, ""), skip_digits(text, 0, "-"));

	if (size > 0)
		size = skip_digits(text, skip_digits(text, size, "."), "e-");
	return u64_max(size, words_span(text));
}

static struct slice
take_token(struct lexer *lexer, size_t size)
{
	if (size == 0) {
		lexer_fail(lexer, "Syntax error");
		return slice_of_string("");
	}
	buffer_replace(&lexer->token, slice_of(lexer->rest.data, size));
	words_unescape(&lexer->token);
	lexer->rest = text_behind(lexer->rest, size);
	return buffer_slice(&lexer->token);
}

struct slice
lexer_take_name(struct lexer *lexer)
{
	skip_blanks(lexer);
	return take_token(lexer, words_span(lexer->rest));
}

struct slice
lexer_find_parameter(struct lexer *lexer, struct slice name)
{
	const struct arguments *parameters = &lexer->query->parameters;
	struct query_budget *budget = lexer->query->budget;

	for (size_t i = 0; i + 1 < parameters->count; i += 2)
		if (slice_equal(parameters->next[i], name)) {
			(void)budget_yield(
			    budget, i + parameters->next[i + 1].size);
			return parameters->next[i + 1];
		}
	budget_fail(budget, "No such parameter `%.*s`",
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
	return name;
}

struct slice
lexer_take_parameter(struct lexer *lexer)
{
	return lexer_find_parameter(lexer, lexer_take_name(lexer));
}

struct slice
lexer_take_value(struct lexer *lexer)
{
	return lexer_accept(lexer, "$")
	    ? lexer_take_parameter(lexer)
	    : take_token(lexer, lexer_term_size(lexer->rest));
}

size_t
lexer_quoted_size(struct slice text)
{
	if (text.size == 0 || (text.data[0] != '"' && text.data[0] != '\''))
		return 0;
	for (size_t i = 1; i < text.size; i += text.data[i] == '\\' ? 2 : 1)
		if (text.data[i] == text.data[0])
			return i + 1;
	return 0;
}

struct slice
lexer_take_quoted(struct lexer *lexer)
{
	struct slice start = lexer->rest;
	size_t size = lexer_quoted_size(start);

	if (size == 0) {
		lexer_fail(lexer, "Syntax error");
		return slice_of_string("");
	}
	lexer->rest = text_behind(start, size);
	return slice_of(start.data + 1, size - 2);
}

static bool
is_number_byte(uint8_t byte)
{
	return isalnum(byte) || byte == '.' || byte == '+' || byte == '-';
}

double
lexer_take_number(struct lexer *lexer)
{
	bool is_negated = lexer_accept(lexer, "-$");
	struct slice start = lexer->rest;
	struct slice text = slice_of(start.data, 0);
	double number;

	if (is_negated || lexer_accept(lexer, "$") ||
	    lexer_accept(lexer, "+$")) {
		text = lexer_take_parameter(lexer);
	} else {
		while (text.size < start.size &&
		    is_number_byte(text.data[text.size]))
			text.size++;
		lexer->rest = text_behind(start, text.size);
	}
	if (field_parse_number(text, &number))
		return is_negated ? -number : number;
	lexer->rest = start;
	lexer_fail(lexer, "Syntax error: expected a number");
	return 0;
}

const struct index_field *
lexer_take_field(struct lexer *lexer)
{
	const struct index_definition *definition = lexer->query->definition;
	struct slice start = lexer->rest;
	const struct index_field *field =
	    definition_find_field(definition, lexer_take_name(lexer));

	(void)budget_yield(lexer->query->budget, definition->field_count);
	if (field != NULL)
		return field;
	lexer->rest = start;
	lexer_fail(lexer, "Unknown field");
	return NULL;
}

bool
lexer_require(struct lexer *lexer, const struct index_field *field,
    enum field_type type, unsigned flag)
{
	char what[ERROR_TEXT_BYTES_MAX];

	if (field == NULL)
		return false;
	if (field->type == type && (field->flags & flag) == flag)
		return true;
	(void)snprintf(what, sizeof(what),
	    "The field `%.*s` must be declared %s for the condition",
	    TEXT_SHOWN(field->name, ARGUMENT_SHOWN_BYTES),
	    field->type != type ? field_type_names[type]
				: field_flag_names[__builtin_ctz(flag)]);
	lexer_fail(lexer, what);
	return false;
}
