/*
 * process - runs the programs that prepare the store.
 *
 * The kernel drops a signal to a container's first process unless that process
 * handles or blocks it. So SIGTERM and SIGINT stay blocked, and pending, until
 * a wait notices them or the server takes over.
 */
#ifndef WORKERS_LAUNCHER_PROCESS_H
#define WORKERS_LAUNCHER_PROCESS_H

#include <sys/types.h>

#include "common/base/status.h"

#define PROCESS_SERVER "kvstore-server"

/* Until process_block_signals(), SIGTERM and SIGINT exit with 0 at once. */
void process_exit_on_signals(void);

/* Call before the following functions. */
void process_block_signals(void);

/*
 * Reports progress to the watchdog, during long work. Returns STATUS_SHUTDOWN
 * if SIGTERM or SIGINT has arrived.
 */
enum status process_check_in(struct error *err) MUST_CHECK;

/*
 * Like fork(), but the child blocks no signals, cannot become root again, and
 * dies with its parent.
 */
enum status process_fork(pid_t *out, struct error *err) MUST_CHECK;

/* Closes all descriptors but the standard ones and these, which may be -1. */
void process_close_others(int first, int second);

/*
 * For a process that stays: clears the arguments of main(), which may include a
 * password, and denies other processes access to its memory.
 */
void process_hide_secrets(char **arguments);

/* Executes a program in PATH, or logs the failure and exits. */
_Noreturn void process_exec(const char *const *arguments);

enum process_event {
	PROCESS_EXITED, /* *exit_code is set, as a shell reports it */
	PROCESS_READABLE,
	PROCESS_INTERRUPTED, /* by SIGTERM or SIGINT; the child still runs */
};

/*
 * Waits for the child, or for input on `fd`, which may be -1. The child's work
 * counts as progress for the watchdog.
 */
enum process_event process_wait(pid_t child, int fd, int *exit_code);

/* Sends the signal, waits for the child, and returns its exit code. */
int process_stop(pid_t child, int signal_number);

#endif
