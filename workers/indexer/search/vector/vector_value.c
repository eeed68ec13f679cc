#include "workers/indexer/search/vector/vector_value.h"

#include <float.h>
#include <math.h>

#include "common/codec/integer.h"
#include "common/engine/document/document_number.h"
#include "common/engine/document/document_value.h"

#define LANES 8
#define HALF_MAX 65504.0
/* Only a FLOAT64 vector can have a smaller square, or one that is zero. */
#define SQUARE_MIN 1e-100
#define NOT_FINITE "a component of the vector is not finite, or out of range"

size_t
vector_blob_bytes(const struct vector_shape *shape)
{
	static const uint8_t widths[] = {4, 8, 2, 2, 1, 1};

	return (size_t)shape->dimensions * widths[shape->type];
}

static float
float_of_bits(uint32_t bits)
{
	float value;

	memcpy(&value, &bits, sizeof(value));
	return value;
}

static double
load_half(const uint8_t *bytes)
{
	uint32_t bits = u16_load(bytes);
	/* The factor is the difference between the biases of the exponents. */
	double size = (double)float_of_bits((bits & 0x7fff) << 13) * 0x1p112;

	if (size > HALF_MAX)
		return INFINITY;
	return bits >= 0x8000 ? -size : size;
}

static double
load_component(enum vector_type type, const uint8_t *bytes, size_t index)
{
	uint64_t bits;
	double value;

	switch (type) {
	case VECTOR_FLOAT32:
		return float_of_bits(u32_load(bytes + 4 * index));
	case VECTOR_FLOAT16:
		return load_half(bytes + 2 * index);
	case VECTOR_BFLOAT16:
		return float_of_bits(
		    (uint32_t)u16_load(bytes + 2 * index) << 16);
	case VECTOR_INT8:
		return (int8_t)bytes[index];
	case VECTOR_UINT8:
		return bytes[index];
	case VECTOR_FLOAT64:
		break;
	}
	bits = u64_load(bytes + 8 * index);
	memcpy(&value, &bits, sizeof(value));
	return fabs(value) <= FLT_MAX ? value : INFINITY;
}

/* A cosine ignores the scale, but tiny squares would underflow on the way. */
static void
enlarge_if_tiny(const struct vector_shape *shape, double *vector)
{
	size_t count = shape->dimensions;
	double widest = 0;

	if (shape->metric != VECTOR_COSINE || shape->type != VECTOR_FLOAT64 ||
	    vector_dot(vector, vector, count) >= SQUARE_MIN)
		return;
	for (size_t i = 0; i < count; i++)
		widest = fmax(widest, fabs(vector[i]));
	for (size_t i = 0; i < count && widest > 0; i++)
		vector[i] /= widest;
}

const char *
vector_from_blob(
    const struct vector_shape *shape, struct slice blob, double *out)
{
	size_t count = shape->dimensions;

	if (blob.size != vector_blob_bytes(shape))
		return "the vector's size does not match TYPE and DIM";
	/* The usual type has a loop that the compiler can vectorize. */
	if (shape->type == VECTOR_FLOAT32)
		for (size_t i = 0; i < count; i++)
			out[i] = load_component(VECTOR_FLOAT32, blob.data, i);
	else
		for (size_t i = 0; i < count; i++)
			out[i] = load_component(shape->type, blob.data, i);
	if (!isfinite(vector_dot(out, out, count)))
		return NOT_FINITE;
	enlarge_if_tiny(shape, out);
	return NULL;
}

/*
 * Converts a number to within about one unit of a double's last place, which
 * suffices for narrower types, in a fraction of the time of strtod().
 */
static double
approximate(struct slice number)
{
	bool is_negative = number.data[0] == '-';
	bool is_fraction = false;
	uint64_t digits = 0;
	double divisor = 1;

	for (size_t i = is_negative; i < number.size; i++) {
		unsigned digit = (unsigned)number.data[i] - '0';

		if (number.data[i] == '.') {
			is_fraction = true;
		} else if (digit > 9 || digits >= UINT64_MAX / 10) {
			return document_to_double(number);
		} else {
			digits = 10 * digits + digit;
			divisor *= is_fraction ? 10 : 1;
		}
	}
	return (is_negative ? -1 : 1) * (double)digits / divisor;
}

static double
round_to_bits(double value, int bits, int exponent_min)
{
	int exponent;

	(void)frexp(value, &exponent);
	exponent = (exponent < exponent_min ? exponent_min : exponent) - bits;
	return ldexp(nearbyint(ldexp(value, -exponent)), exponent);
}

/* Returns what a blob would hold, so that a vector equals its own query. */
static double
parse_component(enum vector_type type, struct slice number)
{
	double value = type == VECTOR_FLOAT64 ? document_to_double(number)
					      : approximate(number);
	double least = type == VECTOR_INT8 ? INT8_MIN : 0;

	if (fabs(value) > (type == VECTOR_FLOAT16 ? HALF_MAX : FLT_MAX))
		return INFINITY;
	switch (type) {
	case VECTOR_FLOAT32:
		return (float)value;
	case VECTOR_FLOAT16:
		return round_to_bits(value, 11, -13);
	case VECTOR_BFLOAT16:
		return round_to_bits(value, 8, FLT_MIN_EXP);
	case VECTOR_INT8:
	case VECTOR_UINT8:
		return value == floor(value) && value >= least &&
			value <= least + UINT8_MAX
		    ? value
		    : INFINITY;
	case VECTOR_FLOAT64:
		break;
	}
	return value;
}

const char *
vector_from_json(
    const struct vector_shape *shape, struct slice array, double *out)
{
	static const char wrong[] = "the vector is not an array of DIM numbers";
	struct document_cursor items = document_items(array);
	struct document_item item;

	if (document_kind(array) != DOCUMENT_ARRAY)
		return wrong;
	for (size_t i = 0; i < shape->dimensions; i++) {
		if (!document_next(&items, &item) ||
		    document_kind(item.value) != DOCUMENT_NUMBER)
			return wrong;
		out[i] = parse_component(shape->type, item.value);
		if (!isfinite(out[i]))
			return NOT_FINITE;
	}
	enlarge_if_tiny(shape, out);
	return document_next(&items, &item) ? wrong : NULL;
}

void
vector_prepare(
    const struct vector_shape *shape, const double *vector, double *out)
{
	size_t count = shape->dimensions;
	double square = shape->metric == VECTOR_COSINE
	    ? vector_dot(vector, vector, count)
	    : 0;
	double factor = square > 0 ? 1 / sqrt(square) : 1;

	for (size_t i = 0; i < count; i++)
		out[i] = vector[i] * factor;
}

/* Separate sums let the compiler vectorize without reordering. */
static inline double
sum_terms(const double *a, const double *b, size_t count, bool is_difference)
{
	double sums[LANES] = {0};
	double total = 0;

	for (; count >= LANES; count -= LANES, a += LANES, b += LANES)
		for (size_t i = 0; i < LANES; i++)
			sums[i] += is_difference ? (a[i] - b[i]) * (a[i] - b[i])
						 : a[i] * b[i];
	for (size_t i = 0; i < count; i++)
		total +=
		    is_difference ? (a[i] - b[i]) * (a[i] - b[i]) : a[i] * b[i];
	for (size_t i = 0; i < LANES; i++)
		total += sums[i];
	return total;
}

double
vector_dot(const double *a, const double *b, size_t count)
{
	return sum_terms(a, b, count, false);
}

double
vector_distance(
    const struct vector_shape *shape, const double *a, const double *b)
{
	size_t count = shape->dimensions;
	double lengths;

	if (shape->metric == VECTOR_L2)
		return sum_terms(a, b, count, true);
	if (shape->metric == VECTOR_IP)
		return 1 - vector_dot(a, b, count);
	lengths = sqrt(vector_dot(a, a, count) * vector_dot(b, b, count));
	/* A vector of zeroes has no direction, and is similar to nothing. */
	if (lengths == 0)
		return 1;
	return fmin(fmax(1 - vector_dot(a, b, count) / lengths, 0), 2);
}
