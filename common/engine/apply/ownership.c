#include "common/engine/apply/ownership.h"

#include <string.h>

#include "common/engine/shard/move_state.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/apply/evaluate_private.h"

void
ownership_deinit(struct ownership *ownership)
{
	slot_table_close(ownership->table);
}

/* Looks up a key of SYSTEM_DATABASE. */
static enum status
find(const struct evaluation *evaluation, const char *name, struct entry *out,
    bool *is_present, struct error *err)
{
	struct arena memory = {0};
	enum status status = STATUS_OK;
	struct slice key;

	*is_present = false;
	if (key_space_place(evaluation->spaces, SYSTEM_DATABASE,
		slice_of_string(name), &memory, &key))
		status = step_find(evaluation, key, out, is_present, err);
	arena_deinit(&memory);
	return status;
}

enum status
ownership_load(const struct evaluation *evaluation, struct error *err)
{
	struct ownership *ownership = evaluation->ownership;
	struct entry entry;
	bool is_present;

	if (LIKELY(ownership->is_loaded))
		return STATUS_OK;
	if (find(evaluation, SLOTS_KEY, &entry, &is_present, err) != STATUS_OK)
		return err->code;
	slot_table_close(ownership->table);
	ownership->table =
	    is_present ? slot_table_decode_stored(entry.value) : NULL;
	ownership->is_loaded = true;
	return STATUS_OK;
}

enum status
ownership_find_export(
    const struct evaluation *evaluation, uint64_t *sequence, struct error *err)
{
	struct move_state state;
	struct entry entry;
	bool is_present;

	if (find(evaluation, MOVE_STATE_KEY, &entry, &is_present, err) !=
	    STATUS_OK)
		return err->code;
	*sequence = is_present && move_state_decode(&entry.value, &state) &&
		(state.phase == MOVE_EXPORTING || state.phase == MOVE_RELEASED)
	    ? state.id.sequence
	    : 0;
	return STATUS_OK;
}

static void
note_change(const struct evaluation *evaluation)
{
	evaluation->ownership->is_loaded = false;
	evaluation->ownership->changed_sequence = evaluation->first_sequence;
}

/* SLOTS calls ownership_note_table(), because most pieces keep the table. */
static void
note_system_command(
    const struct evaluation *evaluation, const struct command *command)
{
	if (command->op == COMMAND_DELETE_RANGE ||
	    (command->op != COMMAND_SLOTS &&
		slice_equal(command->key, slice_of_string(SLOTS_KEY))) ||
	    slice_starts_with(command->key, slice_of_string(SHARD_KEY_PREFIX)))
		note_change(evaluation);
}

static bool
has_foreign_source(
    const struct slot_table *table, const struct command *command)
{
	struct slice list = command->value;
	struct slice key;

	if (command->op == COMMAND_COPY)
		return slot_table_is_foreign(
		    table, command->source_database, command->value);
	while (command_list_take(&list, &key))
		if (slot_table_is_foreign(table, command->database, key))
			return true;
	return false;
}

static __attribute__((noinline)) bool
admits_any(const struct evaluation *evaluation, const struct command *command)
{
	const struct slot_table *table = evaluation->ownership->table;

	if (UNLIKELY(command->database == SYSTEM_DATABASE))
		note_system_command(evaluation, command);
	/* A range deletion concerns the keys that this shard has. */
	if (table == NULL || command->op == COMMAND_DELETE_RANGE)
		return true;
	return !slot_table_is_foreign(table, command->database, command->key) &&
	    (LIKELY(!command_is(command->op, COMMAND_HAS_KEYS)) ||
		!has_foreign_source(table, command));
}

bool
ownership_is_moving(const struct evaluation *evaluation)
{
	const struct slot_table *table =
	    evaluation->ownership != NULL ? evaluation->ownership->table : NULL;

	return table != NULL &&
	    (slot_table_has(table, SLOTS_EXPORTING) ||
		slot_table_is_importing(table));
}

bool
ownership_admits(
    const struct evaluation *evaluation, const struct command *command)
{
	const struct slot_table *table = evaluation->ownership->table;

	if (UNLIKELY(command->op != COMMAND_PUT || command->database != 0 ||
		table == NULL))
		return admits_any(evaluation, command);
	return slot_table_serves(table, key_slot(command->key));
}

bool
ownership_needs_steps(const struct evaluation *evaluation)
{
	const struct slot_table *table = evaluation->ownership->table;
	const struct batch *batch = evaluation->batch;

	if (UNLIKELY(ownership_is_moving(evaluation)) &&
	    (batch->range_count > 0 || slot_table_has(table, SLOTS_EXPORTING)))
		return true;
	return table != NULL && !table->is_whole &&
	    (batch->command_count > batch->group_count ||
		(batch->features & FEATURE_APPLY_V2) != 0);
}

bool
ownership_is_imported(const struct evaluation *evaluation, struct slice stored)
{
	return ownership_is_moving(evaluation) &&
	    slot_state_is_import(slot_table_state_stored(
		evaluation->ownership->table, evaluation->spaces, stored));
}

/* A store without a table serves all slots. */
static bool
serves_same_slots(const struct slot_table *old, const struct slot_table *table)
{
	return old == NULL
	    ? table->is_whole
	    : memcmp(old->served, table->served, sizeof(old->served)) == 0;
}

void
ownership_note_table(
    const struct evaluation *evaluation, const struct slot_table *table)
{
	struct ownership *ownership = evaluation->ownership;

	note_change(evaluation);
	if (!serves_same_slots(ownership->table, table))
		ownership->reassigned_sequence = evaluation->first_sequence;
}
