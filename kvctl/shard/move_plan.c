#include "kvctl/shard/move_plan.h"

#include "common/base/array.h"
#include "common/base/mem.h"

/* Numbers of slots, by shard. */
struct shares {
	unsigned current[SHARD_NUMBER_MAX + 1];
	unsigned wanted[SHARD_NUMBER_MAX + 1];
};

void
move_plan_deinit(struct move_plan *plan)
{
	mem_free(plan->moves);
	plan->moves = NULL;
	plan->count = 0;
}

static struct planned_move *
append_move(struct move_plan *plan, unsigned source, unsigned target)
{
	plan->moves =
	    array_grow(plan->moves, plan->count, sizeof(*plan->moves));
	plan->moves[plan->count] = (struct planned_move){.source = source,
	    .target = target,
	    .bytes_per_s = plan->bytes_per_s};
	return &plan->moves[plan->count++];
}

static void
add_slot(struct move_plan *plan, struct planned_move *move, int slot)
{
	slot_set_add(&move->slots, slot, slot);
	plan->owners[slot] = (uint8_t)move->target;
}

void
move_plan_add_open(struct move_plan *plan, const struct move_state *state)
{
	struct planned_move *move =
	    append_move(plan, state->source, state->target);

	move->is_open = true;
	move->bytes_per_s = state->bytes_per_s;
	move->slots = state->slots;
	for (int slot = 0; state->phase != MOVE_NONE && slot < KEY_SLOTS;
	     slot++)
		if (slot_set_has(&state->slots, slot))
			add_slot(plan, move, slot);
}

void
move_plan_transfer(
    struct move_plan *plan, const struct slot_set *slots, unsigned target)
{
	for (int first = 0; first < KEY_SLOTS; first++) {
		unsigned source = plan->owners[first];
		struct planned_move *move;

		if (!slot_set_has(slots, first) || source == target ||
		    source == 0)
			continue;
		move = append_move(plan, source, target);
		for (int slot = first; slot < KEY_SLOTS; slot++)
			if (plan->owners[slot] == source &&
			    slot_set_has(slots, slot))
				add_slot(plan, move, slot);
	}
}

void
move_plan_drop_unrelated(struct move_plan *plan, const struct slot_set *slots)
{
	struct shard_set needed = {0};
	size_t count = 0;

	for (size_t i = 0; i < plan->count; i++) {
		if (plan->moves[i].is_open)
			continue;
		shard_set_add(&needed, plan->moves[i].source);
		shard_set_add(&needed, plan->moves[i].target);
	}
	for (size_t i = 0; i < plan->count; i++) {
		const struct planned_move *move = &plan->moves[i];
		bool is_related = shard_set_has(&needed, move->source) ||
		    shard_set_has(&needed, move->target);

		for (int slot = 0; !is_related && slot < KEY_SLOTS; slot++)
			is_related = slot_set_has(slots, slot) &&
			    slot_set_has(&move->slots, slot);
		if (is_related)
			plan->moves[count++] = *move;
	}
	plan->count = count;
}

static void
count_slots(const struct move_plan *plan, struct shares *out)
{
	*out = (struct shares){0};
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		out->current[plan->owners[slot]]++;
		out->wanted[plan->owners[slot]]++;
	}
}

/* Returns the member that is to have the most slots, or the fewest. */
static unsigned
find_extreme(const struct shares *shares, const struct shard_set *members,
    bool is_largest)
{
	const unsigned *wanted = shares->wanted;
	unsigned best = 0;

	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (shard_set_has(members, i) &&
		    (best == 0 ||
			(is_largest ? wanted[i] > wanted[best]
				    : wanted[i] < wanted[best])))
			best = i;
	return best;
}

static void
spread_share(
    struct shares *shares, unsigned shard, const struct shard_set *members)
{
	for (unsigned count = shares->wanted[shard]; count > 0; count--)
		shares->wanted[find_extreme(shares, members, false)]++;
	shares->wanted[shard] = 0;
}

/* The highest slots go to the highest shard, as after kvctl shard init. */
static void
add_moves_from(struct move_plan *plan, struct shares *shares, unsigned source)
{
	unsigned *current = shares->current;
	int slot = KEY_SLOTS - 1;

	for (unsigned target = SHARD_NUMBER_MAX; target > 0; target--) {
		struct planned_move *move = NULL;

		for (; current[source] > shares->wanted[source] &&
		     current[target] < shares->wanted[target];
		     slot--) {
			if (plan->owners[slot] != source)
				continue;
			if (move == NULL)
				move = append_move(plan, source, target);
			add_slot(plan, move, slot);
			current[source]--;
			current[target]++;
		}
	}
}

void
move_plan_drain(
    struct move_plan *plan, unsigned shard, const struct shard_set *members)
{
	struct shares shares;

	count_slots(plan, &shares);
	spread_share(&shares, shard, members);
	add_moves_from(plan, &shares, shard);
}

void
move_plan_balance(struct move_plan *plan, const struct shard_set *members)
{
	struct shares shares;

	count_slots(plan, &shares);
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (!shard_set_has(members, i))
			spread_share(&shares, i, members);
	for (;;) {
		unsigned most = find_extreme(&shares, members, true);
		unsigned fewest = find_extreme(&shares, members, false);

		if (shares.wanted[most] <= shares.wanted[fewest] + 1)
			break;
		shares.wanted[most]--;
		shares.wanted[fewest]++;
	}
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		add_moves_from(plan, &shares, i);
}
