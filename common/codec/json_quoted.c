#include "common/codec/json_quoted.h"

#include "common/base/text.h"
#include "common/codec/json_scan.h"
#include "common/codec/utf8.h"

/* The characters that may follow a backslash, except u. */
static const char escapes[] = "\"\\/bfnrt";

/* Consumes \uXXXX, and returns its code unit; -1 for anything else. */
static int32_t
consume_code_unit(struct slice *text)
{
	int high;
	int low;

	if (!text_take(text, "\\u") || (high = text_hex_byte(*text)) < 0 ||
	    (low = text_hex_byte(text_behind(*text, 2))) < 0)
		return -1;
	*text = text_behind(*text, 4);
	return high * 256 + low;
}

/* An unpaired surrogate has no UTF-8, so it is refused and not replaced. */
static bool
decode_escape(struct slice *text, struct buffer *out)
{
	const char *letter = text->size > 1
	    ? memchr(escapes, text->data[1], sizeof(escapes) - 1)
	    : NULL;
	int32_t code;

	if (letter != NULL) {
		buffer_append(out, &"\"\\/\b\f\n\r\t"[letter - escapes], 1);
		*text = text_behind(*text, 2);
		return true;
	}
	code = consume_code_unit(text);
	if (code < 0 || (code >= 0xdc00 && code < 0xe000))
		return false;
	if (code >= 0xd800 && code < 0xdc00) {
		int32_t low = consume_code_unit(text);

		if (low < 0xdc00 || low >= 0xe000)
			return false;
		code = 0x10000 + (code - 0xd800) * 1024 + (low - 0xdc00);
	}
	buffer_commit(out,
	    utf8_encode((uint32_t)code, buffer_reserve(out, UTF8_BYTES_MAX)));
	return true;
}

/* Consumes the characters of a string that stand for themselves. */
static struct slice
consume_plain(struct slice *text)
{
	const uint8_t *end = text->data + text->size;
	const uint8_t *at = text->data;
	struct slice plain;
	size_t size = 0;

	do {
		at = scan_past_plain_ascii(at + size, end);
		size =
		    at < end ? utf8_sequence_size(at, (size_t)(end - at)) : 0;
	} while (size > 0);
	plain = slice_of(text->data, (size_t)(at - text->data));
	*text = text_behind(*text, plain.size);
	return plain;
}

bool
json_quoted_decode(
    struct slice *text, struct buffer *scratch, struct slice *out)
{
	*out = consume_plain(text);
	if (text_take(text, "\""))
		return true;
	buffer_replace(scratch, *out);
	while (!text_take(text, "\"")) {
		if (text->size == 0 || text->data[0] != '\\' ||
		    !decode_escape(text, scratch))
			return false;
		buffer_append_slice(scratch, consume_plain(text));
	}
	*out = buffer_slice(scratch);
	return true;
}

bool
json_quoted_skip(struct slice *text)
{
	for (;;) {
		(void)consume_plain(text);
		if (text_take(text, "\""))
			return true;
		if (text->size < 2 || text->data[0] != '\\')
			return false;
		if (memchr(escapes, text->data[1], sizeof(escapes) - 1) != NULL)
			*text = text_behind(*text, 2);
		else if (consume_code_unit(text) < 0)
			return false;
	}
}
