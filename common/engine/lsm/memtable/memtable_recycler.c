#include "common/engine/lsm/memtable/memtable_recycler.h"

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/engine/lsm/memtable/memtable_map.h"

/* Below this size, the lists would take too large a share of what they save. */
#define BLOCK_BYTES_MIN 64

#define UNITS_MAX                                    \
	((offsetof(struct memtable_version, bytes) + \
	     MEMTABLE_RECYCLED_VALUE_BYTES_MAX) /    \
	    MEMTABLE_UNIT_BYTES)

/*
 * The queue takes at most this fraction of the memtable's size. While an old
 * pin keeps it full, further versions are never recycled.
 */
#define QUEUE_DIVISOR 64

#define POISON_BYTE 0xdb

struct superseded {
	uint64_t sequence; /* of the write that replaced the version */
	uint32_t offset;
	uint32_t units;
};

struct memtable_recycler {
	uint8_t *base;
	size_t queue_bytes_max;
	struct buffer queue; /* of struct superseded, oldest first */
	struct buffer free[UNITS_MAX + 1]; /* stacks of offsets, by units */
};

struct memtable_recycler *
memtable_recycler_create(uint8_t *base, size_t size_bytes)
{
	struct memtable_recycler *recycler = mem_new(sizeof(*recycler));

	recycler->base = base;
	recycler->queue_bytes_max = size_bytes / QUEUE_DIVISOR;
	return recycler;
}

void
memtable_recycler_close(struct memtable_recycler *recycler)
{
	if (recycler == NULL)
		return;
	buffer_deinit(&recycler->queue);
	for (size_t i = 0; i <= UNITS_MAX; i++)
		buffer_deinit(&recycler->free[i]);
	mem_free(recycler);
}

static inline void *
block_at(const struct memtable_recycler *recycler, uint32_t offset)
{
	return recycler->base + (size_t)offset * MEMTABLE_UNIT_BYTES;
}

/* buffer_append(), inlined for items of a constant size. */
static inline void
push(struct buffer *list, const void *item, size_t size)
{
	if (UNLIKELY(list->capacity - list->end < size))
		(void)buffer_reserve(list, size);
	memcpy(list->data + list->end, item, size);
	list->end += size;
}

/* memtable_deadlines.h keeps the offset of a version with a deadline. */
void
memtable_recycler_supersede(
    struct memtable_recycler *recycler, uint32_t offset, uint64_t sequence)
{
	const struct memtable_version *version = block_at(recycler, offset);
	size_t size = memtable_round(
	    offsetof(struct memtable_version, bytes) + version->value_size);
	const struct superseded item = {
	    sequence, offset, (uint32_t)(size / MEMTABLE_UNIT_BYTES)};

	if (size >= BLOCK_BYTES_MIN && item.units <= UNITS_MAX &&
	    (version->tag & ENTRY_TAG_DEADLINE) == 0 &&
	    buffer_size(&recycler->queue) < recycler->queue_bytes_max)
		push(&recycler->queue, &item, sizeof(item));
}

void
memtable_recycler_free(struct memtable_recycler *recycler, uint64_t sequence)
{
	struct slice queue = buffer_slice(&recycler->queue);
	size_t done = 0;

	for (; done < queue.size; done += sizeof(struct superseded)) {
		struct superseded item;

		memcpy(&item, queue.data + done, sizeof(item));
		if (item.sequence > sequence)
			break;
#ifdef KVSTORE_CHECK_SLOW
		memset(block_at(recycler, item.offset), POISON_BYTE,
		    (size_t)item.units * MEMTABLE_UNIT_BYTES);
#endif
		push(&recycler->free[item.units], &item.offset,
		    sizeof(item.offset));
	}
	buffer_consume(&recycler->queue, done);
}

uint32_t
memtable_recycler_take(struct memtable_recycler *recycler, size_t size)
{
	size_t units = memtable_round(size) / MEMTABLE_UNIT_BYTES;
	struct buffer *stack;
	uint32_t offset;
	uint32_t next;

	if (units > UNITS_MAX || recycler->free[units].end == 0)
		return 0;
	stack = &recycler->free[units];
	stack->end -= sizeof(offset);
	memcpy(&offset, stack->data + stack->end, sizeof(offset));
	if (stack->end == 0)
		return offset;
	/* Blocks are scattered, so the processor cannot predict the next. */
	memcpy(&next, stack->data + stack->end - sizeof(next), sizeof(next));
	for (size_t i = 0; i < size + MEMTABLE_LINE_BYTES / 2;
	     i += MEMTABLE_LINE_BYTES)
		__builtin_prefetch((uint8_t *)block_at(recycler, next) + i, 1);
	return offset;
}
