#include "common/engine/document/document_path.h"

#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_compare.h"

/* Of filters and parentheses. This bounds the recursion. */
#define NESTING_MAX 32U

/* No array is this long, so larger indexes are equivalent. */
#define INDEX_MAX ((int64_t)1 << 32)

#define SHOWN_BYTES_MAX 32

/* Each parse function returns false after it has set the error. */
struct parser {
	struct slice text;
	struct slice rest;
	unsigned nesting;
	struct arena *memory;
	struct error *err;
	struct document_path *path;
};

static bool parse_segments(struct parser *parser, struct path_segment **link);
static bool parse_filter(struct parser *parser, struct path_test **out);

static void *
new_node(struct parser *parser, size_t size)
{
	return memset(arena_new(parser->memory, size), 0, size);
}

static bool
fail(struct parser *parser, const char *reason)
{
	(void)error_set(parser->err, STATUS_INVALID,
	    "invalid path at offset %zu: %s",
	    parser->text.size - parser->rest.size, reason);
	return false;
}

static bool
refuse(struct parser *parser, const char *feature, struct slice name)
{
	(void)error_set(parser->err, STATUS_INVALID,
	    "invalid path at offset %td: the %s '%.*s' is not supported",
	    name.data - parser->text.data, feature,
	    TEXT_SHOWN(name, SHOWN_BYTES_MAX));
	return false;
}

/* Skips blanks, and returns the next byte, or 0 at the end. */
static uint8_t
peek(struct parser *parser)
{
	while (parser->rest.size > 0 && isspace(parser->rest.data[0]))
		parser->rest = text_behind(parser->rest, 1);
	return parser->rest.size > 0 ? parser->rest.data[0] : 0;
}

static bool
take(struct parser *parser, const char *token)
{
	return peek(parser) != 0 && text_take(&parser->rest, token);
}

static bool
is_one_of(uint8_t byte, const char *bytes)
{
	return byte != 0 && strchr(bytes, byte) != NULL;
}

/* Returns the next letters, digits and `symbols`, without taking them. */
static struct slice
peek_word(struct parser *parser, const char *symbols)
{
	size_t size = 0;

	for ((void)peek(parser); size < parser->rest.size; size++) {
		uint8_t byte = parser->rest.data[size];

		if (!isalnum(byte) && byte < 0x80 && !is_one_of(byte, symbols))
			break;
	}
	return slice_of(parser->rest.data, size);
}

/* Fails, and names the next token if that is one of Redis's other operators. */
static bool
fail_at_token(struct parser *parser, const char *reason)
{
	static const char *const operators[] = {"+", "-", "*", "/", "%", "~",
	    "in", "nin", "subsetof", "anyof", "noneof", "sizeof", "size",
	    "empty", NULL};
	struct slice word = peek_word(parser, "");

	for (const char *const *name = operators; *name != NULL; name++)
		if (word.size <= strlen(*name) &&
		    slice_starts_with(parser->rest, slice_of_string(*name)))
			return refuse(parser, "operator",
			    slice_of(word.data, strlen(*name)));
	return fail(parser, reason);
}

/* Converts a literal to stored text. Returns false if it is not JSON. */
static bool
store_literal(struct parser *parser, struct slice json, struct slice *out)
{
	struct buffer stored = {0};
	bool is_valid =
	    document_compact(json, &stored, parser->err) == STATUS_OK;

	*out = arena_dup(parser->memory, buffer_slice(&stored));
	buffer_deinit(&stored);
	return is_valid;
}

/* A string of a path may also have \' and unescaped control characters. */
static bool
store_string(struct parser *parser, struct slice inside, struct slice *out)
{
	struct buffer json = {0};
	bool is_valid;

	buffer_append_byte(&json, '"');
	for (size_t i = 0; i < inside.size; i++) {
		uint8_t byte = inside.data[i];

		if (byte == '"' || byte < ' ') {
			buffer_printf(&json, "\\u%04x", byte);
			continue;
		}
		if (byte == '\\' && inside.data[++i] != '\'')
			buffer_append_byte(&json, '\\');
		buffer_append_byte(&json, inside.data[i]);
	}
	buffer_append_byte(&json, '"');
	is_valid = store_literal(parser, buffer_slice(&json), out);
	buffer_deinit(&json);
	return is_valid || fail(parser, "invalid escape or UTF-8");
}

static bool
parse_string(struct parser *parser, struct slice *out)
{
	const uint8_t *bytes = parser->rest.data;
	size_t size = 1;

	while (size < parser->rest.size && bytes[size] != bytes[0])
		size += bytes[size] == '\\' ? 2 : 1;
	if (size >= parser->rest.size)
		return fail(parser, "the string has no closing quote");
	if (!store_string(parser, slice_of(bytes + 1, size - 1), out))
		return false;
	parser->rest = text_behind(parser->rest, size + 1);
	return true;
}

/* Returns false, without an error, if no integer follows. */
static bool
take_index(struct parser *parser, int64_t *out)
{
	size_t first = peek(parser) == '-';
	size_t size = first;
	int64_t value = 0;

	for (; size < parser->rest.size && isdigit(parser->rest.data[size]);
	     size++)
		if (value < INDEX_MAX)
			value = value * 10 + (parser->rest.data[size] - '0');
	if (size == first)
		return false;
	parser->rest = text_behind(parser->rest, size);
	*out = first > 0 ? -value : value;
	return true;
}

static bool
parse_index_or_slice(struct parser *parser, struct path_selector *out)
{
	bool has_start = take_index(parser, &out->start);

	out->kind = PATH_INDEX;
	out->end = INDEX_MAX;
	out->step = 1;
	if (!take(parser, ":"))
		return has_start ||
		    fail(
			parser, "expected a quoted name, an index, '*' or '?'");
	out->kind = PATH_SLICE;
	(void)take_index(parser, &out->end);
	if (take(parser, ":"))
		(void)take_index(parser, &out->step);
	return out->step > 0 || fail(parser, "the step must be positive");
}

static bool
parse_selector(struct parser *parser, struct path_selector *out)
{
	if (take(parser, "*")) {
		out->kind = PATH_ALL;
		return true;
	}
	if (take(parser, "?")) {
		out->kind = PATH_FILTER;
		return parse_filter(parser, &out->filter);
	}
	if (!is_one_of(peek(parser), "\"'"))
		return parse_index_or_slice(parser, out);
	out->kind = PATH_NAME;
	return parse_string(parser, &out->name);
}

static bool
parse_union(struct parser *parser, struct path_selector **link)
{
	do {
		*link = new_node(parser, sizeof(**link));
		if (!parse_selector(parser, *link))
			return false;
		link = &(*link)->next;
	} while (take(parser, ","));
	return take(parser, "]") || fail_at_token(parser, "expected ']'");
}

static bool
parse_bare_name(struct parser *parser, struct path_selector *out)
{
	struct slice name = peek_word(parser, "-_`+#%$^/:@");

	out->kind = PATH_NAME;
	if (name.size == 0)
		return fail(parser, "expected a name, '*' or '['");
	if (!store_string(parser, name, &out->name))
		return false;
	parser->rest = text_behind(parser->rest, name.size);
	return peek(parser) != '(' || refuse(parser, "function", name);
}

/* The dot is optional, as at the beginning of a legacy path. */
static bool
parse_segment(struct parser *parser, struct path_segment **out)
{
	struct path_segment *segment = new_node(parser, sizeof(*segment));

	*out = segment;
	segment->is_recursive = take(parser, "..");
	if (!segment->is_recursive)
		(void)take(parser, ".");
	if (take(parser, "["))
		return parse_union(parser, &segment->selectors);
	segment->selectors = new_node(parser, sizeof(*segment->selectors));
	segment->selectors->kind = PATH_ALL;
	return take(parser, "*") || parse_bare_name(parser, segment->selectors);
}

static bool
parse_segments(struct parser *parser, struct path_segment **link)
{
	for (; is_one_of(peek(parser), ".["); link = &(*link)->next)
		if (!parse_segment(parser, link))
			return false;
	return true;
}

/* Filters */

static bool
parse_operand(struct parser *parser, struct path_operand *out)
{
	struct slice word;
	struct slice after;

	out->is_from_root = take(parser, "$");
	if (out->is_from_root || take(parser, "@"))
		return parse_segments(parser, &out->segments);
	if (is_one_of(peek(parser), "\"'"))
		return parse_string(parser, &out->literal);
	if (is_one_of(peek(parser), "[{"))
		return fail(
		    parser, "array and object literals are not supported");
	word = peek_word(parser, "-+._");
	after = text_behind(parser->rest, word.size);
	if (word.size > 0 &&
	    slice_starts_with(text_trim(after), slice_of_string("(")))
		return refuse(parser, "function", word);
	if (!store_literal(parser, word, &out->literal))
		return fail_at_token(parser, "expected '@', '$' or a literal");
	parser->rest = after;
	return true;
}

static bool
parse_comparison(struct parser *parser, struct path_test *out)
{
	static const struct {
		const char *token;
		unsigned orders;
		bool is_negated;
	} operators[] = {
	    {"==", DOCUMENT_EQUAL, false},
	    {"!=", DOCUMENT_EQUAL, true},
	    {"<=", DOCUMENT_LESS | DOCUMENT_EQUAL, false},
	    {">=", DOCUMENT_GREATER | DOCUMENT_EQUAL, false},
	    {"<", DOCUMENT_LESS, false},
	    {">", DOCUMENT_GREATER, false},
	};

	if (!parse_operand(parser, &out->left))
		return false;
	for (size_t i = 0; i < sizeof(operators) / sizeof(operators[0]); i++) {
		if (!take(parser, operators[i].token))
			continue;
		out->kind = PATH_COMPARES;
		out->orders = operators[i].orders;
		out->is_negated = operators[i].is_negated;
		return parse_operand(parser, &out->right);
	}
	if (take(parser, "=~")) {
		out->kind = PATH_MATCHES;
		parser->path->has_regex = true;
		return parse_operand(parser, &out->right);
	}
	out->kind = PATH_EXISTS;
	/* Every literal exists, but `false` fails as a test. */
	out->is_negated =
	    slice_equal(out->left.literal, slice_of_string("false"));
	return true;
}

static bool
parse_term(struct parser *parser, struct path_test **out)
{
	bool is_negated = false;

	while (take(parser, "!"))
		is_negated = !is_negated;
	if (take(parser, "(")) {
		if (!parse_filter(parser, out))
			return false;
		if (!take(parser, ")"))
			return fail_at_token(parser, "expected ')'");
	} else {
		*out = new_node(parser, sizeof(**out));
		if (!parse_comparison(parser, *out))
			return false;
	}
	(*out)->is_negated ^= is_negated;
	return true;
}

/* Parses the terms of an OR or an AND. A single term stands for itself. */
static bool
parse_terms(
    struct parser *parser, enum path_test_kind kind, struct path_test **out)
{
	struct path_test *first = NULL;
	struct path_test **link = &first;

	do {
		if (kind == PATH_OR ? !parse_terms(parser, PATH_AND, link)
				    : !parse_term(parser, link))
			return false;
		link = &(*link)->next;
	} while (take(parser, kind == PATH_OR ? "||" : "&&"));
	*out = first;
	if (first->next != NULL) {
		*out = new_node(parser, sizeof(**out));
		**out = (struct path_test){.kind = kind, .terms = first};
	}
	return true;
}

static bool
parse_filter(struct parser *parser, struct path_test **out)
{
	if (++parser->nesting > NESTING_MAX)
		return fail(
		    parser, "over 32 levels of filters and parentheses");
	if (!parse_terms(parser, PATH_OR, out))
		return false;
	parser->nesting--;
	return true;
}

enum status
document_path_parse(struct slice text, struct arena *memory,
    struct document_path *out, struct error *err)
{
	struct parser parser = {text, text, 0, memory, err, out};

	/* A legacy path can begin with a name such as $ref. */
	*out = (struct document_path){.is_legacy = text.size == 0 ||
		text.data[0] != '$' ||
		(text.size > 1 && !is_one_of(text.data[1], ".["))};
	if (document_path_is_root(text))
		return STATUS_OK;
	if (text.size > DOCUMENT_PATH_BYTES_MAX) {
		parser.rest = text_behind(text, DOCUMENT_PATH_BYTES_MAX);
		(void)fail(&parser, "a path has at most 64 KiB");
		return STATUS_INVALID;
	}
	/* Redis reads -$.a as a negation, and not as two legacy names. */
	if (text_starts_with_any(
		text, (const char *[]){"(", "-$.", "-$[", NULL})) {
		(void)fail(&parser, "arithmetic is not supported");
		return STATUS_INVALID;
	}
	if (!out->is_legacy)
		parser.rest = text_behind(text, 1);
	if (parse_segment(&parser, &out->segments) &&
	    parse_segments(&parser, &out->segments->next) &&
	    (parser.rest.size == 0 ||
		fail_at_token(&parser, "expected '.' or '['")))
		return STATUS_OK;
	return STATUS_INVALID;
}

static bool
is_single_step(const struct path_segment *segment)
{
	const struct path_selector *selector = segment->selectors;

	return !segment->is_recursive && selector->next == NULL &&
	    (selector->kind == PATH_NAME || selector->kind == PATH_INDEX);
}

enum status
document_path_normalize(
    struct slice text, struct buffer *out, bool *is_singular, struct error *err)
{
	struct arena memory = {0};
	struct document_path path;
	enum status status = document_path_parse(text, &memory, &path, err);
	const struct path_segment *segment = path.segments;

	while (
	    status == STATUS_OK && segment != NULL && is_single_step(segment))
		segment = segment->next;
	*is_singular = segment == NULL;
	arena_deinit(&memory);
	if (status != STATUS_OK)
		return status;
	if (document_path_is_root(text))
		text = slice_of_string("$");
	else if (path.is_legacy)
		buffer_printf(out, is_one_of(text.data[0], ".[") ? "$" : "$.");
	buffer_append_slice(out, text);
	return STATUS_OK;
}

const struct path_selector *
document_path_pop(struct document_path *path)
{
	for (struct path_segment **link = &path->segments; *link != NULL;
	     link = &(*link)->next) {
		const struct path_selector *selector = (*link)->selectors;

		if (!is_single_step(*link))
			break;
		if ((*link)->next == NULL) {
			*link = NULL;
			return selector;
		}
	}
	return NULL;
}
