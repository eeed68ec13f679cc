#include "workers/indexer/search/text/words.h"

#include <utf8proc.h>

#include "common/base/text.h"
#include "common/codec/utf8.h"

#define FINAL_SIGMA 0x3c2
#define SIGMA 0x3c3
/* A byte that is not UTF-8 has this code, plus its value. */
#define STRAY_BYTE 0x110000U

static bool
is_ascii_letter(uint8_t byte)
{
	return (uint8_t)((byte | 0x20) - 'a') < 26 ||
	    (uint8_t)(byte - '0') < 10 || byte == '_';
}

/* In `C:\temp` the backslash escapes nothing, and is a separator. */
static bool
is_escape(struct slice text)
{
	return text.data[0] == '\\' && text.size > 1 && text.data[1] < 0x80 &&
	    !isalnum(text.data[1]);
}

uint32_t
words_take_character(struct slice *text)
{
	uint32_t code = text->data[0];
	size_t size = utf8_sequence_size(text->data, text->size);

	if (size == 0) {
		*text = text_behind(*text, 1);
		return code < 0x80 ? code : STRAY_BYTE + code;
	}
	code &= 0x7fU >> size;
	for (size_t i = 1; i < size; i++)
		code = code << 6 | (text->data[i] & 0x3fU);
	*text = text_behind(*text, size);
	return code;
}

size_t
words_span(struct slice text)
{
	size_t size = 0;

	while (size < text.size) {
		if (is_ascii_letter(text.data[size]) || text.data[size] >= 0x80)
			size++;
		else if (is_escape(text_behind(text, size)))
			size += 2;
		else
			break;
	}
	return size;
}

static void
append_converted(
    struct slice text, int32_t (*convert)(int32_t code), struct buffer *out)
{
	while (text.size > 0) {
		uint32_t code = words_take_character(&text);

		if (code >= STRAY_BYTE)
			buffer_append_byte(out, (uint8_t)(code - STRAY_BYTE));
		else
			buffer_commit(out,
			    utf8_encode((uint32_t)convert((int32_t)code),
				buffer_reserve(out, UTF8_BYTES_MAX)));
	}
}

/* Greek has two small sigmas for one capital. */
static int32_t
fold_character(int32_t code)
{
	return code == FINAL_SIGMA ? SIGMA : utf8proc_tolower(code);
}

void
words_fold(struct slice text, struct buffer *out)
{
	uint8_t *folded = buffer_reserve(out, text.size + 1);
	size_t size = 0;

	for (; size < text.size && text.data[size] < 0x80; size++) {
		uint8_t byte = text.data[size];

		folded[size] = (uint8_t)(byte - 'A') < 26 ? byte | 0x20 : byte;
	}
	buffer_commit(out, size);
	if (size < text.size)
		append_converted(text_behind(text, size), fold_character, out);
}

void
words_raise(struct slice text, struct buffer *out)
{
	append_converted(text, utf8proc_toupper, out);
}

static void
unescape_from(struct buffer *text, size_t offset)
{
	uint8_t *bytes = text->data;
	size_t end = text->end;
	size_t kept = text->start + offset;

	for (size_t i = kept; i < end; i++) {
		i += is_escape(slice_of(bytes + i, end - i));
		bytes[kept++] = bytes[i];
	}
	text->end = kept;
}

void
words_unescape(struct buffer *text)
{
	unescape_from(text, 0);
}

bool
words_is_escaped(struct slice text)
{
	bool has_escape = false;

	for (size_t i = 0; i < text.size; i++) {
		if (text.data[i] != '\\')
			continue;
		if (!is_escape(text_behind(text, i++)))
			return false;
		has_escape = true;
	}
	return has_escape;
}

void
words_escape(struct slice text, struct buffer *out)
{
	for (size_t i = 0; i < text.size; i++) {
		if (text.data[i] < 0x80 && !is_ascii_letter(text.data[i]))
			buffer_append_byte(out, '\\');
		buffer_append_byte(out, text.data[i]);
	}
}

/* The blocks of Unicode's script Han. Its planes 2 and 3 have nothing else. */
static bool
is_han(uint32_t code)
{
	static const uint32_t ranges[][2] = {{0x2e80, 0x2fdf}, {0x3005, 0x3005},
	    {0x3007, 0x3007}, {0x3021, 0x3029}, {0x3038, 0x303b},
	    {0x3400, 0x4dbf}, {0x4e00, 0x9fff}, {0xf900, 0xfaff},
	    {0x20000, 0x3ffff}};

	for (size_t i = 0;
	     i < sizeof(ranges) / sizeof(ranges[0]) && code >= ranges[i][0];
	     i++)
		if (code <= ranges[i][1])
			return true;
	return false;
}

/* The categories from PC to ZP are punctuation, symbols and blanks. */
static bool
is_wide_separator(uint32_t code)
{
	utf8proc_category_t category = code < STRAY_BYTE
	    ? utf8proc_category((int32_t)code)
	    : UTF8PROC_CATEGORY_CN;

	return category >= UTF8PROC_CATEGORY_PC &&
	    category <= UTF8PROC_CATEGORY_ZP;
}

/* As words_span(), by the rules for Chinese. */
static size_t
span_chinese(struct slice text)
{
	struct slice rest = text;

	while (rest.size > 0) {
		struct slice after = rest;
		uint32_t code = words_take_character(&after);

		if (is_han(code) && rest.size == text.size)
			return text.size - after.size;
		if (is_escape(rest))
			after = text_behind(rest, 2);
		else if (code < 0x80 ? !is_ascii_letter((uint8_t)code)
				     : is_han(code) || is_wide_separator(code))
			break;
		rest = after;
	}
	return text.size - rest.size;
}

struct slice
words_take(struct slice *text, bool is_chinese)
{
	struct slice word = *text;

	while ((word.size = is_chinese ? span_chinese(*text)
				       : words_span(*text)) == 0 &&
	    text->size > 0) {
		(void)words_take_character(text);
		word.data = text->data;
	}
	*text = text_behind(*text, word.size);
	return word;
}

void
words_append(struct slice written, struct buffer *out)
{
	size_t offset = buffer_size(out);

	words_fold(written, out);
	if (memchr(written.data, '\\', written.size) != NULL)
		unescape_from(out, offset);
}

bool
words_has_han(struct slice text)
{
	while (text.size > 0)
		if (is_han(words_take_character(&text)))
			return true;
	return false;
}

struct slice
words_trim(struct slice text)
{
	while (text.size > 0 && isspace(text.data[0]))
		text = text_behind(text, 1);
	while (text.size > 0 && isspace(text.data[text.size - 1]))
		text.size--;
	return text;
}
