/*
 * extended - floating-point numbers with a 64-bit mantissa, for INCRBYFLOAT.
 *
 * Redis computes INCRBYFLOAT in x86 long double. Every node and every recovery
 * must produce the same digits on any processor, so this module emulates it
 * with integers. Like x86, it rounds to nearest, ties to even.
 *
 * Limits  Numbers below 2^1024 (1.8e308); larger ones do not parse. Numbers
 *         below 1e-60 are treated as 0, which changes no printed digit.
 */
#ifndef COMMON_CODEC_EXTENDED_H
#define COMMON_CODEC_EXTENDED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

/* The longest input, and the longest output: 309 digits and 17 decimals. */
#define EXTENDED_TEXT_BYTES_MAX 5119u
#define EXTENDED_BYTES_MAX 340u

/* mantissa * 2^exponent; the mantissa's highest bit is set, or it is 0. */
struct extended {
	uint64_t mantissa;
	int exponent;
	bool is_negative;
	bool is_infinite;
};

/*
 * Takes what C calls a floating number, also hexadecimal, and infinity. False
 * for everything else, blanks around it too.
 */
bool extended_parse(struct slice text, struct extended *out);

struct extended
extended_add(const struct extended *a, const struct extended *b);

/* Formats the number with up to 17 decimals, and returns the size. */
size_t
extended_format(const struct extended *number, char bytes[EXTENDED_BYTES_MAX]);

#endif
