#include "common/engine/shard/slot_sizes.h"

#include <stdlib.h>

#include "common/codec/append.h"

struct slot_order {
	const uint64_t *column;
	bool is_descending;
};

void
slot_sizes_encode(const struct slot_sizes *sizes, struct buffer *out)
{
	for (unsigned slot = 0; slot < KEY_SLOTS; slot++) {
		if (sizes->keys[slot] == 0)
			continue;
		varint_append(out, sizes->keys[slot]);
		varint_append(out, sizes->bytes[slot]);
		varint_append(out, slot);
	}
	varint_append(out, 0);
}

bool
slot_sizes_add_encoded(struct slot_sizes *sum, struct slice *input)
{
	uint64_t keys;
	uint64_t bytes;
	uint64_t slot;

	while (varint_take(input, &keys)) {
		if (keys == 0)
			return true;
		if (!varint_take(input, &bytes) || !varint_take(input, &slot) ||
		    slot >= KEY_SLOTS)
			return false;
		sum->keys[slot] += keys;
		sum->bytes[slot] += bytes;
	}
	return false;
}

static int
compare_slots(const void *left, const void *right, void *context)
{
	const struct slot_order *order = context;
	int a = *(const uint16_t *)left;
	int b = *(const uint16_t *)right;

	if (order->column[a] == order->column[b])
		return a - b;
	return (order->column[a] > order->column[b]) == order->is_descending
	    ? -1
	    : 1;
}

void
slot_sizes_sort(const uint64_t column[KEY_SLOTS], bool is_descending,
    uint16_t *slots, size_t count)
{
	struct slot_order order = {column, is_descending};

	qsort_r(slots, count, sizeof(*slots), compare_slots, &order);
}
