/*
 * batch_text - names a batch and its first keys in a message.
 */
#ifndef COMMON_ENGINE_COMMAND_BATCH_TEXT_H
#define COMMON_ENGINE_COMMAND_BATCH_TEXT_H

#include <stdint.h>

#define BATCH_TEXT_BYTES 440

struct batch;

struct batch_position {
	uint64_t sequence; /* the batch's first */
	uint64_t index; /* of its entry in a replicated log; 0: it has none */
};

/* Returns `out`, which has only printable ASCII characters. */
const char *batch_text(const struct batch *batch,
    struct batch_position position, char out[BATCH_TEXT_BYTES]);

#endif
