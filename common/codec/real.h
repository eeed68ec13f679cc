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
