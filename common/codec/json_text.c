#include "common/codec/json_text.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/codec/json_scan.h"
#include "common/codec/utf8.h"

/* Size of the escape of each ASCII byte; 1: none is needed. */
static size_t
escaped_size(uint8_t byte)
{
	switch (byte) {
	case '"':
	case '\\':
	case '\b':
	case '\f':
	case '\n':
	case '\r':
	case '\t':
		return 2;
	default:
		return byte < 0x20 ? 6 : 1;
	}
}

bool
json_text_measure(struct slice bytes, size_t *size)
{
	size_t more = 0; /* bytes that escapes add */
	const uint8_t *at = bytes.data;
	const uint8_t *end;

	*size = 0;
	if (bytes.size == 0)
		return true;
	end = at + bytes.size;
	while ((at = scan_past_plain_ascii(at, end)) < end) {
		if (*at < 0x80)
			more += escaped_size(*at++) - 1;
		while (at < end && *at >= 0x80) {
			size_t sequence =
			    utf8_sequence_size(at, (size_t)(end - at));

			if (sequence == 0)
				return false;
			at += sequence;
		}
	}
	*size = bytes.size + more;
	return true;
}

static uint8_t *
escape(uint8_t *to, uint8_t byte)
{
	static const char digits[] = "0123456789abcdef";
	static const char letters[] = "btn?fr"; /* from 0x08 */

	*to++ = '\\';
	if (escaped_size(byte) == 2) {
		*to++ = byte >= 0x20 ? byte : (uint8_t)letters[byte - 0x08];
		return to;
	}
	memcpy(to, "u00", 3);
	to[3] = (uint8_t)digits[byte >> 4];
	to[4] = (uint8_t)digits[byte & 15];
	return to + 5;
}

uint8_t *
json_text_write(uint8_t *to, struct slice bytes, size_t size)
{
	uint8_t *end = to + size;
	const uint8_t *at = bytes.data;
	const uint8_t *bytes_end;

	CHECK(size >= bytes.size);
	if (size == bytes.size) {
		if (size > 0)
			memcpy(to, bytes.data, size);
		return end;
	}
	bytes_end = at + bytes.size;
	while (at < bytes_end) {
		const uint8_t *special = scan_to_escaped(at, bytes_end);

		to = mempcpy(to, at, (size_t)(special - at));
		if (special == bytes_end)
			break;
		to = escape(to, *special);
		at = special + 1;
	}
	CHECK(to == end);
	return end;
}

void
json_text_append(struct buffer *out, struct slice bytes)
{
	struct buffer readable = {0};
	uint8_t *to;
	size_t size;

	if (!json_text_measure(bytes, &size)) {
		buffer_append_slice(&readable, bytes);
		for (size_t i = 0; i < bytes.size; i++)
			if (readable.data[i] >= 0x80)
				readable.data[i] = '?';
		bytes = buffer_slice(&readable);
		CHECK(json_text_measure(bytes, &size));
	}
	to = buffer_reserve(out, size + 2);
	*to++ = '"';
	to = json_text_write(to, bytes, size);
	*to = '"';
	buffer_commit(out, size + 2);
	buffer_deinit(&readable);
}

void
json_member_text(struct buffer *out, const char *name, const char *text)
{
	buffer_append(out, ",\"", 2);
	buffer_append(out, name, strlen(name));
	buffer_append(out, "\":", 2);
	json_text_append(out, slice_of_string(text));
}

void
json_member_number(struct buffer *out, const char *name, uint64_t number)
{
	buffer_printf(out, ",\"%s\":%" PRIu64, name, number);
}
