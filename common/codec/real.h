/*
 * real - formats doubles as the shortest string that identifies them uniquely.
 *
 * Infinities are "inf" and "-inf".
 */
#ifndef COMMON_CODEC_REAL_H
#define COMMON_CODEC_REAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

/* With a NUL. */
#define REAL_BYTES_MAX 32

/* Returns the size, without the NUL that it writes. */
size_t real_format(double number, char text[REAL_BYTES_MAX]);

/* With a NUL. Longer texts are truncated. */
#define REAL_FIXED_BYTES_MAX 64
#define REAL_DECIMALS_MAX 17

/* As printf("%.*f"), with 1 to REAL_DECIMALS_MAX decimals. Returns the size. */
size_t real_format_fixed(
    double number, unsigned decimals, char text[REAL_FIXED_BYTES_MAX]);

/*
 * Parses a short number such as -12.5 as strtod() does, but faster. Returns
 * false for any other text, which may still be a number.
 */
bool real_parse_short(struct slice text, double *out);

/*
 * Takes what C calls a floating number; false for all else, and for no number.
 */
bool real_parse(struct slice text, double *out);

/*
 * Converts any number as a cast does on x86-64, on every architecture: negative
 * numbers wrap around. In C that cast is undefined, and arm64 saturates.
 */
uint64_t real_to_u64(double number);

#endif
