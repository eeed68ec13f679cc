#include "common/engine/command/event_label.h"

#include <string.h>

#define LABEL_FLAGS (COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRE_IF_GREATER)

static const struct labeled_event events[] = {
#define EVENT_LABEL(name, number, ...) [number] = {__VA_ARGS__},
#include "common/engine/command/event_labels.def"
};

#define EVENT_COUNT (sizeof(events) / sizeof(events[0]))

struct command
event_label_command(enum event_label label, uint8_t database, struct slice key)
{
	return (struct command){.op = COMMAND_EXPIRE,
	    .flags = LABEL_FLAGS,
	    .database = database,
	    .key = key,
	    .expiry_ms = INT64_MIN + (int64_t)label};
}

bool
event_label_decode(const struct command *command, enum event_label *out)
{
	if (command->op != COMMAND_EXPIRE || command->flags != LABEL_FLAGS ||
	    command->expiry_ms > INT64_MIN + UINT8_MAX)
		return false;
	*out = (enum event_label)(command->expiry_ms - INT64_MIN);
	return true;
}

const struct labeled_event *
event_label_event(enum event_label label)
{
	return (size_t)label < EVENT_COUNT && events[label].name != NULL
	    ? &events[label]
	    : NULL;
}

enum event_label
event_label_find(const char *name)
{
	for (size_t i = 0; i < EVENT_COUNT; i++)
		if (events[i].name != NULL && strcmp(events[i].name, name) == 0)
			return (enum event_label)i;
	return EVENT_LABEL_NONE;
}
