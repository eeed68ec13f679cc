#include "frontend/kvctl/shard/rejoin_slots.h"

#include "common/base/arithmetic.h"

struct decision {
	const struct deployment *deployment;
	const struct shard_link *own;
	const struct slot_table *old;
	bool claims;
};

/* A slot in other shards' tables, and in their rows for this one. */
struct slot_history {
	uint64_t epoch; /* the highest of an owner, past or present */
	uint64_t highest_epoch; /* also of imports and purges */
	uint64_t served_epoch; /* the highest at which another shard has it */
	bool is_served; /* by a shard that is up */
	uint64_t restored_epoch; /* the highest in a shard that waits */
	bool is_moving; /* between two shards that are up */
};

/* Returns NULL if the table does not have the slot. */
static const struct slot_range *
find_range(const struct slot_table *table, int slot)
{
	const struct slot_range *range = slot_table_seek(table, slot);

	return range != NULL && range->first <= slot ? range : NULL;
}

static bool
is_partial(enum slot_state state)
{
	return slot_state_is_import(state) || state == SLOTS_PURGING;
}

static void
note_epoch(struct slot_history *history, const struct slot_range *range)
{
	if (range == NULL)
		return;
	history->highest_epoch = u64_max(history->highest_epoch, range->epoch);
	if (!is_partial(range->state))
		history->epoch = u64_max(history->epoch, range->epoch);
}

static void
note_shard(
    struct slot_history *history, const struct shard_link *link, int slot)
{
	const struct slot_range *range = find_range(link->info.table, slot);

	note_epoch(history, range);
	if (range == NULL)
		return;
	history->is_moving |=
	    link->state == SHARD_UP && slot_state_is_import(range->state);
	if (!slot_state_is_served(range->state))
		return;
	history->served_epoch = u64_max(history->served_epoch, range->epoch);
	history->is_served |= link->state == SHARD_UP;
	if (link->state == SHARD_WAITING)
		history->restored_epoch =
		    u64_max(history->restored_epoch, range->epoch);
}

static struct slot_history
find_history(const struct decision *decision, int slot)
{
	unsigned number = decision->own->number;
	struct slot_history history = {0};

	for (size_t i = 0; i < decision->deployment->count; i++) {
		const struct shard_link *link =
		    &decision->deployment->shards[i];
		const struct shard_info *row =
		    shard_map_find(&link->report.map, number);

		if (link->number == number)
			continue;
		note_shard(&history, link, slot);
		if (row != NULL)
			note_epoch(&history, find_range(row->table, slot));
	}
	return history;
}

/* Returns true if the shard has released the slot, and no target took it. */
static bool
is_stranded(const struct decision *decision, const struct slot_range *range,
    const struct slot_history *history)
{
	const struct move_state *state = &decision->own->move.state;
	const struct shard_link *target =
	    deployment_find(decision->deployment, state->target);

	return state->phase == MOVE_RELEASED &&
	    slot_set_has(&state->slots, range->first) &&
	    history->epoch <= range->epoch && target != NULL &&
	    target->state != SHARD_DOWN;
}

/* `range` has one slot, which is served or released. Its epoch may be 0. */
static void
decide_owner(const struct decision *decision, struct slot_range *range)
{
	const struct move_state *state = &decision->own->move.state;
	struct slot_history history = find_history(decision, range->first);
	bool is_claimed = history.served_epoch == history.epoch &&
	    history.epoch > 0 && history.epoch >= range->epoch;

	/* This shard has acknowledged writes, which outweigh any backup. */
	if (decision->own->state == SHARD_UP && range->state == SLOTS_SERVED &&
	    !(history.is_served && is_claimed))
		return;
	if (history.is_served ||
	    (is_claimed &&
		(history.restored_epoch == history.epoch ||
		    history.epoch == range->epoch))) {
		range->state = SLOTS_PURGING;
		return;
	}
	if (history.epoch > range->epoch)
		range->state = SLOTS_RELEASED;
	if (range->state != SLOTS_RELEASED || is_claimed || history.is_moving ||
	    (range->epoch == 0 && history.restored_epoch > 0) ||
	    !(decision->claims || is_stranded(decision, range, &history)))
		return;
	range->state = SLOTS_SERVED;
	range->epoch = 1 +
	    u64_max(u64_max(range->epoch, history.highest_epoch),
		slot_set_has(&state->slots, range->first) ? state->epoch : 0);
}

/* Returns the slot's new state and epoch. An epoch of 0 means none. */
static struct slot_range
decide_slot(const struct decision *decision, int slot)
{
	const struct slot_range *old = find_range(decision->old, slot);
	struct slot_range range = {.state = SLOTS_RELEASED};

	if (old != NULL)
		range = *old;
	range.first = range.last = (uint16_t)slot;
	if (range.state == SLOTS_EXPORTING)
		range.state = SLOTS_SERVED;
	/* Even a complete round may have caught a value in a change. */
	if (is_partial(range.state))
		range.state = SLOTS_PURGING;
	else
		decide_owner(decision, &range);
	return range;
}

static void
print_notes(const struct decision *decision, const struct slot_table *table)
{
	unsigned yielded_count = 0;

	for (int slot = 0; slot < KEY_SLOTS; slot++)
		yielded_count += slot_table_serves(decision->old, slot) &&
		    !slot_table_serves(table, slot);
	if (yielded_count > 0)
		(void)kvctl_say(EXIT_DONE,
		    "note: shard %u yields %u slots, whose owner has changed "
		    "since its backup",
		    table->shard, yielded_count);
	if (decision->claims && slot_table_has(table, SLOTS_PURGING))
		(void)kvctl_say(EXIT_DONE,
		    "note: shard %u is deleting the keys of some slots; if "
		    "those have no owner, claim them afterwards",
		    table->shard);
}

bool
rejoin_slots_are_moving(
    const struct deployment *deployment, const struct shard_link *own)
{
	const struct move_state *state = &own->move.state;
	const struct shard_link *target =
	    deployment_find(deployment, state->target);

	if (own->state != SHARD_UP)
		return false;
	if (state->phase != MOVE_RELEASED)
		return state->phase != MOVE_NONE ||
		    own->info.table->successor != 0;
	/* The move is stuck only if the target has given up its import. */
	return target != NULL &&
	    (target->state == SHARD_DOWN ||
		(target->state == SHARD_UP &&
		    move_id_equal(&target->move.state.id, &state->id) &&
		    target->move.state.cause == MOVE_CAUSE_NONE));
}

struct slot_table *
rejoin_slots_decide(const struct deployment *deployment,
    const struct shard_link *own, bool claims)
{
	const struct decision decision = {.deployment = deployment,
	    .own = own,
	    .old = own->info.table != NULL
		? own->info.table
		: shard_map_find(&deployment->map, own->number)->table,
	    .claims = claims};
	struct slot_range run = {0};
	struct slot_table *table;

	if (rejoin_slots_are_moving(deployment, own))
		return slot_table_retain(own->info.table);
	table = slot_table_create(
	    decision.old->deployment_id, own->number, own->report.instance_id);
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		struct slot_range range = decide_slot(&decision, slot);

		if (range.epoch == run.epoch && range.state == run.state) {
			run.last = range.last;
			continue;
		}
		if (run.epoch > 0)
			slot_table_set(table, &run);
		run = range;
	}
	if (run.epoch > 0)
		slot_table_set(table, &run);
	print_notes(&decision, table);
	return table;
}
