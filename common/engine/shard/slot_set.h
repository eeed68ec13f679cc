/* slot_set - a set of hash slots. Bytes: FORMAT.md, "Moves". */
#ifndef COMMON_ENGINE_SHARD_SLOT_SET_H
#define COMMON_ENGINE_SHARD_SLOT_SET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/codec/key_slot.h"

struct buffer;

/* Zeroed: empty. */
struct slot_set {
	uint64_t words[KEY_SLOTS / 64];
};

static inline bool
slot_set_has(const struct slot_set *set, int slot)
{
	return (set->words[(unsigned)slot / 64] >> ((unsigned)slot % 64) & 1) !=
	    0;
}

/* Adds the slots from `first` to `last`, inclusive. */
void slot_set_add(struct slot_set *set, int first, int last);

unsigned slot_set_count(const struct slot_set *set);

bool slot_set_overlaps(const struct slot_set *a, const struct slot_set *b);

void slot_set_encode(const struct slot_set *set, struct buffer *out);

/* Decodes and consumes a set. Returns false if it is malformed or empty. */
bool slot_set_decode(struct slice *input, struct slot_set *out);

#endif
