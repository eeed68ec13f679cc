#include "common/codec/real.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* 17 digits distinguish all doubles, and 15 are accurate for every double. */
#define DIGITS_MAX 17
#define DIGITS_MIN 15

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
