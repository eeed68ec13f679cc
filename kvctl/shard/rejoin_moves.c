#include "kvctl/shard/rejoin_moves.h"

#include "common/engine/shard/move_step.h"
#include "kvctl/shard/rejoin_slots.h"
#include "kvctl/shard/shard_writes.h"
#include "common/protocols/binary/frame_reply.h"

#define READINGS_MAX 50

/* Returns false if a slot table has changed since the previous reading. */
static bool
read_again(struct deployment *deployment)
{
	uint64_t sequences[SHARD_NUMBER_MAX + 1] = {0};

	for (size_t i = 0; i < deployment->count; i++)
		sequences[i] = deployment->shards[i].report.table_sequence;
	deployment_refresh(deployment);
	for (size_t i = 0; i < deployment->count; i++)
		if (sequences[i] != deployment->shards[i].report.table_sequence)
			return false;
	return true;
}

enum exit_code
rejoin_moves_read(struct deployment *deployment)
{
	for (int i = 0; i < READINGS_MAX; i++)
		if (read_again(deployment))
			return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "the slots of the shards keep changing; wait for the open moves, "
	    "or cancel them");
}

static enum status
settle_release(const struct deployment *deployment,
    const struct shard_link *source, struct error *err)
{
	struct slot_table *table = rejoin_slots_settle(deployment, source);
	enum status status = shard_write_table(source, table, err);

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
		kvctl_note("the move from shard %u to shard %u was ended",
		    state->source, state->target);
	}
	return rejoin_moves_read(deployment);
}

/* Every EXPORT that a store knows is at or before the sequence of its table. */
static enum status
forget_lost_move(const struct shard_link *link, struct slice key,
    uint64_t table_sequence, struct error *err)
{
	struct move_closed closed;
	struct frame_entry entry;

	if (shard_read_entry(link, key, &entry, err) != STATUS_OK)
		return err->code;
	return move_closed_decode(&entry.value, &closed) &&
		closed.sequence > table_sequence
	    ? shard_write_entry(link, key, SLICE_EMPTY, err)
	    : STATUS_OK;
}

void
rejoin_moves_forget_lost(
    const struct deployment *deployment, const struct shard_link *own)
{
	struct buffer key = {0};
	struct error err;

	move_closed_key(own->report.instance_id, &key);
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link != own && link->state != SHARD_DOWN &&
		    forget_lost_move(link, buffer_slice(&key),
			own->report.table_sequence, &err) != STATUS_OK)
			kvctl_shortfall(
			    "shard %u may cancel moves from shard %u "
			    "until rejoin has run again (%s)",
			    link->number, own->number, err.text);
	}
	buffer_deinit(&key);
}
