#include "kvctl/shard/byte_balance.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"

#define TOLERANCE_DIVISOR 50

/* Empty slots between two that move join them, up to this many in a row. */
#define EMPTY_RUN_MAX 64

struct balance {
	const struct shard_set *members;
	const uint64_t *slot_bytes;
	uint8_t *owners;
	uint64_t loads[SHARD_NUMBER_MAX + 1]; /* bytes, by shard */
	uint64_t mean;
};

static void
assign(struct balance *balance, int slot, unsigned target)
{
	balance->loads[balance->owners[slot]] -= balance->slot_bytes[slot];
	balance->loads[target] += balance->slot_bytes[slot];
	balance->owners[slot] = (uint8_t)target;
}

/* Assigns the source's highest slots that fit. Returns false if none does. */
static bool
give_up_to(
    struct balance *balance, unsigned source, unsigned target, uint64_t bytes)
{
	/* Filling the last of the room would scatter single slots. */
	uint64_t slack = bytes / TOLERANCE_DIVISOR / 4;
	uint64_t room = bytes;
	int previous = 0; /* the last slot given, if only empty ones follow */

	for (int slot = KEY_SLOTS - 1; slot >= 0 && room > slack; slot--) {
		uint64_t size = balance->slot_bytes[slot];

		if (balance->owners[slot] != source || size > room) {
			previous = 0;
		} else if (size > 0) {
			if (previous - slot <= EMPTY_RUN_MAX)
				while (--previous > slot)
					assign(balance, previous, target);
			assign(balance, slot, target);
			room -= size;
			previous = slot;
		}
	}
	return room < bytes;
}

/* Returns false if no slots would bring the two shards closer. */
static bool
narrow(struct balance *balance, unsigned source, unsigned target)
{
	uint64_t high = balance->loads[source];
	uint64_t low = balance->loads[target];
	uint64_t tolerance = low / TOLERANCE_DIVISOR;

	if (high - low <= tolerance)
		return false;
	/* A shard that passes the mean would cause a further move. */
	return give_up_to(balance, source, target,
		   u64_min(u64_excess(high, balance->mean),
		       u64_excess(balance->mean, low))) ||
	    give_up_to(balance, source, target, (high - low) / 2) ||
	    give_up_to(balance, source, target, high - low - tolerance - 1);
}

/* Returns the largest or smallest member that is not excluded, or 0. */
static unsigned
find_extreme(const struct balance *balance, const struct shard_set *excluded,
    bool is_largest)
{
	const uint64_t *loads = balance->loads;
	unsigned best = 0;

	for (unsigned i = SHARD_NUMBER_MAX; i > 0; i--)
		if (shard_set_has(balance->members, i) &&
		    !shard_set_has(excluded, i) &&
		    (best == 0 ||
			(is_largest ? loads[i] > loads[best]
				    : loads[i] < loads[best])))
			best = i;
	return best;
}

/* Each success lowers the sum of the squared loads, so repeating it ends. */
static bool
fill_smallest(struct balance *balance)
{
	struct shard_set tried = {0};
	unsigned target = find_extreme(balance, &tried, false);
	unsigned source;

	while ((source = find_extreme(balance, &tried, true)) != 0) {
		if (narrow(balance, source, target))
			return true;
		shard_set_add(&tried, source);
	}
	return false;
}

static void
add_moves(struct move_plan *plan, const uint8_t *owners, unsigned target)
{
	struct slot_set slots = {0};

	for (int slot = 0; slot < KEY_SLOTS; slot++)
		if (owners[slot] == target)
			slot_set_add(&slots, slot, slot);
	move_plan_transfer(plan, &slots, target);
}

void
byte_balance_plan(struct move_plan *plan, const struct shard_set *members,
    const uint64_t slot_bytes[KEY_SLOTS])
{
	struct move_plan draft = {0};
	struct balance balance = {.members = members,
	    .slot_bytes = slot_bytes,
	    .owners = draft.owners};
	unsigned member_count = 0;
	uint64_t total = 0;

	memcpy(draft.owners, plan->owners, sizeof(draft.owners));
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (shard_set_has(members, i))
			member_count++;
		else if (memchr(draft.owners, (int)i, KEY_SLOTS) != NULL)
			move_plan_drain(&draft, i, members);
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		balance.loads[draft.owners[slot]] += slot_bytes[slot];
		total += slot_bytes[slot];
	}
	CHECK(member_count > 0);
	balance.mean = total / member_count;
	while (fill_smallest(&balance))
		continue;
	for (unsigned i = SHARD_NUMBER_MAX; i > 0; i--)
		if (shard_set_has(members, i))
			add_moves(plan, draft.owners, i);
	move_plan_deinit(&draft);
}
