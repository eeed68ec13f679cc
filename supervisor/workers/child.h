/*
 * child - one worker in its slot: whether it runs, is ready, is to stop.
 *
 * Time comes in as arguments (milliseconds of a monotonic clock). Whoever
 * polls `control_fd` and reaps processes tells the child what happened.
 *
 * Ownership  The plan and the metrics descriptor are borrowed.
 */
#ifndef SUPERVISOR_WORKERS_CHILD_H
#define SUPERVISOR_WORKERS_CHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/handover/handover_channel.h"
#include "common/worker/connection_counts.h"
#include "common/worker/control_message.h"
#include "supervisor/plan/plan.h"
#include "supervisor/workers/restart_policy.h"
#include "supervisor/workers/spawn.h"

/*
 * One that clients connect to is restarted without a pause: its process goes
 * on as the *former* one, with its last clients, while another serves all who
 * are new.
 *
 *            start            READY              stop
 * STOPPED ----------> STARTING -----> READY ----------> STOPPING
 *    ^  ^                |  ^           |  exit             |
 *    |  |           exit |  | due       v                   |
 *    |  |                +->WAITING <---+                   |
 *    |  +-- stop ------------+                              |
 *    +------------------------------------------- exit -----+
 *
 * A STARTING child can be stopped too. One that was to be started again goes
 * from STOPPING by STOPPED to STARTING at once. One whose process retires goes
 * from READY to STOPPED, its former process from STOPPED to READY.
 */
enum child_state {
	CHILD_STOPPED,
	CHILD_STARTING,
	CHILD_READY,
	CHILD_STOPPING,
	CHILD_WAITING,
};

enum child_exit {
	CHILD_EXIT_WANTED, /* it was told to stop */
	CHILD_EXIT_FAILED, /* it is WAITING now */
	CHILD_EXIT_REFUSED, /* the same; a sysexits code before it was ready */
};

/* The demand of a reload or an upgrade on an optional worker (roles.h). */
enum child_duty {
	CHILD_MAY_FAIL,
	CHILD_MUST_SERVE, /* as it did before */
};

/* The client connections of processes that were asked to stop. */
struct handover_totals {
	uint64_t passed;
	uint64_t closed;
};

#define HANDOVER_TOTALS_NONE ((struct handover_totals){0})

#define CHILD_EXIT_BYTES_MAX 48
#define CHILD_REFUSAL_BYTES_MAX 256

struct child {
	const struct worker_plan *plan;
	enum child_state state;
	pid_t pid; /* 0 unless it runs */
	int control_fd; /* -1 unless it runs and listens */
	bool is_again; /* STOPPING, to be started again */
	bool takes_stop_notice; /* its process supports STOP_SOON */
	uint64_t delayed_stop_ms; /* of its report; 0: it delays no stop */
	enum child_duty duty;
	struct connection_counts connections; /* as last reported */
	bool awaits_counts; /* count_request.h */
	/* Not of a former process: */
	struct handover_totals totals;
	uint64_t refused_count; /* of those that were passed */
	/* For handover.h: */
	bool awaits_handover; /* its process is still to get ADOPT */
	bool has_inherited_channel; /* it got `incoming` when it started */
	struct handover_end incoming; /* for that process, or the next one */
	struct handover_end outgoing; /* goes with its STOP */
	/* For live_settings.h: */
	unsigned unconfirmed_settings; /* that its process was sent */
	char settings_refusal[CHILD_REFUSAL_BYTES_MAX]; /* of the last; or "" */
	uint64_t copies_mark; /* of the files of which it has copies */
	/* For file_reports.h: */
	size_t copies_fd; /* its number in the process; 0: it gets none */
	struct file_report file_report; /* the last, of any process */
	/* Who sees to it resets these. */
	bool has_new_file_report;
	bool asks_restart;
	bool asks_node_restart; /* of all workers */
	bool asks_node_status;
	struct restart_policy policy;
	uint64_t due_ms; /* WAITING: of the start; STOPPING: of the kill */
	uint64_t started_ms;
	uint64_t progress_ms; /* the last progress of its start; 0: none */
	uint64_t ready_ms;
	uint64_t heard_ms; /* its last sign of life */
	uint64_t restarts;
	uint32_t failures; /* exits that the supervisor has not asked for */
	int exit_code; /* of the last run; -1 where a signal ended it */
	char last_exit[CHILD_EXIT_BYTES_MAX]; /* "signal 9 (Killed)" */
	/* Owned; NULL of a former process. */
	struct metrics_segment *segment;
	struct buffer received;
	struct child *former; /* NULL where there never is one */
	struct child *successor; /* of a former process; else NULL */
};

/* Takes its place STOPPED; the segment behind `metrics_fd` notes its life. */
enum status child_init(struct child *child, const struct worker_plan *plan,
    const struct restart_policy *policy, int metrics_fd,
    struct error *err) MUST_CHECK;
void child_deinit(struct child *child);

/* Makes `former`, zeroed, the place for the child's former processes. */
void child_init_former(struct child *child, struct child *former);

/* The word of a state ("ready"). */
const char *child_state_name(enum child_state state);

/* True while there is a process. */
bool child_is_running(const struct child *child);

/* True if it is READY, or, until it is, its former process. */
bool child_serves(const struct child *child);

/*
 * Returns when an optional worker that must serve fails an upgrade by being
 * late, or UINT64_MAX. That is early, because all clients wait meanwhile.
 */
uint64_t child_trial_end_ms(const struct child *child);

/* Counts the connections that a successor has refused as closed. */
struct handover_totals child_handover_totals(const struct child *child);

/* True for an optional worker that has failed or is late, and may. */
bool child_is_skipped(const struct child *child, uint64_t now_ms);

/*
 * The process of a READY child becomes the former one, of which there must be
 * none; then the child can be started.
 */
void child_retire_process(struct child *child);

/*
 * Starts it from STOPPED or WAITING and gives it its settings. When that
 * fails it is WAITING, as if it had died, and the failure is returned.
 */
enum status
child_start(struct child *child, const struct spawn_options *options,
    uint64_t now_ms, struct error *err) MUST_CHECK;

/* Takes what has arrived on control_fd; true if it has become READY. */
bool child_on_readable(struct child *child, uint64_t now_ms);

/*
 * The process ended with waitpid(2)'s `status`. A former one is STOPPED then,
 * whatever ended it.
 */
enum child_exit child_on_exit(struct child *child, int status, uint64_t now_ms);

/*
 * Asks it to stop; at `kill_ms` it is due to be killed. `is_again`: it is to
 * be started again when it has ended. From WAITING it is STOPPED at once.
 */
void child_stop(
    struct child *child, bool is_again, uint64_t now_ms, uint64_t kill_ms);

/* Kills the process, if there is one. */
void child_kill(struct child *child);

/*
 * Sends STOP or ADOPT with the end of a channel, and closes that end. Kills a
 * process that cannot be reached.
 */
void child_send_channel(
    struct child *child, enum control_type type, struct handover_end *end);

#endif
