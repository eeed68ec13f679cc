#include "common/engine/shard/slot_set.h"

#include "common/codec/append.h"

void
slot_set_add(struct slot_set *set, int first, int last)
{
	CHECK(first >= 0 && last < KEY_SLOTS);
	for (int slot = first; slot <= last; slot++)
		set->words[slot / 64] |= UINT64_C(1) << (slot % 64);
}

unsigned
slot_set_count(const struct slot_set *set)
{
	unsigned count = 0;

	for (size_t i = 0; i < KEY_SLOTS / 64; i++)
		count += (unsigned)__builtin_popcountll(set->words[i]);
	return count;
}

bool
slot_set_overlaps(const struct slot_set *a, const struct slot_set *b)
{
	for (size_t i = 0; i < KEY_SLOTS / 64; i++)
		if ((a->words[i] & b->words[i]) != 0)
			return true;
	return false;
}

/* Returns the first slot from `slot` on that is a member, or that is not. */
static unsigned
find(const struct slot_set *set, unsigned slot, bool is_member)
{
	while (slot < KEY_SLOTS) {
		uint64_t word = set->words[slot / 64];

		word = (is_member ? word : ~word) >> (slot % 64);
		if (word != 0)
			return slot + (unsigned)__builtin_ctzll(word);
		slot = (slot / 64 + 1) * 64;
	}
	return KEY_SLOTS;
}

void
slot_set_encode(const struct slot_set *set, struct buffer *out)
{
	unsigned first = find(set, 0, true);

	while (first < KEY_SLOTS) {
		unsigned end = find(set, first, false);

		varint_append(out, end - first);
		varint_append(out, first);
		first = find(set, end, true);
	}
	varint_append(out, 0);
}

bool
slot_set_decode(struct slice *input, struct slot_set *out)
{
	uint64_t least = 0;
	uint64_t count;
	uint64_t first;

	*out = (struct slot_set){0};
	while (varint_take(input, &count)) {
		if (count == 0)
			return least > 0;
		if (!varint_take(input, &first) || first < least ||
		    first >= KEY_SLOTS || count > KEY_SLOTS - first)
			return false;
		slot_set_add(out, (int)first, (int)(first + count - 1));
		least = first + count + 1;
	}
	return false;
}
