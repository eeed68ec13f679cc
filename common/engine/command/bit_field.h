/*
 * bit_field - integers of any width within the bits of a value, and the
 * operations that a COMMAND_BITS applies to them in order.
 *
 * Bit 0 is the most significant bit of the first byte. Encoding: FORMAT.md,
 * "Bits".
 */
#ifndef COMMON_ENGINE_COMMAND_BIT_FIELD_H
#define COMMON_ENGINE_COMMAND_BIT_FIELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* These numbers are part of the encoding. */
enum bit_field_op {
	BIT_FIELD_GET = 0,
	BIT_FIELD_SET = 1, /* the result is what there was */
	BIT_FIELD_ADD = 2, /* the result is the sum */
};

/* The handling of a number that does not fit. */
enum bit_field_overflow {
	BIT_FIELD_WRAP = 0,
	BIT_FIELD_SATURATE = 1,
	BIT_FIELD_FAIL = 2, /* nothing, and there is no result */
};

/* A field begins before this bit, as in Redis. */
#define BIT_FIELD_OFFSETS (UINT64_C(1) << 32)

struct bit_field {
	enum bit_field_op op;
	enum bit_field_overflow overflow;
	bool is_signed;
	unsigned width; /* 1 to 64, 63 if not signed */
	/* Of its first bit; SET and ADD end within the largest value. */
	uint64_t offset;
	int64_t number; /* SET, ADD */
};

/* Appends one to the value of a command. */
void bit_field_append(struct buffer *out, const struct bit_field *field);

/* Decodes the next field; false if it is malformed. */
bool bit_field_take(struct slice *list, struct bit_field *out);

/*
 * Returns the minimum size of the value after the operation; 0 if the operation
 * does not write.
 */
size_t bit_field_end(const struct bit_field *field);

/* The most bytes that a field can overlap. */
#define BIT_FIELD_BYTES_MAX 9u

/*
 * Returns the offset of the first byte that the field overlaps, and in *size
 * their number. Makes the field's offset relative to that byte.
 */
size_t bit_field_isolate(struct bit_field *field, size_t *size);

/* Returns the field's value. Bits past the end of the value read as 0. */
int64_t bit_field_read(struct slice value, const struct bit_field *field);

/*
 * Does it in `bytes`, which have bit_field_end(); false if there is no result.
 */
bool bit_field_apply(uint8_t *bytes, size_t size, const struct bit_field *field,
    int64_t *result);

/* A result, as a reply carries it. */
void bit_result_append(struct buffer *out, bool has_number, int64_t number);
bool bit_result_take(struct slice *list, bool *has_number, int64_t *number);

#endif
