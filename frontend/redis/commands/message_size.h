/* message_size - the limits of PUBLISH and SPUBLISH, on every route. */
#ifndef FRONTEND_REDIS_COMMANDS_MESSAGE_SIZE_H
#define FRONTEND_REDIS_COMMANDS_MESSAGE_SIZE_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/limits.h"

#define MESSAGE_BYTES_MAX VALUE_BYTES_MAX
#define CHANNEL_BYTES_MAX (8U << 20U)

/* A format and its arguments. */
#define MESSAGE_SIZE_ERROR                                        \
	"ERR a message has at most %u bytes, and its channel %u", \
	    MESSAGE_BYTES_MAX, CHANNEL_BYTES_MAX

static inline bool
message_size_is_allowed(struct slice channel, struct slice text)
{
	return channel.size <= CHANNEL_BYTES_MAX &&
	    text.size <= MESSAGE_BYTES_MAX;
}

#endif
