#include "common/engine/apply/moves/move_entries.h"

#include "common/base/check.h"
#include "common/engine/apply/collections/large_entries.h"

struct slice
move_entry_place(const struct step *step, struct slice name)
{
	struct slice key;

	/* A store gets FEATURE_SHARDS only together with its spaces. */
	CHECK(key_space_place(step->evaluation->spaces, SYSTEM_DATABASE, name,
	    step->memory, &key));
	return key;
}

enum status
move_entry_find(const struct step *step, struct slice name, struct entry *out,
    struct error *err)
{
	bool is_present;

	if (step_find(step->evaluation, move_entry_place(step, name), out,
		&is_present, err) != STATUS_OK)
		return err->code;
	if (!is_present)
		*out = (struct entry){0};
	return STATUS_OK;
}

void
move_entry_put(const struct step *step, struct slice name, struct slice value)
{
	large_entry_put(
	    step, move_entry_place(step, name), VALUE_STRING, value);
}

void
move_entry_delete(const struct step *step, struct slice name)
{
	large_entry_delete(step, move_entry_place(step, name));
}

enum status
move_shard_load(struct step *step, struct move_shard *out, struct error *err)
{
	struct entry entry;

	*out = (struct move_shard){.step = step};
	if (move_entry_find(step, slice_of_string(SLOTS_KEY), &entry, err) !=
	    STATUS_OK)
		return err->code;
	out->table_sequence = entry.sequence;
	if (entry.sequence != 0)
		out->table = slot_table_decode_stored(entry.value);
	if (move_entry_find(step, slice_of_string(MOVE_STATE_KEY), &entry,
		err) != STATUS_OK)
		return err->code;
	if (!move_state_decode(&entry.value, &out->state))
		out->state = (struct move_state){0};
	if (move_entry_find(step, slice_of_string(MOVE_CURSOR_KEY), &entry,
		err) != STATUS_OK)
		return err->code;
	entry.value = arena_dup(step->memory, entry.value);
	out->has_cursor = entry.sequence != 0;
	if (!move_cursor_decode(&entry.value, &out->cursor))
		out->cursor = (struct move_cursor){0};
	return STATUS_OK;
}

void
move_shard_deinit(struct move_shard *shard)
{
	slot_table_close(shard->table);
}

/* Frees the bytes. */
static void
put_encoded(
    const struct move_shard *shard, const char *name, struct buffer *bytes)
{
	move_entry_put(shard->step, slice_of_string(name), buffer_slice(bytes));
	buffer_deinit(bytes);
}

void
move_shard_put_table(struct move_shard *shard)
{
	struct buffer bytes = {0};

	slot_table_encode(shard->table, &bytes);
	put_encoded(shard, SLOTS_KEY, &bytes);
	shard->has_new_table = true;
}

void
move_shard_put_state(const struct move_shard *shard)
{
	struct buffer bytes = {0};

	move_state_encode(&shard->state, &bytes);
	put_encoded(shard, MOVE_STATE_KEY, &bytes);
}

void
move_shard_put_cursor(const struct move_shard *shard)
{
	struct buffer bytes = {0};

	move_cursor_encode(&shard->cursor, &bytes);
	put_encoded(shard, MOVE_CURSOR_KEY, &bytes);
}

void
move_shard_delete_cursor(const struct move_shard *shard)
{
	if (shard->has_cursor)
		move_entry_delete(
		    shard->step, slice_of_string(MOVE_CURSOR_KEY));
}
