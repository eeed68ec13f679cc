#include "workers/exporter/shard_view.h"

struct shard_move
shard_view_describe_move(const struct move_status *status)
{
	static const enum shard_move_stage stages[] = {
	    [MOVE_EXPORTING] = SHARD_MOVE_EXPORTING,
	    [MOVE_RELEASED] = SHARD_MOVE_RELEASED,
	    [MOVE_CANCELLED] = SHARD_MOVE_CANCELLED,
	    [MOVE_IMPORTING] = SHARD_MOVE_IMPORTING,
	};
	const struct move_state *state = &status->state;

	if (status->purging_count > 0)
		return (struct shard_move){.stage = SHARD_MOVE_PURGING,
		    .slot_count = (unsigned)status->purging_count,
		    .key_count = status->cursor.key_count};
	if (state->phase == MOVE_NONE)
		return (struct shard_move){0};
	return (struct shard_move){.stage = stages[state->phase],
	    .slot_count = slot_set_count(&state->slots),
	    .peer =
		state->phase == MOVE_IMPORTING ? state->source : state->target,
	    .key_count = status->cursor.key_count,
	    .bytes = status->cursor.bytes};
}

unsigned
shard_view_served_slots(const struct shard_view *view)
{
	return view->table == NULL || view->wait != SHARD_WAITS_NOT
	    ? 0
	    : view->table->served_count;
}

unsigned
shard_view_unowned_slots(const struct shard_view *view)
{
	unsigned count = 0;

	for (int first = 0; view->table != NULL && first < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(view->map, first);

		if (run.owner == NULL)
			count += (unsigned)(run.last - run.first + 1);
		first = run.last + 1;
	}
	return count;
}

/* Exports do not count, because a source's row lags behind the handover. */
unsigned
shard_view_contested_slots(const struct shard_view *view)
{
	struct slot_set claimed = {0};
	struct slot_set contested = {0};

	if (view->table == NULL || view->is_map_frozen)
		return 0;
	for (size_t i = 0; i < view->map->count; i++) {
		const struct shard_info *row = &view->map->shards[i];
		struct slot_set served;

		if (row->problem != SHARD_REACHED)
			continue;
		slot_table_collect(row->table, SLOTS_SERVED, &served);
		for (size_t k = 0; k < KEY_SLOTS / 64; k++) {
			contested.words[k] |=
			    claimed.words[k] & served.words[k];
			claimed.words[k] |= served.words[k];
		}
	}
	return slot_set_count(&contested);
}
