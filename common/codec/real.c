#include "common/codec/real.h"

#include <ctype.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* 17 digits distinguish all doubles, and 15 are accurate for every double. */
#define DIGITS_MAX 17
#define DIGITS_MIN 15

#define PRODUCT_BITS 128

/* The longest string that is parsed; no realistic number is longer. */
#define TEXT_BYTES_MAX 400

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

/* Multiplies exactly, and rounds a tie to even, as printf() does. */
static uint64_t
scale(double number, uint64_t factor)
{
	int exponent;
	uint64_t mantissa =
	    (uint64_t)ldexp(frexp(number, &exponent), DBL_MANT_DIG);
	__uint128_t product = (__uint128_t)mantissa * factor;
	int shift = DBL_MANT_DIG - exponent;

	if (shift <= 0)
		return (uint64_t)(product << -shift);
	if (shift >= PRODUCT_BITS)
		return 0;
	product += ((__uint128_t)1 << (shift - 1)) - 1 + (product >> shift & 1);
	return (uint64_t)(product >> shift);
}

size_t
real_format_fixed(double number, unsigned decimals, char text[REAL_BYTES_MAX])
{
	char digits[REAL_BYTES_MAX];
	char *end = digits + sizeof(digits);
	char *first = end;
	uint64_t factor = 1;
	uint64_t scaled;

	for (unsigned i = 0; i < decimals; i++)
		factor *= 10;
	scaled = scale(fabs(number), factor);
	*--first = '\0';
	for (unsigned i = 0; i <= decimals || scaled > 0; i++, scaled /= 10) {
		if (i == decimals)
			*--first = '.';
		*--first = (char)('0' + scaled % 10);
	}
	if (signbit(number))
		*--first = '-';
	memcpy(text, first, (size_t)(end - first));
	return (size_t)(end - first) - 1;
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
