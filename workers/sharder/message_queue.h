/*
 * message_queue - the published messages that are still to be forwarded.
 *
 * One copy of each message serves all shards: each has a cursor. A shard that
 * lags by more than the limit loses the oldest messages, and delays no other.
 *
 * Limits  MESSAGE_QUEUE_BYTES_MAX, or less under a small `memory.limit`. One
 *         large message does not count, so it displaces no others, and the
 *         next ones do not displace it.
 */
#ifndef WORKERS_SHARDER_MESSAGE_QUEUE_H
#define WORKERS_SHARDER_MESSAGE_QUEUE_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/shard/shard_message.h"

#define MESSAGE_QUEUE_BYTES_MAX ((size_t)16 << 20)
#define MESSAGE_BATCH_BYTES_MAX ((size_t)64 << 10)

/* A position among all messages that were ever queued. */
struct message_cursor {
	uint64_t offset;
	uint64_t count;
};

/* Zeroed: empty. */
struct message_queue {
	struct buffer bytes; /* encoded messages, from `start` to `end` */
	struct message_cursor start;
	struct message_cursor end;
	/* The message that does not count, unless it precedes `start`: */
	uint64_t exempt_number;
	size_t exempt_bytes;
};

void message_queue_deinit(struct message_queue *queue);

void message_queue_push(
    struct message_queue *queue, const struct shard_message *message);

/* Moves a cursor past dropped messages, and returns their number. */
uint64_t message_queue_skip_dropped(
    const struct message_queue *queue, struct message_cursor *cursor);

/*
 * Returns the next messages at a cursor that is in the queue, up to
 * MESSAGE_BATCH_BYTES_MAX or one larger message, and sets *after to their end.
 * They are borrowed until the queue changes.
 */
struct slice message_queue_peek(const struct message_queue *queue,
    struct message_cursor cursor, struct message_cursor *after);

/* Drops the messages before a cursor. */
void
message_queue_trim(struct message_queue *queue, struct message_cursor cursor);

#endif
