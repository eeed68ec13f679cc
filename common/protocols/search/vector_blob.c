#include "common/protocols/search/vector_blob.h"

#include <math.h>

#include "common/codec/integer.h"

/* The layout of a binary floating-point number, after its sign. */
struct float_format {
	int exponent_bits;
	int fraction_bits;
};

static bool
encode_float(double number, struct float_format format, uint64_t *out)
{
	int least = 2 - (1 << (format.exponent_bits - 1));
	int exponent =
	    number != 0 && ilogb(number) > least ? ilogb(number) : least;
	uint64_t exponents = (UINT64_C(1) << format.exponent_bits) - 1;
	/*
	 * The leading bit of a normal number adds one to the exponent, and so
	 * does a carry from the rounding.
	 */
	uint64_t bits = ((uint64_t)(exponent - least) << format.fraction_bits) +
	    (uint64_t)rint(
		ldexp(fabs(number), format.fraction_bits - exponent));

	*out = bits |
	    (uint64_t)(signbit(number) != 0)
		<< (format.exponent_bits + format.fraction_bits);
	return bits >> format.fraction_bits < exponents;
}

static bool
append_component(struct buffer *out, double number, enum vector_type type)
{
	static const struct float_format formats[] = {
	    [VECTOR_FLOAT32] = {8, 23},
	    [VECTOR_FLOAT64] = {11, 52},
	    [VECTOR_FLOAT16] = {5, 10},
	    [VECTOR_BFLOAT16] = {8, 7},
	};
	int least = type == VECTOR_INT8 ? INT8_MIN : 0;
	struct float_format format;
	uint64_t bits;

	if (type == VECTOR_INT8 || type == VECTOR_UINT8) {
		if (number != floor(number) || number < least ||
		    number > least + UINT8_MAX)
			return false;
		buffer_append_byte(out, (uint8_t)(int)number);
		return true;
	}
	format = formats[type];
	if (!encode_float(number, format, &bits))
		return false;
	u64_store(buffer_reserve(out, sizeof(bits)), bits);
	buffer_commit(
	    out, (size_t)(1 + format.exponent_bits + format.fraction_bits) / 8);
	return true;
}

bool
vector_blob_append(
    struct buffer *out, const json_t *numbers, enum vector_type type)
{
	for (size_t i = 0; i < json_array_size(numbers); i++) {
		const json_t *number = json_array_get(numbers, i);

		if (!json_is_number(number) ||
		    !append_component(out, json_number_value(number), type))
			return false;
	}
	return true;
}
