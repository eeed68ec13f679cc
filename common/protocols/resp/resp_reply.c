#include "common/protocols/resp/resp_reply.h"

#include "common/base/text.h"
#include "common/codec/decimal.h"

/* A verbatim string begins with its format, such as "txt:". */
#define FORMAT_BYTES 4
#define SHORT_DIGITS_MAX 9

/* What follows the type byte. */
enum form {
	FORM_UNKNOWN,
	FORM_LINE,
	FORM_INTEGER,
	FORM_COUNT,
	FORM_BULK
};

/* clang-format off */
static const uint8_t forms[UINT8_MAX + 1] = {
	['+'] = FORM_LINE, ['-'] = FORM_LINE, ['_'] = FORM_LINE,
	[','] = FORM_LINE, ['#'] = FORM_LINE, ['('] = FORM_LINE,
	[':'] = FORM_INTEGER, ['*'] = FORM_COUNT, ['~'] = FORM_COUNT,
	['>'] = FORM_COUNT, ['%'] = FORM_COUNT, ['$'] = FORM_BULK,
	['='] = FORM_BULK, ['!'] = FORM_BULK,
};
/* clang-format on */

/* Consumes the usual header in one pass: scripts read one for each element. */
static bool
take_short_header(struct slice *input, int64_t *out)
{
	const uint8_t *bytes = input->data;
	size_t size = 1;
	int64_t number = 0;

	for (; size + 2 < input->size && size <= SHORT_DIGITS_MAX &&
	     bytes[size] >= '0' && bytes[size] <= '9';
	     size++)
		number = number * 10 + (bytes[size] - '0');
	if (size == 1 || (size > 2 && bytes[1] == '0') ||
	    memcmp(bytes + size, "\r\n", 2) != 0)
		return false;
	*input = text_behind(*input, size + 2);
	*out = number;
	return true;
}

enum resp_read
resp_reply_next(struct slice *input, struct resp_token *out)
{
	struct slice rest = *input;
	struct slice line;
	enum form form;

	*out = (struct resp_token){.type = rest.size > 0 ? rest.data[0] : 0};
	form = forms[out->type];
	if (form < FORM_INTEGER || !take_short_header(&rest, &out->number)) {
		if (!text_cut_line(&rest, &line))
			return line.size > RESP_REPLY_LINE_BYTES_MAX
			    ? RESP_READ_MALFORMED
			    : RESP_READ_INCOMPLETE;
		if (form == FORM_LINE)
			out->text = text_behind(line, 1);
		else if (form == FORM_UNKNOWN ||
		    !decimal_parse(text_behind(line, 1), &out->number))
			return RESP_READ_MALFORMED;
	}
	if (form >= FORM_COUNT && out->number < 0) {
		if (out->number < -1 || (out->type != '$' && out->type != '*'))
			return RESP_READ_MALFORMED;
	} else if (form == FORM_BULK) {
		uint64_t size = (uint64_t)out->number;

		if (rest.size < size + 2)
			return RESP_READ_INCOMPLETE;
		if (memcmp(rest.data + size, "\r\n", 2) != 0 ||
		    (out->type == '=' && size < FORMAT_BYTES))
			return RESP_READ_MALFORMED;
		out->text = slice_of(rest.data, size);
		rest = text_behind(rest, size + 2);
	} else if (form == FORM_COUNT && out->number > UINT32_MAX) {
		return RESP_READ_MALFORMED;
	}
	*input = rest;
	return RESP_READ_OK;
}

bool
resp_reply_expect(struct slice *input, char type, struct resp_token *out)
{
	struct slice rest = *input;

	if (resp_reply_next(&rest, out) != RESP_READ_OK ||
	    out->type != (uint8_t)type || out->number < 0)
		return false;
	*input = rest;
	return true;
}

bool
resp_reply_take(struct slice *input, struct slice *reply)
{
	struct slice rest = *input;
	struct resp_token token;

	for (int64_t left = 1; left > 0; left--) {
		if (left > (int64_t)rest.size ||
		    resp_reply_next(&rest, &token) != RESP_READ_OK)
			return false;
		left += (int64_t)resp_token_elements(&token);
	}
	*reply = slice_of(input->data, input->size - rest.size);
	*input = rest;
	return true;
}
