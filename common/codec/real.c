#include "common/codec/real.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/decimal.h"

/* 17 digits distinguish all doubles, and 15 are accurate for every double. */
#define DIGITS_MAX 17
#define DIGITS_MIN 15

/* The longest string that is parsed; no realistic number is longer. */
#define TEXT_BYTES_MAX 400

#define SIGNIFICAND_BITS 53

static const uint64_t powers_of_ten[REAL_DECIMALS_MAX + 1] = {1, 10, 100, 1000,
    10000, 100000, 1000000, 10000000, 100000000, 1000000000, 10000000000,
    100000000000, 1000000000000, 10000000000000, 100000000000000,
    1000000000000000, 10000000000000000, 100000000000000000};

size_t
real_format(double number, char text[REAL_BYTES_MAX])
{
	int digits = DIGITS_MIN;
	int size;

	do
		size = snprintf(text, REAL_BYTES_MAX, "%.*g", digits, number);
	while (digits++ < DIGITS_MAX && strtod(text, NULL) != number);
	return (size_t)size;
}

/* Returns number * scale, rounded to even. `number` is 2^-64 to 2^52. */
static unsigned __int128
scale_exactly(double number, uint64_t scale)
{
	int exponent;
	uint64_t significand =
	    (uint64_t)(frexp(number, &exponent) * (1ull << SIGNIFICAND_BITS));
	int shift = SIGNIFICAND_BITS - exponent;
	unsigned __int128 product = (unsigned __int128)significand * scale;
	unsigned __int128 half = (unsigned __int128)1 << (shift - 1);

	return (product + half - 1 + (product >> shift & 1)) >> shift;
}

size_t
real_format_fixed(
    double number, unsigned decimals, char text[REAL_FIXED_BYTES_MAX])
{
	uint64_t scale = powers_of_ten[decimals];
	unsigned __int128 scaled;
	char *to = text;

	if (!(fabs(number) >= 0x1p-64 && fabs(number) < 0x1p52)) {
		snprintf(
		    text, REAL_FIXED_BYTES_MAX, "%.*f", (int)decimals, number);
		return strlen(text);
	}
	scaled = scale_exactly(fabs(number), scale);
	if (number < 0)
		*to++ = '-';
	to += decimal_format((int64_t)(scaled / scale), to);
	/* A leading 1 preserves the zeroes, and is replaced by the point. */
	(void)decimal_format((int64_t)(scale + scaled % scale), to);
	to[0] = '.';
	to[1 + decimals] = '\0';
	return (size_t)(to - text) + 1 + decimals;
}

/* The digits and the power of ten are exact, so only the division rounds. */
bool
real_parse_short(struct slice text, double *out)
{
	bool is_negative = text.size > 0 && text.data[0] == '-';
	size_t point = 0;
	uint64_t digits = 0;

	if (text.size - is_negative > DIGITS_MIN + 1)
		return false;
	for (size_t i = is_negative; i < text.size; i++) {
		unsigned digit = (unsigned)text.data[i] - '0';

		if (digit <= 9)
			digits = 10 * digits + digit;
		else if (text.data[i] == '.' && point == 0 && i > is_negative)
			point = i;
		else
			return false;
	}
	if (point == 0)
		return false;
	*out = (double)digits / (double)powers_of_ten[text.size - 1 - point];
	if (is_negative)
		*out = -*out;
	return true;
}

bool
real_parse(struct slice text, double *out)
{
	char copy[TEXT_BYTES_MAX];
	char *end;

	if (text.size == 0 || text.size >= sizeof(copy) ||
	    isspace(text.data[0]))
		return false;
	memcpy(copy, text.data, text.size);
	copy[text.size] = '\0';
	*out = strtod(copy, &end);
	return end == copy + text.size && !isnan(*out);
}

uint64_t
real_to_u64(double number)
{
	if (number >= 0)
		return number < 0x1p64 ? (uint64_t)number : 0;
	/* NaN fails both comparisons. */
	return (uint64_t)(number >= -0x1p63 ? (int64_t)number : INT64_MIN);
}
