#include "kvctl/shard/restored_slots.h"

#include "common/base/arithmetic.h"

/* Returns the slot as a range of its own. An absent slot has the epoch 0. */
static struct slot_range
find_slot(const struct slot_table *table, int slot)
{
	const struct slot_range *found = slot_table_seek(table, slot);
	struct slot_range range = {0};

	if (found != NULL && found->first <= slot)
		range = *found;
	range.first = range.last = (uint16_t)slot;
	return range;
}

/* Orders the copies of a slot. Even a complete round may have a torn value. */
static uint64_t
rank_copy(struct slot_range range)
{
	if (slot_state_is_served(range.state))
		return 2 * range.epoch + 1;
	return range.state == SLOTS_RELEASED ? 2 * range.epoch : 0;
}

/* Returns `count` if no shard has a complete copy. */
static size_t
find_owner(struct slot_table *const *tables, size_t count, int slot)
{
	size_t owner = count;
	uint64_t best = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t rank = rank_copy(find_slot(tables[i], slot));

		if (rank > best) {
			best = rank;
			owner = i;
		}
	}
	return owner;
}

/* The owner's epoch exceeds that of every other copy, and of an open move. */
static uint64_t
decide_epoch(
    struct slot_table *const *tables, size_t count, size_t owner, int slot)
{
	struct slot_range own = find_slot(tables[owner], slot);
	uint64_t epoch = own.epoch + (own.state == SLOTS_RELEASED ? 2 : 0);

	for (size_t i = 0; i < count; i++) {
		struct slot_range other = find_slot(tables[i], slot);

		if (i != owner)
			epoch = u64_max(epoch, other.epoch + 1);
	}
	return epoch;
}

void
restored_slots_decide(struct slot_table *const *old,
    struct slot_table *const *out, size_t count, uint64_t epoch_min,
    struct slot_set *unowned)
{
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		size_t owner = find_owner(old, count, slot);

		if (owner == count)
			slot_set_add(unowned, slot, slot);
		for (size_t i = 0; i < count; i++) {
			struct slot_range range = find_slot(old[i], slot);

			if (range.state == SLOTS_ABSENT)
				continue;
			range.state = i == owner ? SLOTS_SERVED : SLOTS_PURGING;
			if (i == owner)
				range.epoch = u64_max(epoch_min,
				    decide_epoch(old, count, owner, slot));
			slot_table_set(out[i], &range);
		}
	}
}
