#include "common/engine/document/document_value.h"

#include "common/base/text.h"
#include "common/codec/json_scan.h"

enum document_kind
document_kind(struct slice value)
{
	if (value.size < 2)
		return value.size == 0 ? DOCUMENT_NULL : DOCUMENT_NUMBER;
	switch (value.data[0]) {
	case '{':
		return DOCUMENT_OBJECT;
	case '[':
		return DOCUMENT_ARRAY;
	case '"':
		return DOCUMENT_STRING;
	case 't':
	case 'f':
		return DOCUMENT_BOOLEAN;
	case 'n':
		return DOCUMENT_NULL;
	default:
		return DOCUMENT_NUMBER;
	}
}

static inline bool
opens_container(uint8_t byte)
{
	return byte == '[' || byte == '{';
}

/* `at` follows the opening quote. */
static inline const uint8_t *
skip_string(const uint8_t *at, const uint8_t *end)
{
	for (;; at += 2) {
		at = scan_to_quote_or_escape(at, end);
		if (end - at < 2)
			return end;
		if (*at == '"')
			return at + 1;
	}
}

/* Skips to the end of the container that encloses `at`. */
static inline const uint8_t *
skip_items(const uint8_t *at, const uint8_t *end, unsigned *deepest)
{
	unsigned depth = 0;

	while ((at = scan_to_structure(at, end)) < end) {
		uint8_t byte = *at++;

		if (byte == '"') {
			at = skip_string(at, end);
		} else if (opens_container(byte)) {
			if (++depth > *deepest)
				*deepest = depth;
		} else if (depth-- == 0) {
			break;
		}
	}
	return at;
}

struct slice
document_value_at(const uint8_t *at, const uint8_t *end)
{
	unsigned deepest = 0;

	if (at == end)
		return slice_of(at, 0);
	if (*at == '"')
		return document_between(at, skip_string(at + 1, end));
	if (opens_container(*at))
		return document_between(at, skip_items(at + 1, end, &deepest));
	return document_between(at, scan_to_separator(at + 1, end));
}

unsigned
document_depth(struct slice values)
{
	unsigned deepest = 0;

	if (values.size > 0)
		(void)skip_items(values.data, document_end(values), &deepest);
	return deepest;
}

struct document_cursor
document_items(struct slice value)
{
	enum document_kind kind = document_kind(value);

	if ((kind & DOCUMENT_CONTAINER) == 0)
		return (struct document_cursor){0};
	return (struct document_cursor){
	    value.data + 1, document_end(value) - 1, kind == DOCUMENT_OBJECT};
}

/* Takes a value, and the colon or comma after it. */
static inline struct slice
take_value(struct document_cursor *cursor)
{
	struct slice value = document_value_at(cursor->at, cursor->end);

	cursor->at += value.size;
	cursor->at += cursor->at < cursor->end;
	return value;
}

bool
document_next(struct document_cursor *cursor, struct document_item *out)
{
	if (cursor->at == cursor->end)
		return false;
	out->name =
	    cursor->has_names ? take_value(cursor) : slice_of(cursor->at, 0);
	out->value = take_value(cursor);
	return out->value.size > 0 && out->name.size != 1;
}

int64_t
document_advance(struct document_cursor *cursor, int64_t count)
{
	struct document_item item;
	int64_t passed = 0;

	while (passed < count && document_next(cursor, &item))
		passed++;
	return passed;
}

int64_t
document_count(struct slice value)
{
	struct document_cursor cursor = document_items(value);

	return document_advance(&cursor, INT64_MAX);
}

int64_t
document_clamp(int64_t index, int64_t count, int64_t highest)
{
	if (index < 0)
		index += count;
	if (index > highest)
		index = highest;
	return index < 0 ? 0 : index;
}

uint8_t
document_take_byte(struct slice *inside)
{
	static const char letters[] = "btn?fr"; /* the bytes from '\b' on */
	const uint8_t *at = inside->data;
	const char *letter;

	if (at[0] != '\\' || inside->size < 2) {
		*inside = text_behind(*inside, 1);
		return at[0];
	}
	/* Stored text has this form only for control characters. */
	if (at[1] == 'u' && inside->size >= 6) {
		*inside = text_behind(*inside, 6);
		return (uint8_t)text_hex_byte(slice_of(at + 4, 2));
	}
	*inside = text_behind(*inside, 2);
	letter = strchr(letters, at[1]);
	return letter != NULL ? (uint8_t)('\b' + (letter - letters)) : at[1];
}

size_t
document_string_size(struct slice string)
{
	size_t size = 0;

	for (struct slice rest = document_inside(string); rest.size > 0; size++)
		(void)document_take_byte(&rest);
	return size;
}

void
document_unescape(struct slice string, struct buffer *out)
{
	uint8_t *bytes = buffer_reserve(out, string.size);
	size_t size = 0;

	for (struct slice rest = document_inside(string); rest.size > 0; size++)
		bytes[size] = document_take_byte(&rest);
	buffer_commit(out, size);
}
