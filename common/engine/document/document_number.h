/*
 * document_number - compares JSON numbers, and calculates with them.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_NUMBER_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_NUMBER_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/codec/real.h"

struct document_number {
	char text[REAL_BYTES_MAX + 2];
	size_t size;
};

/* Returns true if the number has neither a fraction nor an exponent. */
bool document_is_integer(struct slice number);

/* Returns the nearest double, which is infinite for a number beyond them. */
double document_to_double(struct slice number);

/* Returns the sign of a - b. Two integers of any size are compared exactly. */
int document_compare_numbers(struct slice a, struct slice b);

/*
 * Adds or multiplies: as 64-bit integers if both numbers are such, and as
 * doubles otherwise. INVALID if the result is out of that range.
 */
enum status document_calculate(struct slice a, struct slice b, bool multiplies,
    struct document_number *out, struct error *err) MUST_CHECK;

#endif
