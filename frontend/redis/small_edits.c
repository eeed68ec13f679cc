#include "frontend/redis/small_edits.h"

#include "common/engine/reader/value_view.h"

/* Returns true if a command adds at most about its own size to its key. */
static bool
is_bounded_edit(const struct command *command)
{
	return (command->flags & COMMAND_RETURN_OLD) == 0 &&
	    (command->op == COMMAND_ELEMENTS || command->op == COMMAND_EXPIRE ||
		command->op == COMMAND_PERSIST);
}

static bool
has_small_value(const struct tcp_store *store, const struct command *command)
{
	struct value_view view;
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	if (store->ask(store->context, command->database, command->key, &entry,
		&found, &ignored) != STATUS_OK)
		return false;
	if (!found)
		return true;
	if (entry.value.size > SMALL_EDITS_VALUE_BYTES_MAX)
		return false;
	/* A view of a string that is not inline is that of its chunks. */
	return !value_type_has_header(entry.type) ||
	    (value_view_open(store, &entry, &view) &&
		value_type_is_collection(view.type) &&
		view.bytes <= SMALL_EDITS_VALUE_BYTES_MAX);
}

bool
small_edits_match(struct batch_cursor commands, const struct tcp_store *store)
{
	struct slice checked_key = SLICE_EMPTY;
	uint8_t checked_database = 0;
	struct command command;
	unsigned count = 0;
	bool group_end;

	while (batch_cursor_next(&commands, &command, &group_end)) {
		if (++count > SMALL_EDITS_COUNT_MAX ||
		    command.value.size > SMALL_EDIT_BYTES_MAX)
			return false;
		if (!command_copies(&command))
			continue;
		if (!is_bounded_edit(&command))
			return false;
		if (command.database == checked_database &&
		    slice_equal(command.key, checked_key))
			continue;
		if (!has_small_value(store, &command))
			return false;
		checked_database = command.database;
		checked_key = command.key;
	}
	return true;
}
