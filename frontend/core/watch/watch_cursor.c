#include "frontend/core/watch/watch_cursor.h"

#include <ctype.h>
#include <endian.h>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/hex.h"

#define HISTORY_DIGITS 16u
#define SEQUENCE_DIGITS_MAX 20u

void
watch_cursor_append(struct buffer *out, const struct watch_cursor *cursor)
{
	uint64_t history = htobe64(cursor->history);
	uint64_t sequence = cursor->sequence;
	char digits[SEQUENCE_DIGITS_MAX + 1];
	size_t first = sizeof(digits);

	/* Without printf(), since each event has a cursor. */
	do {
		digits[--first] = (char)('0' + sequence % 10);
		sequence /= 10;
	} while (sequence > 0);
	digits[--first] = '-';
	hex_append(out, &history, sizeof(history));
	buffer_append(out, digits + first, sizeof(digits) - first);
	if (!cursor->is_loading)
		return;
	buffer_append_byte(out, '-');
	hex_append(out, cursor->next_key.data, cursor->next_key.size);
}

static bool
parse_hex(struct slice text, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < text.size; i++) {
		int digit = hex_digit(text.data[i]);

		if (digit < 0 || isupper(text.data[i]))
			return false;
		*out = *out << 4 | (unsigned)digit;
	}
	return true;
}

/* The key after the longest one has one more byte. */
static bool
parse_key(struct slice text, struct buffer *out)
{
	uint64_t byte;

	if (text.size % 2 != 0 || text.size / 2 > KEY_BYTES_MAX + 1u)
		return false;
	for (size_t i = 0; i < text.size; i += 2) {
		if (!parse_hex(slice_of(text.data + i, 2), &byte))
			return false;
		buffer_append_byte(out, (uint8_t)byte);
	}
	return true;
}

bool
watch_cursor_parse(
    struct slice text, struct watch_cursor *out, struct buffer *memory)
{
	struct slice history;
	struct slice sequence;

	*out = (struct watch_cursor){
	    .is_loading = slice_equal(text, slice_of_string("0"))};
	buffer_clear(memory, 0);
	if (out->is_loading)
		return true;
	if (!text_cut(&text, '-', &history) || history.size != HISTORY_DIGITS ||
	    !parse_hex(history, &out->history))
		return false;
	out->is_loading = text_cut(&text, '-', &sequence);
	if (!parse_key(text, memory))
		return false;
	out->next_key = buffer_slice(memory);
	return decimal_parse_digits(sequence, &out->sequence);
}
