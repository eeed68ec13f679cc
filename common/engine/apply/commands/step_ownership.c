/*
 * step_ownership - the check of one command's slot, and what it writes during a
 * move. common/engine/move/README.md has the rules.
 */
#include "common/engine/command/read.h"
#include "common/engine/types/field_change.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/field_schedule.h"
#include "common/engine/apply/moves/move_entries.h"
#include "common/engine/apply/ownership.h"

/* R4. A command that then changes nothing costs at most another round. */
static __attribute__((noinline)) void
note_write(const struct step *step, const struct slot_table *table)
{
	const struct command *command = &step->command;

	if (command->database == 0 && command->op != COMMAND_DELETE_RANGE &&
	    !command_is_read(command) &&
	    slot_table_state(table, key_slot(command->key)) == SLOTS_EXPORTING)
		move_entry_put(
		    step, slice_of_string(MOVE_WRITTEN_KEY), SLICE_EMPTY);
}

/*
 * R14: a RECLAIM for a key that this store will not serve again only deletes
 * its entry of the schedule. Returns false for any other command.
 */
static bool
unschedule(struct step *step, const struct slot_table *table)
{
	struct command *command = &step->command;
	struct field_change change;

	if (command->op != COMMAND_ELEMENTS || command->database != 0 ||
	    !field_change_open(command->value, &change) ||
	    change.op != ELEMENTS_RECLAIM ||
	    slot_state_keeps_keys(
		slot_table_state(table, key_slot(command->key))) ||
	    !key_space_locate(step->evaluation->spaces, command, step->memory))
		return false;
	field_schedule_remove(step, change.due_ms);
	return true;
}

bool
step_is_owned(struct step *step, enum group_result *result)
{
	const struct slot_table *table = step->evaluation->ownership->table;

	if (LIKELY(ownership_admits(step->evaluation, &step->command))) {
		if (table != NULL &&
		    UNLIKELY(slot_table_has(table, SLOTS_EXPORTING)))
			note_write(step, table);
		return true;
	}
	*result = unschedule(step, table) ? GROUP_APPLIED : GROUP_REFUSED;
	if (*result == GROUP_REFUSED)
		step->reply.reason = SHARD_FOREIGN_KEY;
	return false;
}
