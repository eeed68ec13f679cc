/*
 * arithmetic - minimum, maximum and saturating subtraction of unsigned numbers.
 */
#ifndef COMMON_BASE_ARITHMETIC_H
#define COMMON_BASE_ARITHMETIC_H

#include <stdint.h>

static inline uint64_t
u64_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t
u64_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns a - b, or 0 if b is larger. */
static inline uint64_t
u64_excess(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

#endif
