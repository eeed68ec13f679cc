/*
 * document_cbor - converts a document from the CBOR (RFC 8949) that Redis 8.8
 * saves.
 *
 * Redis writes definite lengths, text as names, and arrays of numbers as
 * little-endian typed arrays (RFC 8746), with the tag 65536 for bfloat16.
 * Other CBOR is refused. Floating-point numbers get the digits that Redis
 * prints, so 0.1 in an array of 32-bit numbers is 0.1 again.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_CBOR_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_CBOR_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* Appends the stored text. Has the limits of document_compact(). */
enum status document_cbor_convert(
    struct slice cbor, struct buffer *out, struct error *err) MUST_CHECK;

#endif
