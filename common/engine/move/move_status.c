#include "common/engine/move/move_status.h"

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/slot_table.h"

/* *out is borrowed until the next lookup, and zeroed if there is no entry. */
static enum status
find(struct view_reader *reader, struct slice name, struct entry *out,
    struct error *err)
{
	const struct key_spaces spaces = view_reader_spaces(reader);
	enum lookup found = LOOKUP_ABSENT;
	enum status status = STATUS_OK;
	struct arena memory = {0};
	struct slice key;

	if (key_space_place(&spaces, SYSTEM_DATABASE, name, &memory, &key))
		status = view_reader_get(reader, key, out, &found, err);
	if (found != LOOKUP_FOUND)
		*out = (struct entry){0};
	arena_deinit(&memory);
	return status;
}

static unsigned
count_slots(const struct slot_table *table, enum slot_state state)
{
	unsigned count = 0;

	for (size_t i = 0; table != NULL && i < table->range_count; i++)
		if (table->ranges[i].state == state)
			count +=
			    table->ranges[i].last - table->ranges[i].first + 1U;
	return count;
}

static uint64_t
estimate_keys(struct view_reader *reader)
{
	const struct key_spaces spaces = view_reader_spaces(reader);
	const struct slot_table *table = view_reader_slots(reader);
	unsigned slot_count = count_slots(table, SLOTS_EXPORTING);
	const struct key_range all = {0};
	struct arena memory = {0};
	struct key_range range;
	uint64_t count = 0;

	if (slot_count > 0 &&
	    key_space_range(&spaces, 0, &all, &memory, &range))
		count =
		    view_reader_key_estimate(reader, range.start, range.end) *
		    slot_count / table->served_count;
	arena_deinit(&memory);
	return count;
}

static enum status
append_entries(struct view_reader *reader, struct slice closed_key,
    struct buffer *out, struct error *err)
{
	const struct slice names[] = {slice_of_string(SLOTS_KEY),
	    slice_of_string(MOVE_WRITTEN_KEY), closed_key,
	    slice_of_string(MOVE_STATE_KEY), slice_of_string(MOVE_CURSOR_KEY)};
	const size_t sequence_count = 2;
	struct entry entry;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (find(reader, names[i], &entry, err) != STATUS_OK)
			return err->code;
		if (i < sequence_count)
			varint_append(out, entry.sequence);
		else
			varint_sized_append(out, entry.value);
	}
	return STATUS_OK;
}

enum status
move_status_read(struct view_reader *reader, uint64_t instance_id,
    struct buffer *out, struct error *err)
{
	struct buffer closed_key = {0};
	enum status status;

	varint_append(out, view_reader_shown_ms(reader));
	varint_append(out, estimate_keys(reader));
	varint_append(
	    out, count_slots(view_reader_slots(reader), SLOTS_PURGING));
	move_closed_key(instance_id, &closed_key);
	status = append_entries(reader, buffer_slice(&closed_key), out, err);
	buffer_deinit(&closed_key);
	return status;
}

bool
move_status_decode(struct slice bytes, struct move_status *out)
{
	struct slice closed;
	struct slice state;
	struct slice cursor;
	bool is_valid;

	*out = (struct move_status){0};
	is_valid = varint_take(&bytes, &out->clock_ms) &&
	    out->clock_ms <= TIME_MS_MAX &&
	    varint_take(&bytes, &out->key_estimate) &&
	    varint_take(&bytes, &out->purging_count) &&
	    out->purging_count <= KEY_SLOTS &&
	    varint_take(&bytes, &out->table_sequence) &&
	    varint_take(&bytes, &out->written_sequence) &&
	    varint_sized_take(&bytes, &closed) &&
	    varint_sized_take(&bytes, &state) &&
	    varint_sized_take(&bytes, &cursor) &&
	    (closed.size == 0 || move_closed_decode(&closed, &out->closed)) &&
	    (state.size == 0 || move_state_decode(&state, &out->state)) &&
	    (cursor.size == 0 || move_cursor_decode(&cursor, &out->cursor));
	if (is_valid)
		out->stall = move_stall_decode(&bytes);
	return is_valid;
}

struct move_progress
move_progress_of(
    const struct move_status *source, const struct move_status *target)
{
	const struct move_state *state = &source->state;
	struct move_progress progress = {.stage = MOVE_STAGE_OPENING,
	    .slot_count = slot_set_count(&state->slots)};

	if (source->purging_count > 0)
		return (struct move_progress){.stage = MOVE_STAGE_PURGING,
		    .slot_count = (unsigned)source->purging_count,
		    .key_count = source->cursor.key_count,
		    .key_estimate = source->cursor.key_count};
	if (state->phase == MOVE_NONE || state->phase == MOVE_IMPORTING)
		return (struct move_progress){.stage = MOVE_STAGE_IDLE};
	if (target != NULL && target->state.phase == MOVE_IMPORTING &&
	    move_id_equal(&target->state.id, &state->id)) {
		const struct move_cursor *cursor = &target->cursor;

		progress.stage =
		    cursor->floor > 0 || move_cursor_is_complete(cursor)
		    ? MOVE_STAGE_CATCHING_UP
		    : MOVE_STAGE_COPYING;
		progress.round_count = cursor->round_count;
		progress.bytes = cursor->bytes;
		progress.key_count = cursor->key_count;
	}
	progress.key_estimate =
	    u64_max(source->key_estimate, progress.key_count);
	if (state->phase == MOVE_RELEASED)
		progress.stage = MOVE_STAGE_HANDING_OVER;
	if (state->phase == MOVE_CANCELLED)
		progress.stage = MOVE_STAGE_CANCELLING;
	return progress;
}
