#include "common/engine/command/bit_field.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/base/limits.h"

/* The first byte of each: operation, overflow, sign. */
#define HEAD_OP 0x03u
#define HEAD_OVERFLOW 0x0cu
#define HEAD_OVERFLOW_SHIFT 2
#define HEAD_SIGNED 0x10u
#define HEAD_ZERO 0xe0u

void
bit_field_append(struct buffer *out, const struct bit_field *field)
{
	buffer_append_byte(out,
	    (uint8_t)(field->op | field->overflow << HEAD_OVERFLOW_SHIFT |
		(field->is_signed ? HEAD_SIGNED : 0)));
	buffer_append_byte(out, (uint8_t)field->width);
	varint_append(out, field->offset);
	if (field->op != BIT_FIELD_GET)
		varint_append(out, zigzag_encode(field->number));
}

bool
bit_field_take(struct slice *list, struct bit_field *out)
{
	uint64_t number = 0;
	uint8_t width;
	uint8_t head;

	if (!u8_take(list, &head) || !u8_take(list, &width) ||
	    !varint_take(list, &out->offset))
		return false;
	out->op = (enum bit_field_op)(head & HEAD_OP);
	out->overflow = (enum bit_field_overflow)(
	    (head & HEAD_OVERFLOW) >> HEAD_OVERFLOW_SHIFT);
	out->is_signed = (head & HEAD_SIGNED) != 0;
	out->width = width;
	if (out->op != BIT_FIELD_GET && !varint_take(list, &number))
		return false;
	out->number = zigzag_decode(number);
	return (head & HEAD_ZERO) == 0 && out->op <= BIT_FIELD_ADD &&
	    out->overflow <= BIT_FIELD_FAIL && width >= 1 &&
	    width <= (out->is_signed ? 64 : 63) &&
	    out->offset < BIT_FIELD_OFFSETS &&
	    bit_field_end(out) <= VALUE_BYTES_MAX;
}

size_t
bit_field_end(const struct bit_field *field)
{
	return field->op == BIT_FIELD_GET
	    ? 0
	    : (size_t)((field->offset + field->width + 7) / 8);
}

size_t
bit_field_isolate(struct bit_field *field, size_t *size)
{
	size_t first = (size_t)(field->offset / 8);

	field->offset %= 8;
	*size = (size_t)(field->offset + field->width + 7) / 8;
	return first;
}

static uint64_t
mask_of(unsigned width)
{
	return UINT64_MAX >> (64 - width);
}

int64_t
bit_field_read(struct slice value, const struct bit_field *field)
{
	uint64_t bits = 0;

	CHECK(field->width >= 1 && field->width <= 64);
	for (unsigned i = 0; i < field->width; i++) {
		uint64_t at = field->offset + i;
		uint8_t byte =
		    at / 8 < value.size ? value.data[(size_t)(at / 8)] : 0;

		bits = bits << 1 | (byte >> (7 - at % 8) & 1);
	}
	if (field->is_signed && (bits >> (field->width - 1) & 1) != 0)
		bits |= ~mask_of(field->width);
	return (int64_t)bits;
}

static void
put(uint8_t *bytes, const struct bit_field *field, uint64_t bits)
{
	for (unsigned i = 0; i < field->width; i++) {
		uint64_t at = field->offset + i;
		uint8_t bit = (uint8_t)(0x80 >> at % 8);

		if ((bits >> (field->width - 1 - i) & 1) != 0)
			bytes[at / 8] |= bit;
		else
			bytes[at / 8] &= (uint8_t)~bit;
	}
}

/* Makes the number one that fits; false if it is not to be written. */
static bool
fit(const struct bit_field *field, __int128 *number)
{
	unsigned width = field->width - field->is_signed;
	__int128 most = width == 0 ? 0 : (__int128)mask_of(width);
	__int128 least = field->is_signed ? -most - 1 : 0;

	if (*number >= least && *number <= most)
		return true;
	if (field->overflow == BIT_FIELD_SATURATE)
		*number = *number > most ? most : least;
	return field->overflow != BIT_FIELD_FAIL;
}

bool
bit_field_apply(
    uint8_t *bytes, size_t size, const struct bit_field *field, int64_t *result)
{
	struct slice value = slice_of(bytes, size);
	int64_t old = bit_field_read(value, field);
	__int128 number = field->number;

	*result = old;
	if (field->op == BIT_FIELD_GET)
		return true;
	/* Redis takes what is set for one without a sign where the field is. */
	if (field->op == BIT_FIELD_ADD)
		number += old;
	else if (!field->is_signed)
		number = (__int128)(uint64_t)field->number;
	if (!fit(field, &number))
		return false;
	put(bytes, field, (uint64_t)number);
	if (field->op == BIT_FIELD_ADD)
		*result = bit_field_read(value, field);
	return true;
}

void
bit_result_append(struct buffer *out, bool has_number, int64_t number)
{
	buffer_append_byte(out, has_number);
	if (has_number)
		varint_append(out, zigzag_encode(number));
}

bool
bit_result_take(struct slice *list, bool *has_number, int64_t *number)
{
	uint64_t encoded = 0;
	uint8_t head;

	if (!u8_take(list, &head) ||
	    (head == 1 && !varint_take(list, &encoded)))
		return false;
	*has_number = head == 1;
	*number = zigzag_decode(encoded);
	return true;
}
