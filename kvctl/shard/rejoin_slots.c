#include "kvctl/shard/rejoin_slots.h"

#include "common/base/arithmetic.h"
#include "common/engine/shard/shard_fence.h"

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
	uint64_t stored_epoch; /* the highest of a copy in one that answers */
	bool is_imported; /* by a shard that is up */
	bool is_released; /* by a shard that is up, and whose move is open */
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
	/* The target had a higher epoch, even if no row has recorded that. */
	if (range->state == SLOTS_PURGING && link->info.table->successor != 0)
		note_epoch(history,
		    &(struct slot_range){
			.state = SLOTS_SERVED, .epoch = range->epoch + 1});
	history->is_imported |=
	    link->state == SHARD_UP && slot_state_is_import(range->state);
	history->is_released |= link->state == SHARD_UP &&
	    link->move.state.phase == MOVE_RELEASED &&
	    slot_set_has(&link->move.state.slots, slot);
	if (link->state != SHARD_DOWN && !is_partial(range->state))
		history->stored_epoch =
		    u64_max(history->stored_epoch, range->epoch);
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
	if (history.epoch > range->epoch || history.is_imported ||
	    history.is_released)
		range->state = SLOTS_RELEASED;
	if (range->state != SLOTS_RELEASED || is_claimed ||
	    history.is_imported || history.stored_epoch > range->epoch ||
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

/* Reports the slots that --claim leaves without an owner. */
static void
report_unclaimed(
    const struct decision *decision, const struct slot_table *table)
{
	unsigned purging_count = 0;
	unsigned left_count = 0;

	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		const struct slot_range *range = find_range(table, slot);
		struct slot_history history = find_history(decision, slot);

		if (slot_table_serves(table, slot) || history.is_served ||
		    history.is_imported || history.is_released ||
		    (history.served_epoch > 0 &&
			history.served_epoch == history.epoch))
			continue;
		if (history.stored_epoch > (range != NULL ? range->epoch : 0))
			left_count++;
		else if (range != NULL && range->state == SLOTS_PURGING)
			purging_count++;
	}
	if (left_count > 0)
		kvctl_shortfall(
		    "shard %u does not claim %u slots, because another shard "
		    "has newer keys for them; run rejoin --claim there",
		    table->shard, left_count);
	if (purging_count > 0)
		kvctl_shortfall(
		    "shard %u is still deleting its keys of %u slots that have "
		    "no owner; claim them afterwards",
		    table->shard, purging_count);
}

static void
note_yielded(const struct decision *decision, const struct slot_table *table)
{
	unsigned count = 0;

	for (int slot = 0; slot < KEY_SLOTS; slot++)
		count += slot_table_serves(decision->old, slot) &&
		    !slot_table_serves(table, slot);
	if (count > 0)
		kvctl_note("shard %u yields %u slots, whose owner has changed "
			   "since its backup",
		    table->shard, count);
}

bool
rejoin_slots_are_moving(
    const struct deployment *deployment, const struct shard_link *own)
{
	const struct move_state *state = &own->move.state;
	const struct shard_link *target =
	    deployment_find(deployment, state->target);
	const struct shard_link *source =
	    deployment_find(deployment, state->source);

	if (own->state != SHARD_UP)
		return false;
	/* The source may have rejoined without this shard. */
	if (state->phase == MOVE_IMPORTING)
		return source != NULL &&
		    (source->state != SHARD_UP ||
			(source->move.state.phase != MOVE_NONE &&
			    move_id_equal(&source->move.state.id, &state->id)));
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
	note_yielded(&decision, table);
	if (claims)
		report_unclaimed(&decision, table);
	return table;
}

unsigned
rejoin_slots_count_newer(
    const struct deployment *deployment, const struct shard_link *own)
{
	const struct decision decision = {
	    .deployment = deployment, .own = own, .old = own->info.table};
	bool has_served = own->state == SHARD_UP ||
	    shard_fence_of(own->info.table) == FENCE_OVERLAPPED;
	unsigned count = 0;

	if (decision.old == NULL || rejoin_slots_are_moving(deployment, own))
		return 0;
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		const struct slot_range *old = find_range(decision.old, slot);

		if (old == NULL || is_partial(old->state) ||
		    decide_slot(&decision, slot).state != SLOTS_PURGING)
			continue;
		count += (has_served && slot_state_is_served(old->state)) ||
		    old->epoch >= find_history(&decision, slot).served_epoch;
	}
	return count;
}

/* Returns the state that a released slot gets at the source. */
static enum slot_state
settle_slot(const struct deployment *deployment, int slot, uint64_t epoch)
{
	enum slot_state state = SLOTS_SERVED;

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct slot_range *range = link->info.table != NULL
		    ? find_range(link->info.table, slot)
		    : NULL;

		if (range == NULL || is_partial(range->state) ||
		    range->epoch < epoch)
			continue;
		if (link->state != SHARD_DOWN &&
		    slot_state_is_served(range->state))
			return SLOTS_PURGING;
		state = SLOTS_RELEASED;
	}
	return state;
}

/*
 * The source still has all keys as of RELEASE. It serves them again, above the
 * epoch that the lost target may have had, unless a shard has a later copy.
 */
struct slot_table *
rejoin_slots_settle(
    const struct deployment *deployment, const struct shard_link *source)
{
	const struct move_state *state = &source->move.state;
	const struct slot_table *old = source->info.table;
	struct slot_table *table =
	    slot_table_create(old->deployment_id, old->shard, old->instance_id);
	struct slot_set served = {0};
	struct slot_set purged = {0};

	for (size_t i = 0; i < old->range_count; i++)
		slot_table_set(table, &old->ranges[i]);
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		enum slot_state next = slot_set_has(&state->slots, slot)
		    ? settle_slot(deployment, slot, state->epoch)
		    : SLOTS_RELEASED;

		if (next != SLOTS_RELEASED)
			slot_set_add(next == SLOTS_SERVED ? &served : &purged,
			    slot, slot);
	}
	slot_table_change(table, &served, SLOTS_SERVED, state->epoch + 1);
	slot_table_change(table, &purged, SLOTS_PURGING, 0);
	return table;
}
