/*
 * shard_message - a pub/sub message on its way to another shard.
 *
 * Bytes: FORMAT.md, "Forwarded message".
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_MESSAGE_H
#define COMMON_ENGINE_SHARD_SHARD_MESSAGE_H

#include <stdbool.h>

#include "common/base/slice.h"

struct buffer;

struct shard_message {
	bool is_sharded; /* SPUBLISH */
	struct slice channel;
	struct slice text;
};

void
shard_message_encode(const struct shard_message *message, struct buffer *out);

/*
 * Consumes the next message, which borrows from the input. Returns false, and
 * consumes nothing, at the end or if the message is malformed.
 */
bool shard_message_decode(struct slice *input, struct shard_message *out);

#endif
