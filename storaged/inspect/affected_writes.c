#include "storaged/inspect/affected_writes.h"

#include "common/engine/command/batch.h"
#include "storaged/inspect/replay.h"

static bool
has_key(
    const struct affected_writes *affected, unsigned database, struct slice key)
{
	return affected->has_all_keys ||
	    name_table_find(&affected->keys, database, key) != NULL;
}

static bool
may_differ(
    const struct affected_writes *affected, const struct command *command)
{
	struct slice sources = command->value;
	struct slice source;

	if (affected->has_slots ||
	    (command->op == COMMAND_COPY &&
		has_key(affected, command->source_database, command->value)))
		return true;
	while (command->op == COMMAND_COMBINE &&
	    command_list_take(&sources, &source))
		if (has_key(affected, command->database, source))
			return true;
	return command_reads(command) && !command_is_query(command) &&
	    has_key(affected, command->database, command->key);
}

static void
list_commands(struct affected_writes *affected, const struct replay_batch *next,
    struct batch_cursor cursor)
{
	struct affected_write write = {.is_skipped = next->skipped != NULL,
	    .batch_sequence = next->position.sequence};
	struct command *command = &write.command;
	bool is_group_end;

	while (batch_cursor_next(&cursor, command, &is_group_end)) {
		if (command->op == COMMAND_CHECK)
			continue;
		affected->has_all_keys |= command->op == COMMAND_DELETE_RANGE;
		affected->has_slots |= command->op == COMMAND_SLOTS;
		if (!has_key(affected, command->database, command->key))
			(void)name_table_add(&affected->keys, command->database,
			    command->key, sizeof(struct named));
		affected->on_write(affected->context, &write);
	}
}

/*
 * Advances the cursor past a transaction, and returns true if that is in doubt.
 * `doubts_checks`: so is an earlier one, to which IF_CHECKED may refer.
 */
static bool
scan_transaction(const struct affected_writes *affected,
    struct batch_cursor *cursor, bool doubts_checks)
{
	uint32_t group_count = batch_cursor_transaction_size(*cursor);
	bool is_in_doubt = false;
	struct command command;
	bool is_group_end;

	while (group_count > 0 &&
	    batch_cursor_next(cursor, &command, &is_group_end)) {
		is_in_doubt |= may_differ(affected, &command) ||
		    (doubts_checks &&
			(command.flags & COMMAND_IF_CHECKED) != 0);
		group_count -= is_group_end;
	}
	return is_in_doubt;
}

void
affected_writes_add(
    struct affected_writes *affected, const struct replay_batch *next)
{
	struct batch_cursor cursor;
	bool doubts_checks = false;

	if (next->skipped != NULL)
		list_commands(
		    affected, next, batch_cursor_at_start(next->skipped));
	if (next->skipped != NULL || next->batch->kind != BATCH_WRITES)
		return;
	cursor = batch_cursor_at_start(next->batch);
	while (cursor.next < cursor.end) {
		const uint8_t *start = cursor.next;

		if (!scan_transaction(affected, &cursor, doubts_checks))
			continue;
		doubts_checks = true;
		list_commands(
		    affected, next, (struct batch_cursor){start, cursor.next});
	}
}

void
affected_writes_deinit(struct affected_writes *affected)
{
	name_table_deinit(&affected->keys);
}
