#include "frontend/http/bridge/message_events.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"

#define CRLF_BYTES 2U

/* A type, an integer and CRLF. */
#define LINE_BYTES_MAX (1 + DECIMAL_BYTES_MAX + CRLF_BYTES)

static bool
is_line_break(uint8_t byte)
{
	return byte == '\r' || byte == '\n';
}

static void
append_text(
    struct message_events *events, struct slice text, struct buffer *out)
{
	while (text.size > 0) {
		size_t size = 0;

		while (size < text.size && !is_line_break(text.data[size]))
			size++;
		/* A parser removes the first space of a line. */
		if (is_line_break(events->last_byte) && text.data[0] == ' ')
			buffer_append_byte(out, ' ');
		if (size > 0)
			buffer_append(out, text.data, size);
		else if (text.data[0] == '\r' || events->last_byte != '\r')
			buffer_append_slice(out, slice_of_string("\ndata:"));
		size = u64_max(size, 1);
		events->last_byte = text.data[size - 1];
		text = text_behind(text, size);
	}
}

static void
end_item(struct message_events *events, struct buffer *out)
{
	buffer_append_slice(
	    out, slice_of_string(--events->items_left > 0 ? "," : "\n\n"));
}

static void
convert_string(
    struct message_events *events, struct slice *input, struct buffer *out)
{
	size_t size = u64_min(input->size, events->bytes_left);

	append_text(events,
	    slice_of(input->data,
		u64_min(size, u64_excess(events->bytes_left, CRLF_BYTES))),
	    out);
	*input = text_behind(*input, size);
	events->bytes_left -= size;
	if (events->bytes_left == 0)
		end_item(events, out);
}

/* Converts an integer, or the line before an array or a string. */
static enum resp_read
convert_line(
    struct message_events *events, struct slice *input, struct buffer *out)
{
	struct slice rest = text_behind(*input, 1);
	uint8_t type = input->data[0];
	struct slice digits;
	int64_t number;

	if (events->items_left == 0 ? type != '*' : type != '$' && type != ':')
		return RESP_READ_MALFORMED;
	if (!text_cut(&rest, '\n', &digits))
		return input->size < LINE_BYTES_MAX ? RESP_READ_INCOMPLETE
						    : RESP_READ_MALFORMED;
	if (!text_take_suffix(&digits, "\r") ||
	    !decimal_parse(digits, &number) || number < (type == '*'))
		return RESP_READ_MALFORMED;
	*input = rest;
	if (type == '*') {
		events->items_left = (uint64_t)number;
		buffer_append_slice(out, slice_of_string("data: "));
	} else if (type == '$') {
		events->bytes_left = (uint64_t)number + CRLF_BYTES;
		events->last_byte = 0;
	} else {
		buffer_printf(out, "%" PRId64, number);
		end_item(events, out);
	}
	return RESP_READ_OK;
}

enum resp_read
message_events_convert(
    struct message_events *events, struct slice *input, struct buffer *out)
{
	while (input->size > 0) {
		enum resp_read read = RESP_READ_OK;

		if (events->bytes_left > 0)
			convert_string(events, input, out);
		else
			read = convert_line(events, input, out);
		if (read != RESP_READ_OK || events->items_left == 0)
			return read;
	}
	return RESP_READ_INCOMPLETE;
}
