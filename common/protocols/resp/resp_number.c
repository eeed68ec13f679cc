#include "common/protocols/resp/resp_number.h"

#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/decimal.h"
#include "common/protocols/resp/grisu.h"

/* Whole numbers up to these are written with all their digits. */
#define INTEGER_MAX 0x1p62
#define LEGACY_INTEGER_MAX (1e17 - 16)

static bool is_legacy;

void
resp_number_set_format(const char *name)
{
	is_legacy = strcmp(name, "legacy") == 0;
}

static char *
append(char *to, const char *bytes, int count)
{
	memcpy(to, bytes, (size_t)count);
	return to + count;
}

static char *
append_zeros(char *to, int count)
{
	memset(to, '0', (size_t)count);
	return to + count;
}

/* Appends the digits with a decimal point after `point` of them. */
static char *
append_fraction(char *to, const char *digits, int count, int point)
{
	if (point <= 0) {
		to = append_zeros(append(to, "0.", 2), -point);
		return append(to, digits, count);
	}
	to = append(to, digits, point);
	if (point == count)
		return to;
	*to++ = '.';
	return append(to, digits + point, count - point);
}

/* Appends a positive, finite number. The choice of notation is Redis's. */
static char *
append_shortest(char *to, double number)
{
	struct grisu_decimal decimal = grisu_convert(number);
	char digits[DECIMAL_BYTES_MAX];
	int count = (int)decimal_format((int64_t)decimal.significand, digits);
	int magnitude = decimal.exponent + count - 1;

	if (decimal.exponent >= 0 && decimal.exponent <= 7)
		return append_zeros(
		    append(to, digits, count), decimal.exponent);
	if (decimal.exponent < 0 &&
	    (decimal.exponent >= -6 || abs(magnitude) <= 3))
		return append_fraction(to, digits, count, magnitude + 1);
	to = append_fraction(to, digits, count, 1);
	to = append(to, magnitude < 0 ? "e-" : "e+", 2);
	return append(to, digits, (int)decimal_format(abs(magnitude), digits));
}

static size_t
format_number(double number, char text[RESP_NUMBER_BYTES_MAX])
{
	char *to = text;

	if (fabs(number) <= (is_legacy ? LEGACY_INTEGER_MAX : INTEGER_MAX) &&
	    number == (double)(int64_t)number &&
	    !(number == 0 && signbit(number)))
		return decimal_format((int64_t)number, text);
	if (is_legacy || !isfinite(number) || number == 0)
		return (size_t)snprintf(
		    text, RESP_NUMBER_BYTES_MAX, "%.17g", number);
	if (number < 0)
		*to++ = '-';
	return (size_t)(append_shortest(to, fabs(number)) - text);
}

size_t
resp_number_format_reply(double number, char text[RESP_NUMBER_BYTES_MAX])
{
	/* A reply has the sign of zero, but not that of NaN. */
	return format_number(
	    !is_legacy && isnan(number) ? fabs(number) : number, text);
}

size_t
resp_number_format_argument(double number, char text[RESP_NUMBER_BYTES_MAX])
{
	/* An argument has the sign of NaN, but not that of zero. */
	return format_number(!is_legacy && number == 0 ? 0 : number, text);
}
