#include "supervisor/supervisor.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "config/config.h"
#include "supervisor/banner.h"
#include "supervisor/control/control_socket.h"
#include "supervisor/control/requests.h"
#include "supervisor/node/exec_handover.h"
#include "supervisor/node/file_reports.h"
#include "supervisor/node/reexec.h"
#include "supervisor/node/release_change.h"
#include "supervisor/node/reload.h"
#include "supervisor/output/notify.h"
#include "supervisor/runtime_watch.h"
#include "supervisor/status_file.h"
#include "supervisor/timers.h"
#include "supervisor/workers/handover.h"

/* A start is given up after this many deaths by signal in a row. */
#define START_FAILURES_MAX 5
/* Sooner where what was there before can go on. */
#define ATTEMPT_FAILURES_MAX 2
/*
 * `make` and `timeout` forward a signal that the process group also gets. A
 * person takes longer than this to repeat a signal.
 */
#define SAME_SIGNAL_MS 250

/*
 * Whether storaged has refused to apply a replicated log because its store was
 * written to without one. Nothing was changed, and the node serves it as it
 * did: a wrong flag takes nobody's data away.
 */
static bool
stands_alone(const struct supervisor *supervisor, const struct child *child)
{
	return supervisor->state == SUPERVISOR_STARTING &&
	    cluster_is_wanted(supervisor->config) &&
	    supervisor->standing == PLAN_FORMING &&
	    child->plan->role == WORKER_STORAGED &&
	    child->exit_code == EX_CONFIG;
}

static void
go_on_alone(struct supervisor *supervisor, struct child *child)
{
	log_event(LOG_WARN, "stands_alone",
	    "text=\"this node has existing data, and serves it standalone; run "
	    "'kvctl cluster found' to make it the first member of a cluster, "
	    "then 'kvctl cluster add' for the other nodes\"");
	supervisor_set_cluster_state(supervisor, PLAN_ALONE);
	child_stop(child, true, node_now(), node_now());
}

/* Whether starting it again would end in the same way. */
static bool
is_hopeless(const struct supervisor *supervisor, const struct child *child,
    enum child_exit how)
{
	bool is_trial = reexec_is_on_trial(supervisor->reexec) ||
	    supervisor->attempt.state != ATTEMPT_NONE;

	return how == CHILD_EXIT_REFUSED ||
	    child->policy.failures >=
	    (is_trial ? ATTEMPT_FAILURES_MAX : START_FAILURES_MAX);
}

/* Returns true if stopping frontends may still need it for their writes. */
static bool
is_awaited(const struct supervisor *supervisor, const struct child *child)
{
	return roles[child->plan->role].stores_writes &&
	    supervisor->stop_step == roles[WORKER_TCP].stop_step &&
	    !supervisor->is_killing;
}

static void
on_child_exit(struct supervisor *supervisor, struct child *child, int status)
{
	bool is_again = child->is_again;
	bool was_ready = child->state == CHILD_READY;
	enum child_exit how = child_on_exit(child, status, node_now());

	if (supervisor->state == SUPERVISOR_STOPPING) {
		if (was_ready && is_awaited(supervisor, child))
			supervisor_start_child(supervisor, child);
		else
			child_stop(child, false, node_now(), node_now());
		return;
	}
	if (child->successor != NULL)
		return;
	if (how == CHILD_EXIT_WANTED && is_again) {
		supervisor_start_child(supervisor, child);
		return;
	}
	if (how == CHILD_EXIT_REFUSED && stands_alone(supervisor, child)) {
		go_on_alone(supervisor, child);
		return;
	}
	if (supervisor->state != SUPERVISOR_STARTING)
		notify_status(&supervisor->notify,
		    "degraded: a worker is being restarted");
	if (child_is_skipped(child, node_now()) ||
	    !is_hopeless(supervisor, child, how))
		return;
	if (supervisor->state != SUPERVISOR_STARTING)
		attempt_on_failure(supervisor, child);
	else
		supervisor_fail_start(supervisor, child,
		    how == CHILD_EXIT_REFUSED ? child->exit_code : EX_SOFTWARE);
}

static void
reap(struct supervisor *supervisor)
{
	pid_t pid;
	int status;

	/* Also those that are nobody's, since we may be process 1. */
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		log_relay_on_exit(&supervisor->log, pid);
		for (size_t i = 0; i < supervisor->process_count; i++) {
			struct child *child = &supervisor->children[i];

			if (child->pid != pid)
				continue;
			/* Its last words may tell that it was ready. */
			(void)child_on_readable(child, node_now());
			on_child_exit(supervisor, child, status);
			break;
		}
	}
}

static void
on_stop_signal(struct supervisor *supervisor)
{
	if (node_now() < supervisor->same_signal_until_ms)
		return;
	supervisor->same_signal_until_ms = node_now() + SAME_SIGNAL_MS;
	if (supervisor->state != SUPERVISOR_STOPPING) {
		supervisor_stop(supervisor, EXIT_SUCCESS);
	} else if (reexec_cancel(supervisor->reexec)) {
		supervisor->exit_code = EXIT_SUCCESS;
		notify_enter(&supervisor->notify, NOTIFY_STOPPING, "stopping");
		log_event(LOG_INFO, "stopping",
		    "text=\"stop requested; the switch to another server "
		    "binary is canceled\"");
	} else {
		supervisor->exit_code = EXIT_FAILURE;
		supervisor_kill_all(supervisor);
	}
}

static void
on_signals(struct supervisor *supervisor)
{
	struct signalfd_siginfo info;

	while (read(supervisor->signal_fd, &info, sizeof(info)) ==
	    (ssize_t)sizeof(info)) {
		if (info.ssi_signo == SIGCHLD)
			continue;
		if (info.ssi_signo == SIGHUP && !supervisor->has_terminal) {
			reload_without_client(supervisor);
			continue;
		}
		on_stop_signal(supervisor);
	}
	/* Several SIGCHLD may have become one. */
	reap(supervisor);
}

static const char *
describe_ready(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (!child_serves(&supervisor->children[i]))
			return "ready, but the indexer is down";
	return "all workers are ready";
}

static void
announce_ready(struct supervisor *supervisor)
{
	struct buffer text = {0};
	bool is_reload;

	supervisor->state = SUPERVISOR_SERVING;
	log_event(LOG_INFO, "ready", "ms=%" PRIu64,
	    node_now() - supervisor->started_ms);
	notify_enter(
	    &supervisor->notify, NOTIFY_READY, describe_ready(supervisor));
	for (size_t i = 0; i < supervisor->child_count; i++) {
		supervisor->children[i].duty = CHILD_MAY_FAIL;
		handover_begin_adoption(&supervisor->children[i]);
	}
	is_reload = reexec_settle(supervisor->reexec, &supervisor->outcome);
	release_change_end_trial(supervisor);
	if (is_reload || notify_is_wanted())
		return;
	banner_append(supervisor, &text);
	log_relay_print(&supervisor->log, buffer_slice(&text));
	buffer_deinit(&text);
}

/* The frontends keep serving until their successors are ready. */
static void
finish_bootstrap(struct supervisor *supervisor)
{
	supervisor->is_bootstrapping = false;
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (roles[supervisor->children[i].plan->role].is_frontend)
			supervisor_restart(
			    supervisor, &supervisor->children[i]);
}

static void
on_child_ready(struct supervisor *supervisor, struct child *child)
{
	if (supervisor->is_bootstrapping &&
	    child->plan->role == WORKER_REPLICATOR)
		finish_bootstrap(supervisor);
	if (child->former != NULL) {
		handover_from_former(child);
		child_stop(child->former, false, node_now(),
		    supervisor_kill_deadline_ms(supervisor));
	}
	if (!reexec_is_pending(supervisor->reexec))
		handover_begin_adoption(child);
	/* The others read what storaged has published. */
	if (supervisor->state == SUPERVISOR_STARTING &&
	    child->plan->role == WORKER_STORAGED) {
		for (size_t i = 0; i < supervisor->child_count; i++) {
			struct child *other = &supervisor->children[i];

			if (other->state == CHILD_STOPPED)
				supervisor_start_child(supervisor, other);
		}
	}
	if (supervisor->state == SUPERVISOR_SERVING &&
	    supervisor_is_whole(supervisor))
		notify_status(&supervisor->notify, describe_ready(supervisor));
}

/* Stops the workers of the current step; true when all have ended. */
static bool
advance_stop(struct supervisor *supervisor)
{
	for (; supervisor->stop_step < STOP_STEPS; supervisor->stop_step++) {
		bool is_done = true;

		for (size_t i = 0; i < supervisor->process_count; i++) {
			struct child *child = &supervisor->children[i];

			if (roles[child->plan->role].stop_step !=
			    supervisor->stop_step)
				continue;
			handover_to_next_program(supervisor, child);
			child_stop(child, false, node_now(),
			    roles[child->plan->role].stores_writes
				? supervisor->kill_ms
				: supervisor->kill_soon_ms);
			is_done = is_done && child->state == CHILD_STOPPED;
		}
		if (!is_done)
			return false;
		supervisor_postpone_kills(supervisor);
	}
	return true;
}

/* Somebody has signalled the worker. */
static void
restart_one(struct supervisor *supervisor, struct child *asking)
{
	asking->asks_restart = false;
	/* A former process is about to end anyway. */
	if (supervisor->state != SUPERVISOR_STOPPING &&
	    asking->successor == NULL)
		supervisor_restart(supervisor, asking);
}

/* kvctl has asked for it, perhaps on another node of the cluster. */
static void
restart_all(struct supervisor *supervisor, struct child *asking)
{
	asking->asks_node_restart = false;
	if (supervisor->state != SUPERVISOR_SERVING ||
	    asking->plan->role != WORKER_REPLICATOR)
		return;
	log_event(LOG_INFO, "restarting",
	    "text=\"restarting all workers, as requested\"");
	reload_without_client(supervisor);
	/* Those that it had no reason to restart. */
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (supervisor->state == SUPERVISOR_SERVING &&
		    supervisor->children[i].state == CHILD_READY)
			attempt_restart(supervisor, &supervisor->children[i]);
}

/* Waits for something to happen, and sees to it. */
static void
turn(struct supervisor *supervisor, int timeout_ms)
{
	struct pollfd fds[1 + CONTROL_SOCKET_POLL_MAX + 2 * PLAN_WORKERS_MAX];
	size_t count = 1 + CONTROL_SOCKET_POLL_MAX;
	const struct pollfd *child_fds = fds + count;

	fds[0] = (struct pollfd){.fd = supervisor->signal_fd, .events = POLLIN};
	control_socket_prepare_poll(supervisor->control, fds + 1);
	for (size_t i = 0; i < supervisor->process_count; i++)
		fds[count++] = (struct pollfd){
		    .fd = supervisor->children[i].control_fd, .events = POLLIN};
	if (poll(fds, count, timeout_ms) < 0) {
		CHECK(errno == EINTR);
		return;
	}
	/* What workers say to a signal that all have got comes behind it. */
	if (fds[0].revents != 0)
		on_signals(supervisor);
	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct child *child = &supervisor->children[i];

		if (child_fds[i].revents != 0 &&
		    child_on_readable(child, node_now()))
			on_child_ready(supervisor, child);
		if (child->asks_restart)
			restart_one(supervisor, child);
		if (child->asks_node_restart)
			restart_all(supervisor, child);
		if (child->asks_node_status)
			requests_answer_worker(supervisor, child);
	}
	if (supervisor->state == SUPERVISOR_STARTING &&
	    supervisor_is_whole(supervisor))
		announce_ready(supervisor);
	control_socket_on_poll(supervisor->control, fds + 1);
}

int
supervisor_run(struct supervisor *supervisor)
{
	/* storaged alone at first; on_child_ready starts the others. */
	supervisor_start_child(supervisor, &supervisor->children[0]);
	for (;;) {
		int timeout_ms;

		runtime_watch(supervisor);
		file_reports_watch(supervisor);
		log_relay_renew(&supervisor->log, node_now());
		log_tell_dropped();
		notify_again(&supervisor->notify);
		attempt_watch(supervisor);
		reload_run_queued(supervisor);
		timeout_ms = timers_run(supervisor);
		if (supervisor->state == SUPERVISOR_STOPPING &&
		    !supervisor_delay_stop(supervisor) &&
		    advance_stop(supervisor))
			break;
		status_file_update(supervisor);
		turn(supervisor, timeout_ms);
	}
	if (supervisor->reexec->next >= 0) {
		/* A blocked signal stays pending across the exec. */
		if (supervisor->is_reload_queued)
			(void)raise(SIGHUP);
		return supervisor->exit_code;
	}
	if (supervisor->exit_code > EXIT_FAILURE)
		log_event(LOG_INFO, "stopped",
		    "exit_code=%d text=\"see the lines with level=error above "
		    "for the reason\"",
		    supervisor->exit_code);
	else
		log_event(
		    LOG_INFO, "stopped", "exit_code=%d", supervisor->exit_code);
	return supervisor->exit_code;
}
