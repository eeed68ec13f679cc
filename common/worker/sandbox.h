/*
 * sandbox - drops all privileges that a worker's role does not need.
 *
 * supervisor/README.md lists the privileges of each role. If the kernel lacks
 * one of the mechanisms, the worker still serves; the log and `kvctl doctor`
 * report it.
 *
 * Threads  Applies to the calling thread and the threads that it starts. Call
 *          it before starting any.
 */
#ifndef COMMON_WORKER_SANDBOX_H
#define COMMON_WORKER_SANDBOX_H

#include <stdbool.h>

struct settings;

/*
 * storaged and the replicator start threads, and have no business with
 * strangers' bytes until they are restricted: at the start. The others first
 * open what they serve, and are restricted before they serve it.
 */
bool sandbox_is_for_start(const struct settings *settings);

/* Irreversible. Does nothing if the settings name no role. */
void sandbox_enter(const struct settings *settings);

#endif
