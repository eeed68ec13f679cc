/* The words for events that all protocols share. */
#include "frontend/core/watch/watch.h"

#include "common/engine/command/command.h"
#include "common/engine/types/type_encoding.h"
#include "common/engine/types/value_module.h"

const char *
watch_cause(const struct change *change)
{
	if (change->variant == CHANGE_PRESENT)
		return "initial";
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

const char *
watch_event_name(const struct watch_event *event)
{
	static const char *const changes[] = {
	    [CHANGE_PUT] = "put",
	    [CHANGE_DELETE] = "delete",
	    [CHANGE_DELETE_RANGE] = "delete-range",
	    [CHANGE_EXPIRED] = "expired",
	};
	static const char *const others[] = {
	    [WATCH_CURSOR] = "place",
	    [WATCH_GAP] = "gap",
	    [WATCH_RESET] = "reset",
	    [WATCH_SYNCED] = "synced",
	    [WATCH_END] = "stale",
	};

	return event->kind == WATCH_CHANGE ? changes[event->change.kind]
					   : others[event->kind];
}

const char *
watch_end_text(enum watch_end end)
{
	static const char *const texts[] = {
	    [WATCH_END_NONE] = "",
	    [WATCH_END_FORBIDDEN] =
		"the permission to list these keys was revoked",
	    [WATCH_END_FOREIGN] =
		"the slots of this shard have changed; repeat the request",
	    [WATCH_END_STALE] =
		"this node has lost contact with its cluster, or lags, and may "
		"lack changes; resume the watch at another node",
	    [WATCH_END_OVERDUE] =
		"expired keys cannot be reported, because a disk is full or a "
		"worker hangs; resume the watch later",
	    [WATCH_END_NO_HISTORY] =
		"the change history is not available yet; if this persists, "
		"the node keeps none, because watch.history is 0B or there is "
		"no memory for it",
	    [WATCH_END_UNREADABLE] =
		"this node cannot read the present keys; resume the watch at "
		"another node",
	};

	return texts[end];
}
