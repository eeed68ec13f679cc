#include "common/engine/types/tree_record.h"

const uint8_t tree_record_member[STREAM_ID_BYTES] = {0xff, 0xff, 0xff, 0xff,
    0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

static size_t
value_size(struct slice key, struct slice payload)
{
	return RECORD_MARKER_BYTES + varint_size(key.size) + key.size +
	    payload.size;
}

static void
store_value(uint8_t *bytes, struct slice key, struct slice payload)
{
	*bytes++ = 0x80;
	*bytes++ = 0;
	bytes += varint_store(bytes, key.size);
	if (key.size > 0)
		memcpy(bytes, key.data, key.size);
	if (payload.size > 0)
		memcpy(bytes + key.size, payload.data, payload.size);
}

int
tree_record_compare(const struct element *a, const struct element *b)
{
	struct slice payload;
	struct slice key = tree_record_key(a, &payload);

	return slice_compare(key, tree_record_key(b, &payload));
}

void
tree_record_append(struct buffer *row, struct slice key, struct slice payload)
{
	size_t size = value_size(key, payload);
	uint8_t *bytes =
	    buffer_reserve(row, VARINT_BYTES_MAX + STREAM_ID_BYTES + size);
	size_t head = varint_store(bytes, size);

	memcpy(bytes + head, tree_record_member, STREAM_ID_BYTES);
	store_value(bytes + head + STREAM_ID_BYTES, key, payload);
	buffer_commit(row, head + STREAM_ID_BYTES + size);
}

struct element
tree_record_bound(struct slice key, struct arena *memory)
{
	size_t size = value_size(key, SLICE_EMPTY);
	uint8_t *bytes = arena_new(memory, size);

	store_value(bytes, key, SLICE_EMPTY);
	return (struct element){slice_of(tree_record_member, STREAM_ID_BYTES),
	    slice_of(bytes, size)};
}

uint64_t
tree_record_count(enum value_type type, struct slice elements)
{
	struct element element;
	uint64_t count = 0;

	if (!type_layout(type)->has_records)
		return 0;
	/* Only streams have records. A constant type specializes the loop. */
	while (elements.size > 0 &&
	    element_take(&elements, VALUE_STREAM, &element))
		count += tree_is_record(&element);
	return count;
}
