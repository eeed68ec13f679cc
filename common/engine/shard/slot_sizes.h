/* slot_sizes - the keys and bytes of each slot. FORMAT.md has the encoding. */
#ifndef COMMON_ENGINE_SHARD_SLOT_SIZES_H
#define COMMON_ENGINE_SHARD_SLOT_SIZES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/codec/key_slot.h"

struct buffer;

/* Too large for the stack of a thread. */
struct slot_sizes {
	uint64_t keys[KEY_SLOTS];
	uint64_t bytes[KEY_SLOTS]; /* as a size limit counts them */
};

void slot_sizes_encode(const struct slot_sizes *sizes, struct buffer *out);

/* Consumes and adds encoded sizes. Returns false if they are malformed. */
bool slot_sizes_add_encoded(struct slot_sizes *sum, struct slice *input);

/* Sorts slots by a column of their sizes, and equal ones by their number. */
void slot_sizes_sort(const uint64_t column[KEY_SLOTS], bool is_descending,
    uint16_t *slots, size_t count);

#endif
