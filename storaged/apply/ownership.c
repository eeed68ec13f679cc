#include "storaged/apply/ownership.h"

#include <string.h>

#include "common/command/system_keys.h"
#include "common/shard/slot_table.h"
#include "common/types/elements.h"
#include "storaged/apply/evaluate_private.h"
#include "storaged/apply/write_set.h"

void
ownership_deinit(struct ownership *ownership)
{
	slot_table_close(ownership->table);
}

enum status
ownership_load(const struct evaluation *evaluation, struct error *err)
{
	struct ownership *ownership = evaluation->ownership;
	struct arena memory = {0};
	enum status status = STATUS_OK;
	bool is_present = false;
	struct entry entry;
	struct slice key;

	if (LIKELY(ownership->is_loaded))
		return STATUS_OK;
	if (key_space_place(evaluation->spaces, SYSTEM_DATABASE,
		slice_of_string(SLOTS_KEY), &memory, &key))
		status = step_find(evaluation, key, &entry, &is_present, err);
	if (status == STATUS_OK) {
		slot_table_close(ownership->table);
		ownership->table =
		    is_present ? slot_table_decode_stored(entry.value) : NULL;
		ownership->is_loaded = true;
	}
	arena_deinit(&memory);
	return status;
}

static void
note_system_command(
    const struct evaluation *evaluation, const struct command *command)
{
	if (command->op != COMMAND_DELETE_RANGE &&
	    !slice_equal(command->key, slice_of_string(SLOTS_KEY)) &&
	    !slice_starts_with(command->key, slice_of_string(SHARD_KEY_PREFIX)))
		return;
	evaluation->ownership->is_loaded = false;
	evaluation->ownership->changed_sequence = evaluation->first_sequence;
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
ownership_may_undo(const struct evaluation *evaluation)
{
	const struct slot_table *table = evaluation->ownership->table;
	const struct batch *batch = evaluation->batch;

	return table != NULL && !table->is_whole &&
	    (batch->command_count > batch->group_count ||
		(batch->features & FEATURE_APPLY_V2) != 0);
}

/* The deployment and the number of a shard never change. */
static bool
may_replace(const struct slot_table *old, const struct slot_table *table)
{
	return old == NULL || old->shard == 0 ||
	    (old->shard == table->shard &&
		memcmp(old->deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES) == 0);
}

/* A store without a table serves all slots. */
static bool
serves_same_slots(const struct slot_table *old, const struct slot_table *table)
{
	return old == NULL
	    ? table->is_whole
	    : memcmp(old->served, table->served, sizeof(old->served)) == 0;
}

enum group_result
ownership_assign(struct step *step)
{
	struct ownership *ownership = step->evaluation->ownership;
	struct slot_table *table;
	struct error ignored;
	bool is_valid = slot_table_decode(step->command.value, &table,
			    &ignored) == STATUS_OK &&
	    may_replace(ownership->table, table);

	if (is_valid && !serves_same_slots(ownership->table, table))
		ownership->reassigned_sequence =
		    step->evaluation->first_sequence;
	slot_table_close(table);
	if (!is_valid) {
		step->reply.reason = ELEMENTS_WRONG_SLOT_TABLE;
		return GROUP_REFUSED;
	}
	step_write_value(step, VALUE_STRING, step->command.value, 0);
	step->reply.affected = true;
	return GROUP_APPLIED;
}
