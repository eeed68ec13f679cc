/*
 * read - a read among writes: a group that returns the value of its key at that
 * position in the batch, and changes nothing.
 *
 * The first release has no read-only operation, and may be a member of the same
 * cluster. A read is therefore encoded as a DELETE on the condition that the
 * key is absent. If the key exists, the group fails and returns its value.
 */
#ifndef COMMON_ENGINE_COMMAND_READ_H
#define COMMON_ENGINE_COMMAND_READ_H

#include "common/engine/command/command.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"

/* Without `with_value`, the result only reports whether the key exists. */
static inline struct command
read_command(uint8_t database, struct slice key, bool with_value)
{
	return (struct command){.op = COMMAND_DELETE,
	    .database = database,
	    .flags = COMMAND_IF_ABSENT | (with_value ? COMMAND_RETURN_OLD : 0),
	    .key = key};
}

/* Whether it is such a command, or another that is there to read. */
static inline bool
command_is_read(const struct command *command)
{
	return command->op == COMMAND_CHECK ||
	    (command->op == COMMAND_DELETE &&
		(command->flags & COMMAND_IF_ABSENT) != 0) ||
	    (command->op == COMMAND_ELEMENTS &&
		elements_mutation_op(command->value) == ELEMENTS_READ);
}

/* Takes the result: whether there is one, and *value of it. */
static inline bool
read_result(const struct reply_group *group, struct reply_cursor *cursor,
    struct slice *value)
{
	struct reply_command failed = {0};

	if (group->result != GROUP_CONDITION_FAILED)
		return false;
	(void)reply_cursor_next_command(cursor, &failed);
	*value = failed.old;
	return true;
}

#endif
