#include "common/protocols/workers/script_batch.h"

#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/command/system_keys.h"

/* Of the group. An outcome that can fail has more. */
#define COMMANDS 2

bool
script_batch_add(struct batch_builder *batch, struct slice scripts)
{
	struct command never = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SCRIPT_BATCH_KEY)};
	struct command command = {.op = COMMAND_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = never.key,
	    .value = scripts};

	if (scripts.size > SCRIPT_BATCH_BYTES_MAX ||
	    !batch_builder_add(batch, &never) ||
	    !batch_builder_add(batch, &command)) {
		batch_builder_discard_group(batch);
		return false;
	}
	batch_builder_end_group(batch);
	return true;
}

bool
script_batch_find(const struct batch *batch, struct slice *scripts)
{
	struct batch_cursor cursor;
	struct command command;
	bool group_end;

	if (batch->features == 0 || batch->group_count != 1 ||
	    batch->command_count != COMMANDS)
		return false;
	cursor = batch_cursor_at_start(batch);
	(void)batch_cursor_next(&cursor, &command, &group_end);
	if (command.op != COMMAND_CHECK ||
	    command.flags != COMMAND_IF_PRESENT ||
	    command.database != SYSTEM_DATABASE ||
	    !slice_equal(command.key, slice_of_string(SCRIPT_BATCH_KEY)))
		return false;
	(void)batch_cursor_next(&cursor, &command, &group_end);
	*scripts = command.value;
	return command.op == COMMAND_PUT;
}

bool
script_batch_is_untouched(const struct reply_group *group)
{
	return group->result != GROUP_APPLIED &&
	    group->command_count == COMMANDS;
}

bool
script_batch_reply(const struct reply_group *group, struct reply_cursor results,
    struct slice *reply)
{
	struct reply_command last = {0};

	if (group->result != GROUP_APPLIED)
		return false;
	while (reply_cursor_next_command(&results, &last))
		continue;
	*reply = last.old;
	return last.has_old;
}
