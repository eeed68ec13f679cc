#include "workers/sharder/message_queue.h"

#include "common/base/check.h"
#include "common/base/memory_budget.h"

void
message_queue_deinit(struct message_queue *queue)
{
	buffer_deinit(&queue->bytes);
}

/* Consumes one message of `rest`, and moves the cursor past it. */
static void
step_over(struct slice *rest, struct message_cursor *cursor)
{
	size_t before = rest->size;
	struct shard_message message;

	CHECK(shard_message_decode(rest, &message));
	cursor->offset += before - rest->size;
	cursor->count++;
}

void
message_queue_push(
    struct message_queue *queue, const struct shard_message *message)
{
	size_t bytes_max =
	    memory_budget(BUDGET_MESSAGE_QUEUE, MESSAGE_QUEUE_BYTES_MAX);
	struct message_cursor kept = queue->start;
	size_t before = buffer_size(&queue->bytes);
	uint64_t number = queue->end.count++;
	struct slice rest;
	size_t size;

	shard_message_encode(message, &queue->bytes);
	rest = buffer_slice(&queue->bytes);
	size = rest.size - before;
	queue->end.offset += size;
	for (;;) {
		if (size >= queue->exempt_bytes ||
		    queue->exempt_number < kept.count) {
			queue->exempt_number = number;
			queue->exempt_bytes = size;
		}
		if (rest.size - queue->exempt_bytes <= bytes_max)
			break;
		step_over(&rest, &kept);
	}
	message_queue_trim(queue, kept);
}

uint64_t
message_queue_skip_dropped(
    const struct message_queue *queue, struct message_cursor *cursor)
{
	uint64_t before = cursor->count;

	if (cursor->count < queue->start.count)
		*cursor = queue->start;
	return cursor->count - before;
}

struct slice
message_queue_peek(const struct message_queue *queue,
    struct message_cursor cursor, struct message_cursor *after)
{
	struct message_cursor next = cursor;
	const uint8_t *first;
	struct slice rest;

	*after = cursor;
	if (cursor.count == queue->end.count)
		return SLICE_EMPTY;
	first = buffer_slice(&queue->bytes).data +
	    (cursor.offset - queue->start.offset);
	rest = slice_of(first, queue->end.offset - cursor.offset);
	while (rest.size > 0) {
		step_over(&rest, &next);
		if (after->count > cursor.count &&
		    next.offset - cursor.offset > MESSAGE_BATCH_BYTES_MAX)
			break;
		*after = next;
	}
	return slice_of(first, after->offset - cursor.offset);
}

void
message_queue_trim(struct message_queue *queue, struct message_cursor cursor)
{
	if (cursor.count <= queue->start.count)
		return;
	buffer_consume(&queue->bytes, cursor.offset - queue->start.offset);
	queue->start = cursor;
	if (buffer_size(&queue->bytes) == 0)
		buffer_clear(&queue->bytes, MESSAGE_BATCH_BYTES_MAX);
}
