/*
 * command_guard - a child process of kvctl that runs the command of a lock, and
 * ends it, with all its descendants, at a deadline or when kvctl dies.
 *
 * The command keeps kvctl's process group, terminal and descriptors. The guard
 * leaves that group, so it also works while the group is stopped.
 *
 * Failure  If the guard is killed, command_guard_wait() kills the command.
 * Threads  The process has one thread, and one guard at a time.
 */
#ifndef KVCTL_LOCK_COMMAND_GUARD_H
#define KVCTL_LOCK_COMMAND_GUARD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

#define COMMAND_GUARD_TOKEN_VARIABLE "LOCK_TOKEN"

struct command_guard;

struct command_guard_options {
	char *const *argv; /* NULL: no command; wait for a signal to end */
	bool ignores_leftovers; /* end when the command itself has exited */
	uint64_t grace_ms; /* between SIGTERM and SIGKILL for leftovers */
};

/* Times of the monotonic clock. */
struct command_deadlines {
	uint64_t terminate_ms;
	uint64_t kill_ms;
};

enum guard_event {
	GUARD_TIMEOUT,
	GUARD_LEFTOVERS, /* the command has exited, but not its descendants */
	/* After each of the others, nothing of the command runs. */
	GUARD_FINISHED,
	GUARD_OVERDUE, /* the command was stopped at a deadline */
	GUARD_DIED,
};

struct guard_report {
	enum guard_event event;
	int wait_status; /* of the command, if it has run */
	int interrupt; /* the last signal that asked kvctl to end, or 0 */
	bool has_escaped; /* a process of another user could not be signalled */
};

/* Forks the guard, which waits for command_guard_start(). */
enum status command_guard_create(const struct command_guard_options *options,
    struct command_guard **out, struct error *err) MUST_CHECK;

/*
 * From now on, signals to kvctl go to the command. One that asks kvctl to end
 * before the command has started finishes the guard instead.
 */
void command_guard_forward_signals(struct command_guard *guard);

/* Once the command has got SIGTERM, deadlines can only become earlier. */
void command_guard_set_deadlines(
    struct command_guard *guard, struct command_deadlines deadlines);

/* Starts the command, unless its deadline has passed. */
void command_guard_start(struct command_guard *guard, uint64_t token);

/* Waits for the next report, at most until `until_ms`; UINT64_MAX is never. */
struct guard_report
command_guard_wait(struct command_guard *guard, uint64_t until_ms);

/* Ends the forwarding of signals, and kills a command that still runs. */
void command_guard_close(struct command_guard *guard);

#endif
