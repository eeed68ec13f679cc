/*
 * node - the supervisor's state for its node, and the starting, restarting and
 * stopping of workers.
 */
#ifndef SUPERVISOR_NODE_NODE_H
#define SUPERVISOR_NODE_NODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/path.h"
#include "config/cluster.h"
#include "supervisor/node/attempt.h"
#include "supervisor/node/reload_outcome.h"
#include "supervisor/output/log_relay.h"
#include "supervisor/output/notify.h"
#include "supervisor/plan/file_copies.h"
#include "supervisor/plan/plan.h"
#include "supervisor/resources/listen.h"
#include "supervisor/workers/child.h"
#include "supervisor/workers/programs.h"

struct config;
struct control_socket;
struct data_directory;
struct reexec;
struct runtime_directory;

enum supervisor_state {
	SUPERVISOR_STARTING, /* until all workers are ready */
	SUPERVISOR_SERVING,
	SUPERVISOR_STOPPING,
};

struct supervisor {
	const struct config *config;
	struct config *reloaded; /* the same, if it was read again; owned */
	struct attempt attempt; /* of what a reload has changed */
	struct unapplied unapplied; /* by the last reload */
	struct reload_outcome outcome; /* of that */
	bool is_reload_queued; /* by a signal during a start or a reload */
	uint64_t password_mark; /* named_files_password_mark() */
	/* For file_reports.h: */
	struct file_copies file_copies;
	bool is_file_refused[CONFIG_KEY_COUNT]; /* as last logged */
	bool are_refusals_written; /* to the runtime directory */
	uint64_t status_written_ms; /* to the runtime directory; 0: never */
	uint64_t status_digest; /* of the states at that time */
	enum supervisor_state state;
	struct reexec *reexec; /* the program before this one, and after it */
	struct log_relay log;
	struct notify notify;
	struct programs programs;
	char node_id[CLUSTER_NODE_ID_BYTES];
	struct data_directory *data;
	struct runtime_directory *runtime;
	/* Limits the log lines about its loss. */
	struct log_limiter runtime_log;
	/* By enum listener; -1 where there is none. */
	int listeners[LISTENER_COUNT][LISTEN_FDS];
	int metrics_fds[PLAN_WORKERS_MAX]; /* by worker */
	struct plan *plan;
	struct node_resources resources; /* as the plan has them */
	enum plan_standing standing; /* as the plan has it */
	bool is_bootstrapping; /* frontends are not aware of the cluster yet */
	/* In plan order, followed by the entries for draining processes. */
	struct child children[2 * PLAN_WORKERS_MAX];
	size_t child_count;
	size_t process_count; /* with the latter */
	struct control_socket *control;
	int signal_fd;
	bool has_terminal; /* which may hang up */
	uint64_t started_ms;
	uint64_t looked_ms; /* when it was last seen to what is due */
	uint64_t alive_due_ms; /* when to ping the service manager next */
	uint64_t kill_ms; /* STOPPING: when patience ends */
	uint64_t kill_soon_ms; /* the same for workers without data */
	uint64_t same_signal_until_ms; /* a stop signal is a duplicate */
	bool is_stop_announced; /* STOPPING, but all workers still serve */
	unsigned stop_step;
	bool is_killing; /* a second signal, or patience has ended */
	int exit_code;
};

/* The time that all of its moments are in: monotonic milliseconds. */
static inline uint64_t
node_now(void)
{
	return clock_monotonic_ms(&clock_system);
}

/* The plan that follows from the configuration. */
struct plan *supervisor_make_plan(const struct supervisor *supervisor);

/* Workers get the new state from their next start on. */
void supervisor_set_cluster_state(
    struct supervisor *supervisor, enum plan_standing standing);

/*
 * Workers inherit the limit of descriptors. One that is given too few takes
 * fewer connections.
 */
void supervisor_raise_limits(const struct config *config);

/* Returns the time at which a worker that is stopped now will be killed. */
uint64_t supervisor_kill_deadline_ms(const struct supervisor *supervisor);

/* True if all workers serve, apart from a skipped one (child.h). */
bool supervisor_is_whole(const struct supervisor *supervisor);

/* Returns the sums of all workers, less an earlier result. */
struct handover_totals supervisor_handover_totals(
    const struct supervisor *supervisor, struct handover_totals earlier);

/* Starts its process, which must not run. */
void supervisor_start_child(struct supervisor *supervisor, struct child *child);

/* Begins an orderly end. `exit_code` is what the server ends with. */
void supervisor_stop(struct supervisor *supervisor, int exit_code);

/*
 * Returns true while the announced stop waits for a client of a frontend. Call
 * before each step of the stop.
 */
bool supervisor_delay_stop(struct supervisor *supervisor);

/* In an upgrade, restarts the short time in which workers have to stop. */
void supervisor_postpone_kills(struct supervisor *supervisor);

/* The node failed to start: exit, or return to the previous program. */
void supervisor_give_up(
    struct supervisor *supervisor, int exit_code, const char *reason);

/* The same, for a worker that starting again would not help. */
void supervisor_fail_start(
    struct supervisor *supervisor, struct child *child, int exit_code);

/* Ends all workers at once. */
void supervisor_kill_all(struct supervisor *supervisor);

/*
 * Stops a worker, and starts it again once it has exited. A worker that clients
 * connect to is stopped only when its successor is ready, so that one is always
 * available.
 */
void supervisor_restart(struct supervisor *supervisor, struct child *child);

#endif
