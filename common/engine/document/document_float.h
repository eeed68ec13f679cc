/*
 * document_float - prints binary floating-point numbers as Redis prints those
 * in a document: with the fewest digits that identify them in their format.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_FLOAT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_FLOAT_H

#include <stdint.h>

#include "common/base/buffer.h"

enum float_format {
	FLOAT_BINARY16,
	FLOAT_BINARY32,
	FLOAT_BINARY64,
	FLOAT_BFLOAT16,
};

/* Returns NaN for the infinities too. */
double document_float_decode(enum float_format format, uint64_t bits);

/* `number` is a value of that format. One that is not finite becomes null. */
void document_float_append(
    struct buffer *out, enum float_format format, double number);

#endif
