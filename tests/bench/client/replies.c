#include "tests/bench/client/replies.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/codec/integer.h"
#include "common/protocols/binary/frame_format.h"

#define SHOWN_BYTES_MAX 400
#define CRLF_BYTES 2

enum opcode {
#define FRAME_OPCODE(name, number, word) OPCODE_##name = (number),
#include "common/protocols/binary/protocol.def"
};

static _Noreturn void
fail(const char *cause, struct slice input)
{
	fprintf(stderr, "%s: ", cause);
	for (size_t i = 0; i < input.size && i < SHOWN_BYTES_MAX; i++)
		fputc(input.data[i] < ' ' || input.data[i] > '~'
			? ' '
			: input.data[i],
		    stderr);
	fputc('\n', stderr);
	exit(1);
}

static void
begin_reply(struct replies *replies, struct slice input)
{
	if (replies->awaited == 0)
		fail("a reply without a request", input);
	replies->awaited--;
}

/* Returns 0 if the line is incomplete. Most lines are too short for memchr. */
static size_t
line_size(struct slice input)
{
	for (size_t i = 0; i < input.size; i++)
		if (input.data[i] == '\n')
			return i + 1;
	return 0;
}

static size_t
parse_decimal(const uint8_t *digits)
{
	size_t number = 0;

	while (*digits >= '0' && *digits <= '9')
		number = number * 10 + (size_t)(*digits++ - '0');
	return number;
}

/* Each of these returns the size of a header, or 0 if that is incomplete. */

static size_t
consume_resp(struct replies *replies, struct slice input)
{
	size_t size = line_size(input);
	bool is_element = replies->nested > 0;
	uint8_t type = input.data[0];

	if (size == 0)
		return 0;
	if (type == '-')
		fail("an error reply", slice_of(input.data, size));
	if (is_element)
		replies->nested--;
	else
		begin_reply(replies, input);
	if (input.data[1] == '-' || (type == '*' && input.data[1] == '0')) {
		replies->counts->misses++;
		return size;
	}
	if (type == '*') {
		replies->nested += parse_decimal(input.data + 1);
		return size;
	}
	replies->counts->values++;
	if (type == '$')
		replies->skip_bytes =
		    parse_decimal(input.data + 1) + CRLF_BYTES;
	else if (type == ':')
		replies->counts->zeros += !is_element && input.data[1] == '0';
	else if (type != '+')
		fail("not a RESP2 reply", input);
	return size;
}

/* Returns the position after `text`, or NULL. */
static const uint8_t *
find_after(struct slice input, const char *text)
{
	const uint8_t *found =
	    memmem(input.data, input.size, text, strlen(text));

	return found == NULL ? NULL : found + strlen(text);
}

static size_t
consume_chunk(struct replies *replies, struct slice input)
{
	size_t size = line_size(input);

	if (size > 0) {
		size_t chunk = strtoul((const char *)input.data, NULL, 16);

		replies->nested = chunk > 0;
		replies->skip_bytes = chunk + CRLF_BYTES;
	}
	return size;
}

static size_t
consume_http(struct replies *replies, struct slice input, bool has_body)
{
	const uint8_t *end = find_after(input, "\r\n\r\n");
	const uint8_t *length;
	struct slice header;

	if (end == NULL)
		return 0;
	header = slice_of(input.data, (size_t)(end - input.data));
	if (!slice_starts_with(header, slice_of_string("HTTP/1.1 2")))
		fail("an error reply", input);
	begin_reply(replies, input);
	if (!has_body)
		return header.size;
	if ((length = find_after(header, "\nContent-Length: ")) != NULL)
		replies->skip_bytes = parse_decimal(length);
	else if (find_after(header, "\nTransfer-Encoding: chunked") != NULL)
		replies->nested = 1;
	return header.size;
}

static size_t
consume_binary(struct replies *replies, struct slice input)
{
	uint8_t opcode;

	if (input.size < FRAME_HEADER_BYTES)
		return 0;
	if (input.data[FRAME_MAGIC_OFFSET] != FRAME_MAGIC_REPLY ||
	    input.data[FRAME_CODE_OFFSET] != 0)
		fail("an error reply", input);
	opcode = input.data[FRAME_OPCODE_OFFSET];
	if (opcode >= OPCODE_PUT && opcode <= OPCODE_PERSIST) {
		if (input.size == FRAME_HEADER_BYTES)
			return 0;
		replies->counts->zeros +=
		    !(input.data[FRAME_HEADER_BYTES] & FRAME_RESULT_AFFECTED);
	}
	begin_reply(replies, input);
	replies->skip_bytes = u32_load(input.data + FRAME_SIZE_OFFSET);
	return FRAME_HEADER_BYTES;
}

static size_t
consume_next(struct replies *replies, struct slice input)
{
	if (replies->skip_bytes > 0) {
		size_t size = replies->skip_bytes < input.size
		    ? replies->skip_bytes
		    : input.size;

		replies->skip_bytes -= size;
		return size;
	}
	if (replies->protocol == PROTOCOL_RESP)
		return consume_resp(replies, input);
	if (replies->protocol == PROTOCOL_BINARY)
		return consume_binary(replies, input);
	if (replies->nested > 0)
		return consume_chunk(replies, input);
	return consume_http(replies, input, replies->protocol == PROTOCOL_HTTP);
}

size_t
replies_consume(struct replies *replies, struct slice input)
{
	size_t consumed = 0;

	while (consumed < input.size) {
		size_t size = consume_next(replies,
		    slice_of(input.data + consumed, input.size - consumed));

		if (size == 0)
			break;
		consumed += size;
	}
	return consumed;
}
