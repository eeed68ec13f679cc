/*
 * Input that needs no change is copied in runs. A run ends at a blank, or at an
 * escape that is rewritten, so compact input is copied once, at its end.
 */
#include "common/engine/document/document_compact.h"

#include <math.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/codec/encoding.h"
#include "common/codec/json_text.h"
#include "common/codec/utf8.h"
#include "common/engine/document/document_names.h"
#include "common/engine/document/document_number.h"
#include "common/codec/json_scan.h"

/* A larger object needs an index to find repeated names. */
#define SMALL_OBJECT_MEMBERS 64U

/* With fewer digits and an exponent below 100, a number fits in a double. */
#define SAFE_NUMBER_BYTES 200

#define ESCAPE_BYTES 6 /* of \u0000 */

struct parser {
	const uint8_t *end;
	const uint8_t *run; /* the input from here on is not copied yet */
	uint8_t *out;
	size_t size; /* of the output; above `capacity` if that is too small */
	size_t capacity;
	const char *fault;
	const uint8_t *fault_at;
};

/* The hashes of an object's names, as long as they prove that all differ. */
struct seen_names {
	uint32_t hashes[SMALL_OBJECT_MEMBERS];
	uint64_t filter; /* one bit for each hash */
	unsigned count;
	bool may_repeat;
};

/* A parse function returns the position after its token, or this NULL. */
static const uint8_t *
fail(struct parser *parser, const uint8_t *at, const char *fault)
{
	parser->fault =
	    at == parser->end ? "unexpected end of the text" : fault;
	parser->fault_at = at;
	return NULL;
}

static inline bool
is_at(const struct parser *parser, const uint8_t *at, uint8_t byte)
{
	return at < parser->end && *at == byte;
}

static inline void
emit(struct parser *parser, struct slice bytes)
{
	if (parser->size + bytes.size <= parser->capacity)
		memcpy(parser->out + parser->size, bytes.data, bytes.size);
	parser->size += bytes.size;
}

/* Ends the run at `from`, and begins the next one at `to`. */
static inline void
omit(struct parser *parser, const uint8_t *from, const uint8_t *to)
{
	emit(parser, document_between(parser->run, from));
	parser->run = to;
}

static inline const uint8_t *
skip_blanks(struct parser *parser, const uint8_t *at)
{
	const uint8_t *start = at;

	if (LIKELY(at == parser->end || *at > ' '))
		return at;
	while (at < parser->end &&
	    (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t'))
		at++;
	omit(parser, start, at);
	return at;
}

/* Returns the code unit of a \u escape, or -1. */
static int
read_code_unit(const struct parser *parser, const uint8_t *at)
{
	int unit = 0;

	if (parser->end - at < ESCAPE_BYTES || at[0] != '\\' || at[1] != 'u')
		return -1;
	for (int i = 2; i < ESCAPE_BYTES; i++) {
		if (!isxdigit(at[i]))
			return -1;
		unit = unit << 4 | ((at[i] & 0xf) + (at[i] > '9' ? 9 : 0));
	}
	return unit;
}

static void
emit_character(struct parser *parser, uint32_t code)
{
	uint8_t bytes[UTF8_BYTES_MAX];
	uint8_t escaped[ESCAPE_BYTES];
	struct slice character = slice_of(bytes, utf8_encode(code, bytes));
	size_t size;

	if (character.size == 1 && json_text_measure(character, &size))
		character = document_between(
		    escaped, json_text_write(escaped, character, size));
	emit(parser, character);
}

static const uint8_t *
parse_escape(struct parser *parser, const uint8_t *at)
{
	const uint8_t *next;
	int code;

	switch (at + 1 < parser->end ? at[1] : 0) {
	case '/':
		omit(parser, at, at + 1);
		return at + 2;
	case '"':
	case '\\':
	case 'b':
	case 'f':
	case 'n':
	case 'r':
	case 't':
		return at + 2;
	default:
		code = read_code_unit(parser, at);
	}
	if (code < 0)
		return fail(parser, at, "invalid escape");
	next = at + ESCAPE_BYTES;
	if (code >= 0xd800 && code <= 0xdfff) {
		int low = read_code_unit(parser, next);

		if (code >= 0xdc00 || low < 0xdc00 || low > 0xdfff)
			return fail(parser, at, "lone surrogate");
		code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
		next += ESCAPE_BYTES;
	}
	omit(parser, at, next);
	emit_character(parser, (uint32_t)code);
	return next;
}

static const uint8_t *
parse_non_ascii(struct parser *parser, const uint8_t *at)
{
	while (at < parser->end && *at >= 0x80) {
		size_t size =
		    utf8_sequence_size(at, (size_t)(parser->end - at));

		if (size == 0)
			return fail(parser, at, "invalid UTF-8");
		at += size;
	}
	return at;
}

static inline const uint8_t *
parse_string(struct parser *parser, const uint8_t *at)
{
	for (at++; at != NULL;) {
		at = scan_past_plain_ascii(at, parser->end);
		if (LIKELY(is_at(parser, at, '"')))
			return at + 1;
		if (at == parser->end || *at < ' ')
			return fail(
			    parser, at, "control character in a string");
		at = *at == '\\' ? parse_escape(parser, at)
				 : parse_non_ascii(parser, at);
	}
	return NULL;
}

static inline const uint8_t *
parse_digits(struct parser *parser, const uint8_t *at)
{
	const uint8_t *next = scan_past_digits(at, parser->end);

	return next > at ? next : fail(parser, at, "invalid number");
}

static const uint8_t *
parse_number(struct parser *parser, const uint8_t *start)
{
	const uint8_t *digits = start + (*start == '-');
	const uint8_t *at = parse_digits(parser, digits);
	bool has_long_exponent = false;

	if (at != NULL && *digits == '0' && at - digits > 1)
		return fail(parser, digits, "leading zero in a number");
	if (at != NULL && is_at(parser, at, '.'))
		at = parse_digits(parser, at + 1);
	if (at != NULL && (is_at(parser, at, 'e') || is_at(parser, at, 'E'))) {
		at++;
		digits =
		    at + (is_at(parser, at, '-') || is_at(parser, at, '+'));
		at = parse_digits(parser, digits);
		has_long_exponent = at != NULL && at - digits > 2;
	}
	if (at != NULL &&
	    (has_long_exponent || at - start > SAFE_NUMBER_BYTES) &&
	    isinf(document_to_double(document_between(start, at))))
		return fail(parser, start, "number out of range");
	return at;
}

static const uint8_t *
parse_word(struct parser *parser, const uint8_t *at)
{
	struct slice rest = document_between(at, parser->end);

	if (text_take(&rest, "true") || text_take(&rest, "false") ||
	    text_take(&rest, "null"))
		return rest.data;
	return fail(parser, at, "expected value");
}

static inline void
note_name(struct seen_names *seen, struct slice name)
{
	uint32_t hash;
	uint64_t bit;

	seen->may_repeat |= seen->count == SMALL_OBJECT_MEMBERS;
	if (seen->may_repeat)
		return;
	hash = (uint32_t)hash64(name);
	bit = (uint64_t)1 << hash % 64;
	if ((seen->filter & bit) != 0)
		for (unsigned i = 0; i < seen->count; i++)
			seen->may_repeat |= seen->hashes[i] == hash;
	seen->filter |= bit;
	seen->hashes[seen->count++] = hash;
}

/*
 * The output ends with an object, which begins at `offset`. A repeated name
 * keeps its first position and its last value.
 */
static void
remove_repeats(struct parser *parser, size_t offset)
{
	struct slice object =
	    slice_of(parser->out + offset, parser->size - offset);
	struct document_cursor cursor = document_items(object);
	struct document_names names;
	struct document_item item;
	struct buffer kept = {0};

	document_names_init(&names, object);
	while (names.has_repeats && document_next(&cursor, &item)) {
		if (!document_names_take(&names, item.name, &item.value))
			continue;
		buffer_append_byte(&kept, buffer_size(&kept) == 0 ? '{' : ',');
		buffer_append_slice(&kept, item.name);
		buffer_append_byte(&kept, ':');
		buffer_append_slice(&kept, item.value);
	}
	if (names.has_repeats) {
		buffer_append_byte(&kept, '}');
		parser->size = offset;
		emit(parser, buffer_slice(&kept));
	}
	buffer_deinit(&kept);
	document_names_deinit(&names);
}

static const uint8_t *
parse_value(struct parser *parser, const uint8_t *at, unsigned depth);

/* Parses a name, its colon, and the blanks around them. */
static inline const uint8_t *
parse_name(struct parser *parser, const uint8_t *at, struct seen_names *seen)
{
	const uint8_t *name = skip_blanks(parser, at);

	if (!is_at(parser, name, '"'))
		return fail(parser, name, "expected a name in double quotes");
	at = parse_string(parser, name);
	if (at == NULL)
		return NULL;
	/* A name whose escapes were rewritten may have another spelling. */
	seen->may_repeat |= parser->run > name;
	note_name(seen, document_between(name, at));
	at = skip_blanks(parser, at);
	return is_at(parser, at, ':') ? at + 1
				      : fail(parser, at, "expected ':'");
}

static const uint8_t *
parse_object(struct parser *parser, const uint8_t *at, unsigned depth)
{
	size_t offset = parser->size + (size_t)(at - parser->run);
	struct seen_names seen;

	/* Clearing the hashes too would double the cost of a small object. */
	seen.filter = 0;
	seen.count = 0;
	seen.may_repeat = false;
	at = skip_blanks(parser, at + 1);
	if (is_at(parser, at, '}'))
		return at + 1;
	for (;; at++) {
		at = parse_name(parser, at, &seen);
		if (at != NULL)
			at = parse_value(parser, at, depth);
		if (at == NULL)
			return NULL;
		if (!is_at(parser, at, ','))
			break;
	}
	if (!is_at(parser, at, '}'))
		return fail(parser, at, "expected ',' or '}'");
	if (seen.may_repeat) {
		omit(parser, at + 1, at + 1);
		if (parser->size <= parser->capacity)
			remove_repeats(parser, offset);
	}
	return at + 1;
}

static const uint8_t *
parse_array(struct parser *parser, const uint8_t *at, unsigned depth)
{
	at = skip_blanks(parser, at + 1);
	if (is_at(parser, at, ']'))
		return at + 1;
	for (;; at++) {
		at = parse_value(parser, at, depth);
		if (at == NULL)
			return NULL;
		if (!is_at(parser, at, ','))
			break;
	}
	return is_at(parser, at, ']') ? at + 1
				      : fail(parser, at, "expected ',' or ']'");
}

/* Includes the blanks on both sides. `depth` containers enclose the value. */
static const uint8_t *
parse_value(struct parser *parser, const uint8_t *at, unsigned depth)
{
	uint8_t first;

	at = skip_blanks(parser, at);
	first = at < parser->end ? *at : 0;
	if (first == '"')
		at = parse_string(parser, at);
	else if (first == '-' || (first >= '0' && first <= '9'))
		at = parse_number(parser, at);
	else if (first != '{' && first != '[')
		at = parse_word(parser, at);
	else if (depth == DOCUMENT_DEPTH_MAX)
		at = fail(parser, at, DOCUMENT_ERROR_DEPTH);
	else if (first == '{')
		at = parse_object(parser, at, depth + 1);
	else
		at = parse_array(parser, at, depth + 1);
	return at != NULL ? skip_blanks(parser, at) : NULL;
}

static enum status
describe_fault(
    const struct parser *parser, struct slice text, struct error *err)
{
	struct slice before = document_between(text.data, parser->fault_at);
	struct slice line;
	size_t line_number = 1;

	while (text_cut(&before, '\n', &line))
		line_number++;
	return error_set(err, STATUS_INVALID,
	    "invalid JSON: %s at line %zu column %zu",
	    encoding_resembles_utf16(text) ? "UTF-16 instead of UTF-8"
					   : parser->fault,
	    line_number, line.size + 1);
}

enum status
document_too_large(size_t bytes_max, struct error *err)
{
	return error_set(err, STATUS_LIMITED,
	    "the document exceeds the size limit of %zu bytes", bytes_max);
}

enum status
document_compact(struct slice text, struct buffer *out, struct error *err)
{
	struct parser parser;
	const uint8_t *at;

	text = encoding_skip_utf8_mark(text);
	if (text.size == 0)
		text = slice_of_string("");
	parser = (struct parser){.run = text.data,
	    .end = document_end(text),
	    .capacity = text.size < DOCUMENT_BYTES_MAX ? text.size
						       : DOCUMENT_BYTES_MAX};
	parser.out = buffer_reserve(out, parser.capacity);
	at = parse_value(&parser, text.data, 0);
	if (at != NULL && at != parser.end)
		at = fail(&parser, at, "trailing characters");
	if (at == NULL)
		return describe_fault(&parser, text, err);
	omit(&parser, at, at);
	if (parser.size > parser.capacity)
		return document_too_large(DOCUMENT_BYTES_MAX, err);
	buffer_commit(out, parser.size);
	return STATUS_OK;
}
