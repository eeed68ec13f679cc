/*
 * descendants - signals the processes that this one has started, directly or
 * not. Orphans are included only if the caller is a subreaper.
 *
 * Limits  Without /proc nothing is signalled. Nor is a process of another
 *         user, unless the caller is privileged.
 */
#ifndef KVCTL_CLI_DESCENDANTS_H
#define KVCTL_CLI_DESCENDANTS_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * Signals parents before their children. Returns a process that the caller may
 * not signal, or 0.
 */
pid_t descendants_signal(int number);

/*
 * Sends SIGKILL and reaps children until none is left. If it may not kill one,
 * it warns at once, waits for its exit, and returns false.
 */
bool descendants_kill(void);

#endif
