/*
 * event_label - names the keyspace event of the commands that follow in a
 * group.
 *
 * Events are derived from the log, which has PFADD as a PUT, and SUNIONSTORE as
 * any number of commands that build the result. A label restores the name: the
 * first change after it is reported under that name, and later changes are not
 * reported, except deletions. The next label, or the end of the group, ends it.
 *
 * A label is encoded as an EXPIRE that can never take effect (FORMAT.md, "Event
 * labels"). So it needs no new format, and older releases ignore it.
 */
#ifndef COMMON_ENGINE_COMMAND_EVENT_LABEL_H
#define COMMON_ENGINE_COMMAND_EVENT_LABEL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/command.h"

enum event_label {
	EVENT_LABEL_NONE = 0, /* each command has its own event */
	EVENT_LABEL_SILENT = 1, /* only deletions have events */
#define EVENT_LABEL(name, number, ...) EVENT_LABEL_##name = (number),
#include "common/engine/command/event_labels.def"
};

struct labeled_event {
	const char *name;
	char class; /* a letter of notify-keyspace-events */
	bool removes; /* it precedes "del" if the key is deleted */
};

/* Returns the command for a label. It does not change `key`. */
struct command
event_label_command(enum event_label label, uint8_t database, struct slice key);

/* Returns false if the command is not a label. */
bool event_label_decode(const struct command *command, enum event_label *out);

/* Returns NULL for NONE, SILENT, and the labels of later releases. */
const struct labeled_event *event_label_event(enum event_label label);

/* Returns the label of the event with this name, or NONE. */
enum event_label event_label_find(const char *name);

#endif
