#include "common/protocols/workers/script_batch.h"

#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/workers/script_message.h"

/* Of the first group. One that has a commit has more. */
#define COMMANDS 2

static struct command
check_present(struct slice key)
{
	return (struct command){.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .database = SYSTEM_DATABASE,
	    .key = key};
}

static bool
checks_present(const struct command *command)
{
	return command->database == SYSTEM_DATABASE &&
	    command->op == COMMAND_CHECK &&
	    command->flags == COMMAND_IF_PRESENT;
}

static bool
is_never_true(const struct command *command)
{
	return checks_present(command) &&
	    slice_equal(command->key, slice_of_string(SCRIPT_BATCH_KEY));
}

/* Ends the open group with these commands, or discards it. */
static bool
end_group(
    struct batch_builder *batch, const struct command *commands, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!batch_builder_add(batch, &commands[i])) {
			batch_builder_discard_group(batch);
			return false;
		}
	}
	batch_builder_end_group(batch);
	return true;
}

bool
script_batch_add(struct batch_builder *batch, struct slice scripts)
{
	const struct slice key = slice_of_string(SCRIPT_BATCH_KEY);
	const struct command commands[COMMANDS] = {check_present(key),
	    {.op = COMMAND_PUT,
		.database = SYSTEM_DATABASE,
		.key = key,
		.value = scripts}};

	return scripts.size <= SCRIPT_BATCH_BYTES_MAX &&
	    end_group(batch, commands, COMMANDS);
}

bool
script_batch_add_placeholder(struct batch_builder *batch)
{
	const struct command never =
	    check_present(slice_of_string(SCRIPT_BATCH_KEY));

	return end_group(batch, &never, 1);
}

bool
script_batch_add_reply(struct batch_builder *batch, struct slice reply)
{
	const struct slice key = slice_of_string(SCRIPT_MARK_KEY_PREFIX);
	const struct command commands[] = {
	    {.op = COMMAND_PUT,
		.database = SYSTEM_DATABASE,
		.key = key,
		.value = reply},
	    {.op = COMMAND_DELETE,
		.flags = COMMAND_RETURN_OLD,
		.database = SYSTEM_DATABASE,
		.key = key},
	};

	return end_group(batch, commands, sizeof(commands) / sizeof(*commands));
}

bool
script_batch_may_be(struct slice bytes)
{
	struct command first;

	return batch_peek(bytes, &first) && is_never_true(&first);
}

bool
script_batch_find(const struct batch *batch, struct slice *scripts)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	bool group_end;

	if (batch->command_count != batch->group_count + 1 ||
	    !batch_cursor_next(&cursor, &command, &group_end) || group_end ||
	    !is_never_true(&command) ||
	    !batch_cursor_next(&cursor, &command, &group_end) ||
	    command.op != COMMAND_PUT)
		return false;
	*scripts = command.value;
	while (batch_cursor_next(&cursor, &command, &group_end))
		if (!is_never_true(&command))
			return false;
	return true;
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

uint32_t
script_set_id(uint32_t place, uint32_t script)
{
	return place * SCRIPTS_MAX + script;
}

struct command
script_dependency_encode(uint32_t set_id, struct buffer *key)
{
	buffer_replace(key, slice_of_string(SCRIPT_MARK_KEY_PREFIX));
	u32_append(key, set_id);
	return check_present(buffer_slice(key));
}

bool
script_dependency_decode(const struct command *command, uint32_t *set_id)
{
	const struct slice prefix = slice_of_string(SCRIPT_MARK_KEY_PREFIX);

	if (!checks_present(command) ||
	    command->key.size != prefix.size + sizeof(*set_id) ||
	    !slice_starts_with(command->key, prefix))
		return false;
	*set_id = u32_load(command->key.data + prefix.size);
	return true;
}
