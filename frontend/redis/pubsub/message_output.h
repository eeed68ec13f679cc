/*
 * message_output - encoded messages, before they are pushed to subscribers.
 *
 * A large text is not copied into the output. All subscribers of a worker send
 * it from one copy (common/net/stream_shared.h), whatever their protocol and
 * their patterns, so its memory does not grow with their number.
 */
#ifndef FRONTEND_REDIS_PUBSUB_MESSAGE_OUTPUT_H
#define FRONTEND_REDIS_PUBSUB_MESSAGE_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct session;
struct shared_bytes;

/* Zeroed, it is empty. */
struct message_output {
	struct buffer bytes; /* without the large texts */
	struct large_text *texts;
	size_t text_count;
};

/* Leaves the output empty. */
void message_output_deinit(struct message_output *output);

/*
 * Appends a text as a bulk string. *shared is NULL at first, and the same for
 * all outputs of this text; the caller releases it.
 */
void message_output_add_text(struct message_output *output, struct slice text,
    struct shared_bytes **shared);

void message_output_append(
    struct message_output *output, const struct message_output *more);

/* Returns false if the client has too much unread, like session_push(). */
bool message_output_push(
    const struct message_output *output, struct session *session);

#endif
