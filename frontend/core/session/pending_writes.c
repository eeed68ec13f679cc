#include "frontend/core/session/pending_writes.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"

#define CAPACITY_MIN 16

/* What is kept when none is due. */
#define CAPACITY_KEPT 64

void
pending_writes_grow(struct pending_writes *writes)
{
	uint32_t capacity =
	    writes->capacity == 0 ? CAPACITY_MIN : 2 * writes->capacity;
	struct pending_write *items =
	    mem_resize(NULL, capacity * sizeof(*items));

	for (uint32_t i = 0; i < writes->count; i++)
		items[i] =
		    writes->items[(writes->first + i) & (writes->capacity - 1)];
	mem_free(writes->items);
	writes->items = items;
	writes->capacity = capacity;
	writes->first = 0;
}

void
pending_writes_shrink(struct pending_writes *writes)
{
	if (writes->capacity <= CAPACITY_KEPT)
		return;
	mem_free(writes->items);
	writes->items = NULL;
	writes->capacity = 0;
	writes->first = 0;
}

bool
pending_writes_has_room(const struct pending_writes *writes, size_t size)
{
	return pending_writes_newest(writes)->reads < WRITE_READS_MAX &&
	    buffer_size(&writes->replies) + size <= PENDING_REPLIES_BYTES_MAX;
}

void
pending_writes_add_reply(struct pending_writes *writes, struct slice reply)
{
	CHECK(pending_writes_has_room(writes, reply.size));
	pending_writes_newest(writes)->reads++;
	sized_append(&writes->replies, reply);
}

struct slice
pending_writes_take_bytes(struct pending_writes *writes)
{
	struct slice bytes = buffer_slice(&writes->replies);
	size_t size = u32_load(bytes.data);

	buffer_consume(&writes->replies, sizeof(uint32_t) + size);
	return slice_of(bytes.data + sizeof(uint32_t), size);
}

void
pending_writes_deinit(struct pending_writes *writes)
{
	mem_free(writes->items);
	buffer_deinit(&writes->replies);
	*writes = (struct pending_writes){0};
}
