/*
 * watch_command - the command that kvctl watch runs for each change.
 *
 * The shell receives the command exactly as the user wrote it. Data from the
 * store is passed only in the environment and on stdin, where the shell cannot
 * interpret it as a command.
 */
#ifndef KVCTL_DATA_WATCH_COMMAND_H
#define KVCTL_DATA_WATCH_COMMAND_H

#include "common/base/slice.h"

struct frame_event;

/*
 * Runs the command to its end; a failure is a shortfall. `word` is the name of
 * the event, and `value` the command's input. A signal that ends kvctl first
 * goes to the command and its descendants, and kvctl waits for the command.
 */
void watch_command_run(const char *command, const char *word,
    const struct frame_event *event, struct slice value);

#endif
