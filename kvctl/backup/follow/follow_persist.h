/*
 * follow_persist - keeps the process of kvctl backup follow alive.
 *
 * A pod whose sidecar has exited gets no traffic. So with KVCTL_FOLLOW_PERSIST
 * the verb runs in a child, which is started again however it ends, even if its
 * arguments are wrong. Only SIGTERM or SIGINT ends the parent.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_PERSIST_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_PERSIST_H

#include <stdbool.h>

#include "kvctl/cli/kvctl.h"

/* Other verbs run in the same container, and must exit as usual. */
bool follow_persist_is_wanted(int argc, char **argv);

/* Calls `run` in each child. As for the verb itself, a stop is a success. */
enum exit_code follow_persist_run(
    enum exit_code (*run)(int argc, char **argv), int argc, char **argv);

#endif
