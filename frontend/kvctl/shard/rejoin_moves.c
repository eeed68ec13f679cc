#include "frontend/kvctl/shard/rejoin_moves.h"

#include "common/shard/move_step.h"
#include "frontend/kvctl/shard/shard_writes.h"

/* Returns the state that a released slot gets at the source. */
static enum slot_state
settle_slot(const struct deployment *deployment, int slot, uint64_t epoch)
{
	enum slot_state state = SLOTS_SERVED;

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct slot_table *table = link->info.table;

		if (table == NULL || !slot_table_serves(table, slot) ||
		    slot_table_seek(table, slot)->epoch < epoch)
			continue;
		if (link->state != SHARD_DOWN)
			return SLOTS_PURGING;
		state = SLOTS_RELEASED;
	}
	return state;
}

/*
 * The source still has all keys as of RELEASE. It serves them again, above the
 * epoch that the lost target may have had, unless the target's backup has them.
 */
static enum status
settle_release(const struct deployment *deployment,
    const struct shard_link *source, struct error *err)
{
	const struct move_state *state = &source->move.state;
	const struct slot_table *old = source->info.table;
	struct slot_table *table =
	    slot_table_create(old->deployment_id, old->shard, old->instance_id);
	struct slot_set served = {0};
	struct slot_set purged = {0};
	enum status status;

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
	status = shard_write_table(source, table, err);
	slot_table_close(table);
	return status;
}

static enum status
end_move(const struct deployment *deployment, const struct shard_link *link,
    struct error *err)
{
	const struct move_state *state = &link->move.state;
	const struct move_step step = {
	    .kind = state->phase == MOVE_EXPORTING ? SLOTS_CANCEL : SLOTS_DROP,
	    .id = state->id,
	    .cause = MOVE_CAUSE_ABANDONED};

	return state->phase == MOVE_RELEASED
	    ? settle_release(deployment, link, err)
	    : shard_write_step(link, &step, 0, err);
}

enum exit_code
rejoin_moves_end(struct deployment *deployment, unsigned number)
{
	struct error err;

	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		const struct move_state *state = &link->move.state;

		/* A shard that waits ends its own move when it rejoins. */
		if (link->state != SHARD_UP || link->number == number ||
		    state->phase == MOVE_NONE ||
		    state->phase == MOVE_CANCELLED ||
		    (state->source != number && state->target != number))
			continue;
		if (end_move(deployment, link, &err) != STATUS_OK)
			return shard_link_fail(link, &err);
		(void)kvctl_say(EXIT_DONE,
		    "note: the move from shard %u to shard %u was ended",
		    state->source, state->target);
	}
	deployment_refresh(deployment);
	return EXIT_DONE;
}
