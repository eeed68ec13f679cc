/*
 * privacy - keeps kvctl's files and passwords from the other users of the host.
 *
 * Threads  Only the main thread.
 */
#ifndef KVCTL_CLI_PRIVACY_H
#define KVCTL_CLI_PRIVACY_H

#include <stdbool.h>

/*
 * While this is on, new files and directories are only for their owner. Off
 * restores the caller's umask, as for a command of --exec.
 */
void privacy_set_umask(bool is_on);

/*
 * Overwrites the login of each URL in the process list. The elements of `argv`
 * then point to unchanged copies.
 */
void privacy_hide_logins(int argc, char **argv);

/* Overwrites the login of each URL in a message. */
void privacy_mask_logins(char *text);

/* Makes standard output private, if it is an empty file, as after `> FILE`. */
void privacy_protect_output(void);

/* Closes a directory that another process has made to all but its owner. */
void privacy_protect_directory(const char *path);

#endif
