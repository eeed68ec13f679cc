/*
 * background - continues the start in a new session, for `daemonize yes`.
 *
 * The original process shows the log until the node serves, and then exits with
 * 0. If the start fails, it exits with the code of that failure. The log is
 * also appended to `logfile`, by a process that exits after the node.
 */
#ifndef WORKERS_LAUNCHER_BACKGROUND_H
#define WORKERS_LAUNCHER_BACKGROUND_H

#include "workers/launcher/translation.h"

/*
 * Returns in the process that continues the start, which must have a byte
 * written to *ready_fd when the node serves. A container's main process stays
 * in the foreground, and gets -1. `arguments` are those of main().
 */
enum status background_enter(const struct translation *translation,
    char **arguments, int *ready_fd, struct error *err) MUST_CHECK;

#endif
