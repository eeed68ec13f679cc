#include "common/engine/apply/collections/removed_elements.h"

#include "common/base/check.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/apply/evaluate.h"

/* The memory that the next pop of the batch reuses. */
#define SPARE_BYTES_MAX 4096u

struct removed_elements
removed_elements_begin(const struct ordered *value)
{
	struct buffer *spare = &value->step->taken->spare;
	const struct buffer bytes = *spare;

	*spare = (struct buffer){0};
	return (struct removed_elements){.bytes = bytes,
	    .size_max =
		BATCH_EXPANSION_BYTES_MAX - value->step->expansion->bytes,
	    .spare = spare};
}

void
removed_elements_add(void *context, struct slice elements)
{
	struct removed_elements *removed = context;

	removed->size += elements.size;
	if (removed_elements_fit(removed))
		buffer_append_slice(&removed->bytes, elements);
	else
		buffer_deinit(&removed->bytes);
}

/* Puts the key before a reply that has room for it: LMPOP, ZMPOP, BLPOP. */
static struct slice
prepend_key(struct slice reply, struct slice key)
{
	size_t size = varint_size(key.size) + key.size;
	uint8_t *start = (uint8_t *)(uintptr_t)reply.data - size;

	memcpy(start + varint_store(start, key.size), key.data, key.size);
	return slice_of(start, size + reply.size);
}

struct slice
removed_elements_reply(struct ordered *value,
    const struct removed_elements *removed, uint64_t before, uint64_t count)
{
	struct step *step = value->step;
	struct taken *taken = step->taken;
	struct slice elements = buffer_slice(&removed->bytes);
	struct slice key = (value->change.flags & TAKE_ONCE) != 0
	    ? key_space_strip(step->evaluation->spaces, step->command.database,
		  step->command.key)
	    : SLICE_EMPTY;
	size_t head = key.size + VARINT_BYTES_MAX + PACKED_HEAD_BYTES_MAX;
	uint8_t *bytes;

	step->reply.has_old = true;
	ordered_reply_number(value, (int64_t)before);
	if (count == 0)
		return SLICE_EMPTY;
	ordered_expand(value, 1 + varint_size(count) + removed->size);
	if (value->result != GROUP_APPLIED)
		return SLICE_EMPTY;
	CHECK(removed_elements_fit(removed));
	arena_clear(&taken->memory);
	bytes = arena_new(&taken->memory, head + elements.size);
	bytes += head;
	if ((value->change.flags & TAKE_LAST) != 0)
		ordered_copy_reversed(bytes, value->tree.type, elements);
	else if (elements.size > 0)
		memcpy(bytes, elements.data, elements.size);
	step->reply.old = packed_finish(
	    bytes, elements.size, value->tree.type, (uint32_t)count);
	if (key.size > 0)
		step->reply.old = prepend_key(step->reply.old, key);
	taken->type = value->tree.type;
	taken->elements = slice_of(bytes, elements.size);
	return taken->elements;
}

void
removed_elements_deinit(struct removed_elements *removed)
{
	buffer_clear(&removed->bytes, SPARE_BYTES_MAX);
	*removed->spare = removed->bytes;
}
