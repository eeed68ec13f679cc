/*
 * store_format - the format features that a store has used, and their
 * parameters (common/engine/command/features.h).
 *
 * They are the header of the applied state, which the manifest carries, so a
 * release that lacks a feature refuses the store when it opens it. The last key
 * of the store repeats them, so that a repair can rebuild a lost manifest.
 *
 * Bytes: storaged/FORMAT.md, "Applied state".
 */
#ifndef COMMON_ENGINE_APPLY_STORE_FORMAT_H
#define COMMON_ENGINE_APPLY_STORE_FORMAT_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"

/* Zeroed: the format of the first release. */
struct store_format {
	uint32_t features;
	struct key_spaces spaces; /* with FEATURE_SPACES */
	/* With FEATURE_HASHES: random, and equal on all replicas. */
	uint8_t seed[WRITER_ID_BYTES];
};

/* Appends the header of the applied state, which includes the store clock. */
void store_format_encode(
    const struct store_format *format, uint64_t clock_ms, struct buffer *out);

/* Decodes and consumes the header. VERSION: a newer release wrote it. */
enum status store_format_take(struct slice *input, struct store_format *out,
    uint64_t *clock_ms, struct error *err) MUST_CHECK;

/* Encodes the value of the last key, which may be empty. */
#define STORE_FORMAT_VALUE_BYTES (1 + WRITER_ID_BYTES + sizeof(uint32_t))
struct slice store_format_value(
    const struct store_format *format, uint8_t bytes[STORE_FORMAT_VALUE_BYTES]);

/*
 * Adds the features of such a value, including those that this release lacks.
 * Ignores a malformed value.
 */
void store_format_learn(struct store_format *format, struct slice value);

#endif
