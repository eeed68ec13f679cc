#include "frontend/core/call/tcp_ahead.h"

#include "common/codec/integer.h"
#include "common/protocols/binary/frame.h"
#include "common/protocols/binary/frame_format.h"
#include "common/engine/reader/tcp_store.h"

/* "*2\r\n$3\r\nGET\r\n$" */
#define RESP_HEAD_BYTES 14

/* Digits of a key's size. */
#define RESP_DIGITS_MAX 5

/* A shared connection has other commands between its GETs. */
#define SKIPPED_LINES_MAX 64U

static bool
is_resp_get(const uint8_t *at)
{
	return memcmp(at, "*2\r\n$3\r\n", 8) == 0 && (at[8] | 0x20) == 'g' &&
	    (at[9] | 0x20) == 'e' && (at[10] | 0x20) == 't' &&
	    memcmp(at + 11, "\r\n$", 3) == 0;
}

/* Takes a line such as "$3". Returns what follows it, or NULL. */
static const uint8_t *
take_size(const uint8_t *at, const uint8_t *end, uint8_t type, size_t *size)
{
	const uint8_t *digit = at + 1;

	if (end - at < RESP_DIGITS_MAX + 3 || *at != type)
		return NULL;
	*size = 0;
	while (*digit >= '0' && *digit <= '9' && digit <= at + RESP_DIGITS_MAX)
		*size = *size * 10 + (size_t)(*digit++ - '0');
	return *digit == '\r' ? digit + 2 : NULL;
}

/* Returns the end of a command, or `end` if it exceeds the input or *budget. */
static const uint8_t *
skip_command(const uint8_t *at, const uint8_t *end, size_t *budget)
{
	size_t count;
	size_t size;

	at = take_size(at, end, '*', &count);
	if (at == NULL || count >= *budget)
		return end;
	for (*budget -= count + 1; count > 0; count--) {
		at = take_size(at, end, '$', &size);
		if (at == NULL || (size_t)(end - at) < size + 2)
			return end;
		at += size + 2;
	}
	return at;
}

size_t
tcp_ahead_resp(struct slice input, struct slice *keys)
{
	const uint8_t *at = input.data;
	const uint8_t *end = at + input.size;
	size_t budget = SKIPPED_LINES_MAX;
	size_t count = 0;

	while (count < TCP_PREFETCH_MAX &&
	    end - at > RESP_HEAD_BYTES + RESP_DIGITS_MAX + 2) {
		const uint8_t *digit = at + RESP_HEAD_BYTES;
		size_t size = 0;

		if (!is_resp_get(at)) {
			at = count > 0 ? skip_command(at, end, &budget) : end;
			continue;
		}
		while (*digit >= '0' && *digit <= '9' &&
		    digit < at + RESP_HEAD_BYTES + RESP_DIGITS_MAX)
			size = size * 10 + (size_t)(*digit++ - '0');
		if (*digit != '\r' || (size_t)(end - digit) < size + 4)
			break;
		keys[count++] = slice_of(digit + 2, size);
		at = digit + size + 4;
	}
	return count;
}

size_t
tcp_ahead_frame(struct slice input, struct slice *keys)
{
	const uint8_t *at = input.data;
	const uint8_t *end = at + input.size;
	size_t count = 0;

	while (count < TCP_PREFETCH_MAX && end - at >= FRAME_HEADER_BYTES + 4 &&
	    at[FRAME_MAGIC_OFFSET] == FRAME_MAGIC_REQUEST &&
	    at[FRAME_OPCODE_OFFSET] == FRAME_OPCODE_GET &&
	    (at[FRAME_CODE_OFFSET] & FRAME_IN_DATABASE) == 0) {
		size_t size = u32_load(at + FRAME_HEADER_BYTES);

		at += FRAME_HEADER_BYTES + 4;
		if ((size_t)(end - at) < size)
			break;
		keys[count++] = slice_of(at, size);
		at += size;
	}
	return count;
}
