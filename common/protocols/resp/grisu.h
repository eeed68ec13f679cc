/*
 * grisu - the decimal digits of a double, by the Grisu2 algorithm (Loitsch,
 * "Printing Floating-Point Numbers Quickly and Accurately with Integers").
 *
 * The digits always parse back to the same double. They are the shortest that
 * do for over 99.9 % of all doubles. Redis uses Grisu2 too, and scripts store
 * these digits as members, so an exact algorithm would not be compatible.
 */
#ifndef COMMON_PROTOCOLS_RESP_GRISU_H
#define COMMON_PROTOCOLS_RESP_GRISU_H

#include <stdint.h>

/* The number significand * 10^exponent. */
struct grisu_decimal {
	uint64_t significand; /* at most 18 digits */
	int exponent;
};

/* `number` must be positive and finite. */
struct grisu_decimal grisu_convert(double number);

#endif
