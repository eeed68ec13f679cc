#include "common/protocols/resp/resp_stream_id.h"

/* As in Redis, a number may have a plus sign and leading zeroes. */
static bool
parse_number(struct slice text, uint64_t *out)
{
	size_t i = text.size > 0 && text.data[0] == '+';

	if (i == text.size)
		return false;
	for (*out = 0; i < text.size; i++)
		if (text.data[i] < '0' || text.data[i] > '9' ||
		    __builtin_mul_overflow(*out, 10, out) ||
		    __builtin_add_overflow(*out, text.data[i] - '0', out))
			return false;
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
