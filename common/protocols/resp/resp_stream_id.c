#include "common/protocols/resp/resp_stream_id.h"

/* As in Redis, a number may have a plus sign and leading zeroes. */
static bool
parse_number(struct slice text, uint64_t *out)
{
	size_t i = text.size > 0 && text.data[0] == '+';
	uint64_t number = 0;

	if (i == text.size)
		return false;
	for (; i < text.size; i++) {
		unsigned digit = (unsigned)text.data[i] - '0';

		if (digit > 9 || __builtin_mul_overflow(number, 10U, &number) ||
		    __builtin_add_overflow(number, digit, &number))
			return false;
	}
	*out = number;
	return true;
}

bool
resp_parse_stream_id(struct slice text, uint64_t number, struct stream_id *out)
{
	const uint8_t *line =
	    text.size > 0 ? memchr(text.data, '-', text.size) : NULL;
	struct slice ms = text;

	out->number = number;
	if (line == NULL)
		return parse_number(ms, &out->ms);
	ms.size = (size_t)(line - text.data);
	return parse_number(ms, &out->ms) &&
	    parse_number(
		slice_of(line + 1, text.size - ms.size - 1), &out->number);
}
