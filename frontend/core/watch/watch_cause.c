/* Names the Redis command that is equivalent to a change. */
#include "frontend/core/watch/watch.h"

#include "common/engine/command/command.h"
#include "common/engine/types/type_encoding.h"
#include "common/engine/types/value_module.h"

const char *
watch_cause(const struct change *change)
{
	/* A later storaged may know others. */
	if (change->op > COMMAND_EXTENSION || command_traits[change->op] == 0)
		return "unknown";
	if (change->label == EVENT_LABEL_EVICTED)
		return "evicted";
	if (change->op == COMMAND_EXTENSION &&
	    value_module(change->type) != NULL)
		return value_module(change->type)->write_command;
	if (change->op == COMMAND_ELEMENTS)
		return mutation_command_find(
		    change->type, change->elements_op, change->elements_flags)
		    ->name;
	return change->variant == CHANGE_AT_END ? "append"
						: command_word(change->op);
}
