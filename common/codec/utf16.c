#include "common/codec/utf16.h"

#include <stdint.h>

#include "common/base/text.h"
#include "common/codec/utf8.h"

#define BYTE_ORDER_MARK 0xfeff

bool
utf16_is(struct slice text)
{
	const uint8_t *bytes = text.data;

	return text.size >= 2 &&
	    ((bytes[0] == 0xff && bytes[1] == 0xfe) ||
		(bytes[0] == 0xfe && bytes[1] == 0xff) ||
		(bytes[0] == 0) != (bytes[1] == 0));
}

static void
append_character(struct buffer *out, uint32_t code)
{
	uint8_t bytes[UTF8_BYTES_MAX];

	buffer_append(out, bytes, utf8_encode(code, bytes));
}

void
utf16_to_utf8(struct slice text, struct buffer *out)
{
	bool is_big = text.data[0] == 0xfe || text.data[0] == 0;
	uint32_t high = 0; /* the first half of a pair */

	/* Also for a mark alone: libyaml aborts on an empty text at NULL. */
	(void)buffer_reserve(out, text.size / 2);
	for (size_t i = 0; i + 1 < text.size; i += 2) {
		uint32_t unit = (uint32_t)text.data[i + is_big] |
		    (uint32_t)text.data[i + !is_big] << 8;

		if (high != 0 && unit >> 10 == 0xdc00 >> 10) {
			append_character(out,
			    0x10000 + ((high - 0xd800) << 10) + unit - 0xdc00);
			high = 0;
			continue;
		}
		if (high != 0)
			append_character(out, high);
		high = unit >> 10 == 0xd800 >> 10 ? unit : 0;
		if (high == 0 && (i > 0 || unit != BYTE_ORDER_MARK))
			append_character(out, unit);
	}
	if (high != 0)
		append_character(out, high);
}

void
utf16_append_any(struct slice text, struct buffer *out)
{
	(void)text_take(&text, "\ufeff");
	if (utf16_is(text))
		utf16_to_utf8(text, out);
	else
		buffer_append_slice(out, text);
}
