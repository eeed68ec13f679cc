/*
 * reexec - replaces the server's program in the same process, keeping its
 * listening sockets and the lock on the data directory.
 *
 * The new program first validates the configuration, in a separate process.
 * Then all workers stop in order, and the new program is executed and starts
 * its own. If it refuses to start, is not ready in time, or crashes before it
 * is ready, it executes the previous program again, which continues as before.
 * The requesting client gets its reply from the program that serves in the end.
 *
 * A program passes its state to the next in an in-memory file, as key=value
 * lines. PROTOCOL.md, "A new server program", lists the keys.
 *
 * Threads  One struct reexec per process, for its only thread.
 */
#ifndef SUPERVISOR_NODE_REEXEC_H
#define SUPERVISOR_NODE_REEXEC_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/base/sync_point.h"
#include "common/os/path.h"
#include "supervisor/node/changes.h"
#include "supervisor/node/reload_outcome.h"
#include "supervisor/plan/roles.h"
#include "supervisor/resources/listen.h"

struct arguments;
struct config;
struct programs;
struct settings;
struct supervisor;

struct reexec {
	char **arguments; /* main's, borrowed */
	int argument_count;
	char **environment; /* as at the start, preceded by `variable` */
	char variable[32]; /* says which descriptor is `file` */
	int file; /* what was left to this program, or is to the next */
	size_t fd_count; /* that `file` names for the next program */
	struct settings *left; /* NULL: nothing, or no longer needed */
	struct unapplied unapplied; /* of the settings that this program read */
	struct buffer changes; /* the output of a dry run */
	int next; /* to be executed when all workers have ended; -1: none */
	char path[PATH_BYTES_MAX]; /* where that lay; "" if no longer there */
	struct buffer answer; /* for reexec_leave_answer() */
	struct handover_totals totals; /* when the workers began to stop */
	bool is_later; /* the installed server is of a later release */
	bool is_rollback; /* the installed server is the previous release's */
	const char *refusal; /* why `next` must not be executed; NULL: it may */
};

/* Takes what the program before this one has left, if there was one. */
void reexec_open(struct reexec *reexec, int count, char **arguments);
void reexec_close(struct reexec *reexec);

/*
 * Like configuration_load(), but settings that cannot change at run time keep
 * their values. After a return to the previous program, all settings do.
 */
int reexec_load(struct reexec *reexec, struct config *config,
    struct arguments *arguments, struct error *err);

/* Returns true if the program before this one has left that key. */
bool reexec_has(const struct reexec *reexec, const char *key);

/* A copy of a descriptor that was left; -1 if there is none. */
int reexec_take(const struct reexec *reexec, const char *name);

/* The same for a listener's sockets; false if there are none. */
bool reexec_take_listeners(
    const struct reexec *reexec, enum listener listener, int fds[LISTEN_FDS]);

/* After a return to the previous program, those are its workers' programs. */
enum status reexec_open_programs(const struct reexec *reexec,
    struct programs *programs, struct error *err) MUST_CHECK;

/* Returns what this program's start demands of an optional worker. */
enum child_duty
reexec_find_duty(const struct reexec *reexec, enum worker_role role);

/* Returns true after an exec, until this program is ready. */
static inline bool
reexec_is_pending(const struct reexec *reexec)
{
	return reexec->left != NULL;
}

/* Returns true if the node stops for a program that takes connections. */
static inline bool
reexec_passes_connections(const struct reexec *reexec)
{
	/* After a failed start, the previous program's channels are unread. */
	return reexec->next >= 0 && !reexec_is_pending(reexec) &&
	    !sync_point_skips("handover");
}

/* True if a former program waits for this one to get ready. */
bool reexec_is_on_trial(const struct reexec *reexec);

/* How long it does, from the last progress of a worker's start. */
uint64_t reexec_timeout_ms(const struct config *config);

/* While it does, a crash of this process executes it, too. */
void reexec_guard(struct supervisor *supervisor);

/* A hang does the same, so call this in each turn of the loop. */
void reexec_renew_guard(void);

/*
 * Call when this program is ready. Forgets the previous program and replies to
 * the requesting client. Returns false if there was no previous program.
 */
bool reexec_settle(struct reexec *reexec, struct reload_outcome *outcome);

/*
 * Has the program `next`, borrowed, judge the configuration, and appends what
 * would follow.
 */
enum status reexec_check_config(const struct supervisor *supervisor, int next,
    struct buffer *changes, struct error *err) MUST_CHECK;

/* Appends what `next -version` prints. */
enum status reexec_ask_version(const struct supervisor *supervisor, int next,
    struct buffer *out, struct error *err) MUST_CHECK;

/*
 * Saves the state that `next` needs to continue. `answer` is the reply that it
 * must send to `client` (or -1), without its last brace. Takes ownership of
 * both descriptors. The caller then stops the workers.
 */
void reexec_prepare(
    struct supervisor *supervisor, int next, int client, struct slice answer);

/* Completes that reply with the connections, once the workers have exited. */
void reexec_leave_answer(struct supervisor *supervisor);

/* After reexec_prepare(), leaves the next program a copy of a descriptor. */
void reexec_leave(struct reexec *reexec, const char *name, int fd);

/*
 * Before an exec, records in the in-memory file that the start gate is closed.
 * The gate does not survive the exec, because the runtime directory is removed.
 */
void reexec_leave_closed_gate(const struct reexec *reexec);

/* Returns true after a plain start, and after reexec_leave_closed_gate(). */
bool reexec_needs_gate(const struct reexec *reexec);

/* Returns to the previous program, if any, once the workers have exited. */
bool reexec_return(struct reexec *reexec, const char *reason);

/* Cancels a pending exec, so that the server exits; false if none was due. */
bool reexec_cancel(struct reexec *reexec);

/* Executes the next program, if there is one; returns if none can be. */
void reexec_run(struct reexec *reexec);

#endif
