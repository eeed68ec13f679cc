/*
 * command_events - the keyspace events of Redis commands whose encoded form
 * does not name them (common/engine/command/event_label.h).
 */
#ifndef WORKERS_SCRIPT_COMMAND_EVENTS_H
#define WORKERS_SCRIPT_COMMAND_EVENTS_H

#include "common/engine/command/event_label.h"

struct batch_builder;

/* Returns the label for the group that the command has queued, or NONE. */
enum event_label
command_events_label(const char *name, const struct batch_builder *group);

#endif
