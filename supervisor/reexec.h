/*
 * reexec - puts another program of the server in this one's place: in the same
 * process, with its listening sockets and the lock of the data directory.
 *
 * The new program first judges the configuration, in a process of its own.
 * Then all workers end in order, the new program is executed, and starts its
 * own. One that refuses to start, is not ready in time, or crashes until then,
 * executes the former program again, which goes on as before. Who has asked for
 * it gets the answer from the one that serves in the end.
 *
 * What a program leaves to the next is in a file in memory, as lines of
 * key=value; README.md, "A new server program", has the keys.
 *
 * Threads  One struct reexec in a process, for its only thread.
 */
#ifndef SUPERVISOR_REEXEC_H
#define SUPERVISOR_REEXEC_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"
#include "supervisor/listen.h"
#include "supervisor/plan.h"

struct arguments;
struct config;
struct programs;
struct settings;
struct supervisor;

struct reexec {
	char **arguments; /* main's, borrowed */
	int argument_count;
	char **environment; /* as it was at the start, behind `variable` */
	char variable[32]; /* says which descriptor is `file` */
	int file; /* what was left to this program, or is to the next */
	struct settings *left; /* NULL: nothing, or no longer needed */
	struct buffer changes; /* for who only asks what would follow */
	int next; /* to be executed when all workers have ended; -1: none */
	char path[PATH_BYTES_MAX]; /* where that lay; "" if no longer there */
};

/* Takes what the program before this one has left, if there was one. */
void reexec_open(struct reexec *reexec, int count, char **arguments);
void reexec_close(struct reexec *reexec);

/*
 * As configuration_load(); what a server cannot change while it runs is as it
 * was, and all of it where the former program goes on.
 */
int reexec_load(struct reexec *reexec, struct config *config,
    struct arguments *arguments, struct error *err);

/* A copy of a descriptor that was left; -1 if there is none. */
int reexec_take(const struct reexec *reexec, const char *name);

/* The same for a role's sockets; false if there are none. */
bool reexec_take_listeners(
    const struct reexec *reexec, enum worker_role role, int fds[LISTEN_FDS]);

/* Where the former program goes on, so do its workers' programs. */
bool
reexec_take_programs(const struct reexec *reexec, struct programs *programs);

/* True if a former program waits for this one to get ready. */
bool reexec_is_on_trial(const struct reexec *reexec);

/* How long it does. */
uint64_t reexec_patience_ms(const struct config *config);

/* While it does, a crash of this process executes it, too. */
void reexec_guard(struct supervisor *supervisor);

/*
 * This program is ready: if there was one before it, that is forgotten, and who
 * has asked for it is told. False if there was none.
 */
bool reexec_settle(struct reexec *reexec);

/*
 * Has the program `next`, borrowed, judge the configuration, and appends what
 * would follow. VERSION: it is too old to take another one's place.
 */
enum status reexec_judge(const struct supervisor *supervisor, int next,
    struct buffer *changes, struct error *err) MUST_CHECK;

/*
 * Leaves all that `next`, which is taken, needs to go on, and the answer that
 * it is to give to `client` (taken, or -1). Then the workers are to end.
 */
void reexec_prepare(
    struct supervisor *supervisor, int next, int client, struct slice answer);

/* Has the former program go on when the workers have ended, if there is one. */
bool reexec_return(struct reexec *reexec, const char *reason);

/* The server is to end for good; false if that was so. */
bool reexec_cancel(struct reexec *reexec);

/* Executes the next program, if there is one; returns if none can be. */
void reexec_run(struct reexec *reexec);

#endif
