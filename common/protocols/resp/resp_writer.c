#include "common/protocols/resp/resp_writer.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/codec/decimal.h"
#include "common/protocols/resp/resp_number.h"

#define ERROR_BYTES_MAX 512

/* A type byte, a number, CR LF. */
#define LINE_BYTES_MAX (1 + DECIMAL_BYTES_MAX + 2)

/* Writes a line with a number; returns what follows it. */
static inline uint8_t *
put_line(uint8_t *to, char type, int64_t value)
{
	*to++ = (uint8_t)type;
	if (LIKELY(value >= 0 && value < 10)) {
		*to++ = (uint8_t)('0' + value);
	} else if (value >= 10 && value < 100) {
		*to++ = (uint8_t)('0' + (uint8_t)value / 10);
		*to++ = (uint8_t)('0' + (uint8_t)value % 10);
	} else {
		to += decimal_format(value, (char *)to);
	}
	*to++ = '\r';
	*to++ = '\n';
	return to;
}

static void
write_line(struct buffer *out, char type, int64_t value)
{
	uint8_t *start = buffer_reserve(out, LINE_BYTES_MAX);

	buffer_commit(out, (size_t)(put_line(start, type, value) - start));
}

void
resp_write_simple(struct buffer *out, const char *text)
{
	size_t size = strlen(text);
	uint8_t *to = buffer_reserve(out, size + 3);

	to[0] = '+';
	memcpy(to + 1, text, size);
	memcpy(to + 1 + size, "\r\n", 2);
	buffer_commit(out, size + 3);
}

void
resp_write_error(struct buffer *out, const char *format, ...)
{
	char text[ERROR_BYTES_MAX];
	va_list arguments;
	int size;

	va_start(arguments, format);
	size = vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	if (size > (int)sizeof(text) - 1)
		size = (int)sizeof(text) - 1;
	for (int i = 0; i < size; i++)
		if (text[i] == '\r' || text[i] == '\n')
			text[i] = ' ';
	buffer_append_byte(out, '-');
	buffer_append(out, text, size > 0 ? (size_t)size : 0);
	buffer_append(out, "\r\n", 2);
}

void
resp_write_integer(struct buffer *out, int64_t value)
{
	write_line(out, ':', value);
}

uint8_t *
resp_put_array(uint8_t *to, size_t count)
{
	return put_line(to, '*', (int64_t)count);
}

uint8_t *
resp_put_bulk(uint8_t *to, struct slice bytes)
{
	to = put_line(to, '$', (int64_t)bytes.size);
	if (bytes.size > 0)
		memcpy(to, bytes.data, bytes.size);
	memcpy(to + bytes.size, "\r\n", 2);
	return to + bytes.size + 2;
}

_Static_assert(
    sizeof("$32\r\n\r\n") + RESP_NUMBER_BYTES_MAX <= RESP_PUT_BYTES_MAX &&
	LINE_BYTES_MAX + 2 <= RESP_PUT_BYTES_MAX,
    "every item fits");

uint8_t *
resp_put_double(uint8_t *to, unsigned protocol, double value)
{
	char text[RESP_NUMBER_BYTES_MAX];
	size_t size = resp_number_format_reply(value, text);

	if (protocol < 3)
		to = put_line(to, '$', (int64_t)size);
	else
		*to++ = ',';
	/* A copy of constant size needs no call. */
	memcpy(to, text, sizeof(text));
	memcpy(to + size, "\r\n", 2);
	return to + size + 2;
}

void
resp_write_double(struct buffer *out, unsigned protocol, double value)
{
	uint8_t *start = buffer_reserve(out, RESP_PUT_BYTES_MAX);

	buffer_commit(
	    out, (size_t)(resp_put_double(start, protocol, value) - start));
}

static inline uint8_t *
reserve_bulk(struct buffer *out, size_t size)
{
	uint8_t *start = buffer_reserve(out, LINE_BYTES_MAX + size + 2);
	uint8_t *to = put_line(start, '$', (int64_t)size);

	to[size] = '\r';
	to[size + 1] = '\n';
	buffer_commit(out, (size_t)(to - start) + size + 2);
	return to;
}

uint8_t *
resp_reserve_bulk(struct buffer *out, size_t size)
{
	return reserve_bulk(out, size);
}

void
resp_write_bulk(struct buffer *out, struct slice bytes)
{
	uint8_t *to = reserve_bulk(out, bytes.size);

	if (bytes.size > 0)
		memcpy(to, bytes.data, bytes.size);
}

void
resp_write_bulk_string(struct buffer *out, const char *text)
{
	resp_write_bulk(out, slice_of_string(text));
}

void
resp_write_pair(struct buffer *out, const char *name, const char *text)
{
	resp_write_bulk_string(out, name);
	resp_write_bulk_string(out, text);
}

void
resp_write_verbatim(struct buffer *out, unsigned protocol, struct slice text)
{
	if (protocol < 3) {
		resp_write_bulk(out, text);
		return;
	}
	write_line(out, '=', (int64_t)text.size + 4);
	buffer_append(out, "txt:", 4);
	buffer_append_slice(out, text);
	buffer_append(out, "\r\n", 2);
}

void
resp_write_null(struct buffer *out, unsigned protocol)
{
	if (protocol < 3)
		buffer_append(out, "$-1\r\n", 5);
	else
		buffer_append(out, "_\r\n", 3);
}

void
resp_write_null_array(struct buffer *out, unsigned protocol)
{
	if (protocol < 3)
		buffer_append(out, "*-1\r\n", 5);
	else
		resp_write_null(out, protocol);
}

void
resp_write_array(struct buffer *out, size_t count)
{
	write_line(out, '*', (int64_t)count);
}

void
resp_write_map(struct buffer *out, unsigned protocol, size_t pairs)
{
	if (protocol < 3)
		write_line(out, '*', (int64_t)pairs * 2);
	else
		write_line(out, '%', (int64_t)pairs);
}

void
resp_write_set(struct buffer *out, unsigned protocol, size_t count)
{
	write_line(out, protocol < 3 ? '*' : '~', (int64_t)count);
}

void
resp_write_push(struct buffer *out, unsigned protocol, size_t count)
{
	write_line(out, protocol < 3 ? '*' : '>', (int64_t)count);
}

void
resp_write_command(struct buffer *out, const struct slice *words, size_t count)
{
	resp_write_array(out, count);
	for (size_t i = 0; i < count; i++)
		resp_write_bulk(out, words[i]);
}
