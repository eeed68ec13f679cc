#include "common/engine/document/document_float.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/codec/decimal.h"
#include "common/codec/real.h"

/* 15 digits are accurate for every double, and 17 distinguish all of them. */
#define DOUBLE_DIGITS_MIN 15
#define DOUBLE_DIGITS_MAX 17
#define EXACT_POWER_MAX 22 /* of ten, in a double */

static const struct layout {
	int fraction_bits;
	int exponent_bits;
	/* The places of the decimal point that need no exponent. */
	int point_min;
	int point_max;
} layouts[] = {
    [FLOAT_BINARY16] = {10, 5, -4, 16},
    [FLOAT_BINARY32] = {23, 8, -5, 13},
    [FLOAT_BINARY64] = {52, 11, -4, 16},
    [FLOAT_BFLOAT16] = {7, 8, -4, 16},
};

/* The number significand * 10^exponent. */
struct digits {
	int64_t significand;
	int exponent;
};

/* Returns the binary exponent of the smallest positive number. */
static int
lowest_exponent(const struct layout *layout)
{
	return 2 - (1 << (layout->exponent_bits - 1)) - layout->fraction_bits;
}

double
document_float_decode(enum float_format format, uint64_t bits)
{
	const struct layout *layout = &layouts[format];
	uint64_t implicit_bit = UINT64_C(1) << layout->fraction_bits;
	uint64_t significand = bits & (implicit_bit - 1);
	int head = (int)(bits >> layout->fraction_bits);
	int exponent_mask = (1 << layout->exponent_bits) - 1;
	int exponent = head & exponent_mask;

	if (exponent == exponent_mask)
		return NAN;
	if (exponent > 0) {
		significand |= implicit_bit;
		exponent--;
	}
	return (head > exponent_mask ? -1.0 : 1.0) *
	    ldexp((double)significand, lowest_exponent(layout) + exponent);
}

/* Rounds a positive number to the precision of a format. */
static double
narrow(const struct layout *layout, double number)
{
	int unit = ilogb(number) - layout->fraction_bits;

	if (unit < lowest_exponent(layout))
		unit = lowest_exponent(layout);
	return ldexp(rint(ldexp(number, -unit)), unit);
}

static double
scale(double number, int exponent)
{
	return exponent < 0 ? number / pow(10, -exponent)
			    : number * pow(10, exponent);
}

/* For the formats that have far less precision than this arithmetic. */
static struct digits
find_narrow_digits(enum float_format format, double number)
{
	for (int exponent = (int)floor(log10(number));; exponent--) {
		double scaled = scale(number, -exponent);
		/* Redis breaks ties differently for 16 bits. */
		double whole =
		    format == FLOAT_BINARY32 ? rint(scaled) : round(scaled);

		if (narrow(&layouts[format], scale(whole, exponent)) == number)
			return (struct digits){(int64_t)whole, exponent};
	}
}

static struct digits
find_double_digits(double number)
{
	int count = DOUBLE_DIGITS_MIN;
	int exponent = (int)floor(log10(number)) + 1 - count;
	int64_t significand = 0;
	char text[REAL_BYTES_MAX];
	const char *at = text;

	/* Most numbers are short, and snprintf() is slow. */
	if (abs(exponent) <= EXACT_POWER_MAX) {
		double whole = rint(scale(number, -exponent));

		if (scale(whole, exponent) == number)
			return (struct digits){(int64_t)whole, exponent};
		count++;
	}
	for (;; count++) {
		snprintf(text, sizeof(text), "%.*e", count - 1, number);
		if (count == DOUBLE_DIGITS_MAX || strtod(text, NULL) == number)
			break;
	}
	for (; *at != 'e'; at++)
		if (*at != '.')
			significand = 10 * significand + (*at - '0');
	return (struct digits){
	    significand, (int)strtol(at + 1, NULL, 10) + 1 - count};
}

static void
append_digits(
    struct buffer *out, const struct layout *layout, struct digits digits)
{
	char text[DECIMAL_BYTES_MAX];
	int count = (int)decimal_format(digits.significand, text);
	int point = count + digits.exponent;

	while (text[count - 1] == '0')
		count--;
	if (point < layout->point_min || point > layout->point_max) {
		buffer_printf(out, "%c%s%.*se%d", text[0], count > 1 ? "." : "",
		    count - 1, text + 1, point - 1);
		return;
	}
	/* Each side of the point has at least one digit. */
	for (int i = point > 0 ? 0 : point - 1; i < count || i <= point; i++) {
		if (i == point)
			buffer_append_byte(out, '.');
		buffer_append_byte(
		    out, (uint8_t)(i >= 0 && i < count ? text[i] : '0'));
	}
}

void
document_float_append(
    struct buffer *out, enum float_format format, double number)
{
	/* Redis does not shorten a whole number of 16 bits. */
	bool is_double = format == FLOAT_BINARY64 ||
	    (format != FLOAT_BINARY32 && number == floor(number));

	if (!isfinite(number)) {
		buffer_append(out, "null", 4);
		return;
	}
	if (signbit(number))
		buffer_append_byte(out, '-');
	if (number == 0)
		buffer_append(out, "0.0", 3);
	else
		append_digits(out, &layouts[format],
		    is_double ? find_double_digits(fabs(number))
			      : find_narrow_digits(format, fabs(number)));
}
