/* Names the Redis command that is equivalent to a change. */
#include "frontend/core/watch/watch.h"

#include "common/command/command.h"
#include "common/types/elements.h"

const char *
watch_cause(const struct change *change)
{
	/* A later storaged may know others. */
	if (change->op > COMMAND_ELEMENTS || command_traits[change->op] == 0)
		return "unknown";
	if (change->label == EVENT_LABEL_EVICTED)
		return "evicted";
	if (change->op == COMMAND_ELEMENTS)
		return elements_op_word(
		    change->elements_op, change->type, change->elements_flags);
	return change->variant == CHANGE_AT_END ? "append"
						: command_word(change->op);
}
