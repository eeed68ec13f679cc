/*
 * descendants - signals the processes that this one has started, directly or
 * not. Orphans are included only if the caller is a subreaper.
 *
 * Limits  Without /proc nothing is signalled. Nor is a process of another
 *         user, unless the caller is privileged.
 */
#ifndef KVCTL_CLI_DESCENDANTS_H
#define KVCTL_CLI_DESCENDANTS_H

/* Signals parents before their children. */
void descendants_signal(int number);

/* Sends SIGKILL and reaps children until none is left. */
void descendants_kill(void);

#endif
