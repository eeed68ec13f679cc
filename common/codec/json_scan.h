/*
 * json_scan - finds special bytes in JSON text, 16 bytes at a time.
 *
 * Each function returns the first such byte from `at` on, or `end`. The
 * compiler turns the vectors into SSE2 or NEON instructions.
 */
#ifndef COMMON_CODEC_JSON_SCAN_H
#define COMMON_CODEC_JSON_SCAN_H

#include <stdint.h>
#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "common/codec/integer.h"

#define SCAN_BYTES 16

/* The bytes are signed, so those beyond ASCII are negative. */
typedef int8_t scan_vector __attribute__((vector_size(SCAN_BYTES)));
typedef uint64_t scan_halves __attribute__((vector_size(SCAN_BYTES)));

/* Returns the index of the first true byte, or SCAN_BYTES. */
static inline int
scan_first(scan_vector found)
{
#ifdef __SSE2__
	return __builtin_ctz(
	    (unsigned)_mm_movemask_epi8((__m128i)found) | 1U << SCAN_BYTES);
#else
	uint64_t low = u64_load((const uint8_t *)&found);
	uint64_t high = u64_load((const uint8_t *)&found + 8);

	if (low != 0)
		return __builtin_ctzll(low) / 8;
	return high != 0 ? 8 + __builtin_ctzll(high) / 8 : SCAN_BYTES;
#endif
}

/* Loads the first and the last 8 bytes of a text, which may overlap. */
static inline scan_vector
scan_load_ends(const uint8_t *at, const uint8_t *end)
{
	uint64_t first;
	uint64_t last;

	memcpy(&first, at, 8);
	memcpy(&last, end - 8, 8);
	return (scan_vector)(scan_halves){first, last};
}

/* `condition` tests `byte`, which is a vector except in a very short text. */
#define SCAN_FUNCTION(name, condition)                                      \
	static inline const uint8_t *name(                                  \
	    const uint8_t *at, const uint8_t *end)                          \
	{                                                                   \
		int index;                                                  \
                                                                            \
		if (end - at < 8) {                                         \
			for (; at < end; at++) {                            \
				int8_t byte = (int8_t)*at;                  \
                                                                            \
				if (condition)                              \
					break;                              \
			}                                                   \
			return at;                                          \
		}                                                           \
		for (; end - at > SCAN_BYTES; at += SCAN_BYTES) {           \
			scan_vector byte;                                   \
                                                                            \
			memcpy(&byte, at, SCAN_BYTES);                      \
			index = scan_first(condition);                      \
			if (index < SCAN_BYTES)                             \
				return at + index;                          \
		}                                                           \
		at = end - at < 8 ? end - 8 : at;                           \
		scan_vector byte = scan_load_ends(at, end);                 \
		index = scan_first(condition);                              \
		return index < 8 ? at + index : end - (SCAN_BYTES - index); \
	}

SCAN_FUNCTION(scan_to_quote_or_escape, (byte == '"') | (byte == '\\'))
SCAN_FUNCTION(
    scan_past_plain_ascii, (byte == '"') | (byte == '\\') | (byte < ' '))
SCAN_FUNCTION(scan_to_escaped,
    (byte == '"') | (byte == '\\') | ((byte >= 0) & (byte < ' ')))
SCAN_FUNCTION(scan_past_digits, (byte < '0') | (byte > '9'))
/* A bracket differs from its brace only in bit 5. */
SCAN_FUNCTION(scan_to_structure,
    (byte == '"') | ((byte | 0x20) == '{') | ((byte | 0x20) == '}'))
SCAN_FUNCTION(scan_to_separator, (byte == ',') | ((byte | 0x20) == '}'))

#endif
