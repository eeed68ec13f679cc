#include "common/engine/types/json/json_token.h"

#include "common/base/text.h"
#include "common/codec/json_scan.h"

/* Up to the closing quote, or to the end of the line; 0: neither is there. */
static size_t
string_size(struct slice text)
{
	const uint8_t *quote = memchr(text.data + 1, '"', text.size - 1);
	size_t at = quote != NULL ? (size_t)(quote - text.data) : 1;

	/* Most have no escapes; with some, that quote may be one. */
	if (memchr(text.data, '\\', at) != NULL ||
	    memchr(text.data, '\n', at) != NULL)
		at = 1;
	while (at < text.size && text.data[at] != '"' && text.data[at] != '\n')
		at += text.data[at] == '\\' ? 2 : 1;
	return at < text.size ? at + 1 : 0;
}

/* The size of the token that begins the text; 0: its end is not there. */
static size_t
token_size(struct slice text)
{
	size_t size = 0;

	if (text.data[0] == '"')
		return string_size(text);
	if (memchr("{}[],:", text.data[0], 6) != NULL)
		return 1;
	while (size < text.size &&
	    memchr(" \t\r\n,:]}", text.data[size], 8) == NULL)
		size++;
	return size < text.size ? size : 0;
}

struct slice
json_token_next(struct slice *text)
{
	struct slice token = text_skip_whitespace(*text);
	size_t size = token.size > 0 ? token_size(token) : 0;

	*text = text_behind(token, size);
	return slice_of(token.data, size);
}

struct slice
json_token_items(struct slice *text, size_t bytes)
{
	const uint8_t *start = text->data;
	size_t depth = 0;

	for (;;) {
		struct slice token = json_token_next(text);
		struct slice items =
		    slice_of(start, (size_t)(token.data - start));
		uint8_t byte = token.size > 0 ? token.data[0] : 0;
		bool closes = byte == '}' || byte == ']';

		if (token.size == 0 || (closes && depth == 0)) {
			text->size = 0;
			return items;
		}
		if (byte == ',' && depth == 0 && items.size > bytes)
			return items;
		depth += byte == '{' || byte == '[';
		depth -= closes;
	}
}

static bool
consume_digits(struct slice *text)
{
	size_t size =
	    (size_t)(scan_past_digits(text->data, text->data + text->size) -
		text->data);

	*text = text_behind(*text, size);
	return size > 0;
}

bool
json_token_consume_number(struct slice *text)
{
	(void)text_take(text, "-");
	if ((!text_take(text, "0") && !consume_digits(text)) ||
	    (text_take(text, ".") && !consume_digits(text)))
		return false;
	if (!text_take(text, "e") && !text_take(text, "E"))
		return true;
	if (!text_take(text, "+"))
		(void)text_take(text, "-");
	return consume_digits(text);
}
