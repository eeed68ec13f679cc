#include "supervisor/node/node.h"

#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/log/log.h"
#include "common/os/host.h"
#include "config/config.h"
#include "supervisor/node/reexec.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/resources/data_directory.h"
#include "supervisor/resources/runtime_directory.h"
#include "supervisor/workers/handover.h"
#include "supervisor/workers/live_settings.h"
#include "supervisor/workers/stop_notice.h"

/* Descriptors besides connections, with as many workers as there can be. */
#define FDS_BESIDE_CONNECTIONS 512
#define HEARTBEAT_MS_MAX 1000
/*
 * While a new program waits, so do clients: how long workers without data may
 * take to end, and how long all of a program that has failed.
 */
#define SOON_MS failure_timeout(SILENCE_OF_WORKER, 3000)
#define FAILED_MS 1000

struct plan *
supervisor_make_plan(const struct supervisor *supervisor)
{
	const struct config *config = supervisor->config;
	uint64_t heartbeat_ms =
	    config_number(config, CONFIG_HEARTBEAT_TIMEOUT) / 4;
	char host_name[ADDRESS_HOST_BYTES_MAX] = "";
	struct plan_facts facts = {
	    .data_path = data_directory_path(supervisor->data),
	    .runtime_path = runtime_directory_path(supervisor->runtime),
	    .store_id = data_directory_store_id(supervisor->data),
	    .instance_id = data_directory_instance_id(supervisor->data),
	    .node_id = supervisor->node_id,
	    .host_name = host_name,
	    .heartbeat_ms = u64_min(heartbeat_ms, HEARTBEAT_MS_MAX),
	    .resources = supervisor->resources,
	    .standing = supervisor->standing,
	};

	for (size_t i = 0; i < LISTENER_COUNT; i++) {
		facts.ports[i] = host_local_port(supervisor->listeners[i][0]);
		facts.has_listener_2[i] = supervisor->listeners[i][1] >= 0;
	}
	(void)gethostname(host_name, sizeof(host_name) - 1);
	named_files_find_copied(config, facts.copied_ns);
	return plan_create(config, &facts);
}

void
supervisor_set_cluster_state(
    struct supervisor *supervisor, enum plan_standing standing)
{
	supervisor->standing = standing;
	plan_replace(supervisor->plan, supervisor_make_plan(supervisor));
}

bool
supervisor_is_whole(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		if (!child_serves(&supervisor->children[i]) &&
		    !child_is_skipped(&supervisor->children[i], node_now()))
			return false;
	}
	return true;
}

struct handover_totals
supervisor_handover_totals(
    const struct supervisor *supervisor, struct handover_totals earlier)
{
	struct handover_totals sum = {0};

	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct handover_totals totals =
		    child_handover_totals(&supervisor->children[i]);

		sum.passed += totals.passed;
		sum.closed += totals.closed;
	}
	return (struct handover_totals){u64_excess(sum.passed, earlier.passed),
	    sum.closed - earlier.closed};
}

uint64_t
supervisor_kill_deadline_ms(const struct supervisor *supervisor)
{
	return node_now() +
	    config_number(supervisor->config, CONFIG_STOP_TIMEOUT);
}

void
supervisor_stop(struct supervisor *supervisor, int exit_code)
{
	if (supervisor->state == SUPERVISOR_STOPPING)
		return;
	supervisor->is_stop_announced = supervisor->state == SUPERVISOR_SERVING;
	if (supervisor->is_stop_announced)
		stop_notice_send(supervisor->children,
		    supervisor->process_count,
		    reexec_passes_connections(supervisor->reexec), node_now());
	supervisor->state = SUPERVISOR_STOPPING;
	supervisor->exit_code = exit_code;
	supervisor->kill_ms = supervisor_kill_deadline_ms(supervisor);
	supervisor->kill_soon_ms = supervisor->kill_ms;
	if (supervisor->reexec->next >= 0) {
		supervisor->kill_soon_ms =
		    u64_min(supervisor->kill_ms, node_now() + SOON_MS);
		notify_enter(&supervisor->notify, NOTIFY_RELOADING,
		    "upgrading to a new binary");
		log_event(LOG_INFO, "stopping",
		    "text=\"this process will execute another server binary\"");
		return;
	}
	(void)reexec_cancel(supervisor->reexec);
	notify_enter(&supervisor->notify, NOTIFY_STOPPING, "stopping");
	log_event(LOG_INFO, "stopping", "exit_code=%d", exit_code);
}

void
supervisor_postpone_kills(struct supervisor *supervisor)
{
	uint64_t before_ms = supervisor->kill_soon_ms;

	supervisor->kill_soon_ms = u64_max(
	    before_ms, u64_min(supervisor->kill_ms, node_now() + SOON_MS));
	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct child *child = &supervisor->children[i];

		if (child->state == CHILD_STOPPING &&
		    child->due_ms == before_ms)
			child->due_ms = supervisor->kill_soon_ms;
	}
}

bool
supervisor_delay_stop(struct supervisor *supervisor)
{
	if (supervisor->is_killing ||
	    stop_notice_delay_end_ms(supervisor->children,
		supervisor->process_count, node_now()) == 0)
		supervisor->is_stop_announced = false;
	else
		supervisor_postpone_kills(supervisor);
	return supervisor->is_stop_announced;
}

void
supervisor_give_up(
    struct supervisor *supervisor, int exit_code, const char *reason)
{
	bool returns = reexec_return(supervisor->reexec, reason);

	supervisor_stop(supervisor, exit_code);
	/* Clients wait: whatever hangs is not waited for. */
	if (returns)
		supervisor->kill_ms = supervisor->kill_soon_ms =
		    u64_min(supervisor->kill_ms, node_now() + FAILED_MS);
}

void
supervisor_kill_all(struct supervisor *supervisor)
{
	if (supervisor->is_killing)
		return;
	supervisor->is_killing = true;
	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct child *child = &supervisor->children[i];

		child_stop(child, false, node_now(), node_now());
		if (child_is_running(child))
			log_event(LOG_WARN, "worker_killed", "worker=%s",
			    child->plan->name);
		child_kill(child);
	}
}

void
supervisor_fail_start(
    struct supervisor *supervisor, struct child *child, int exit_code)
{
	char reason[sizeof(child->last_exit) + 80];

	snprintf(reason, sizeof(reason),
	    "%s exited (%s); see the log for the reason", child->plan->name,
	    child->last_exit);
	log_event(LOG_ERROR, "start_failed",
	    "worker=%s exit=\"%s\" text=\"a restart will not help; see the "
	    "worker's log lines above for the reason\"",
	    child->plan->name, child->last_exit);
	child_stop(child, false, node_now(), node_now());
	supervisor_give_up(supervisor, exit_code, reason);
	/* The last lines of the log, which are shown with this, are others'. */
	notify_status(&supervisor->notify,
	    "a worker did not start: see journalctl -u kvstore -p err");
}

/* A failure, as on a full disk, concerns only the worker, which reports it. */
static void
create_directories(const struct supervisor *supervisor, const char *name)
{
	char path[PATH_BYTES_MAX];

	path_join(path, data_directory_path(supervisor->data), name);
	(void)mkdir(path, 0750);
	path_join(path, runtime_directory_path(supervisor->runtime), name);
	(void)mkdir(path, 0750);
}

void
supervisor_start_child(struct supervisor *supervisor, struct child *child)
{
	int fds[PLAN_FDS_MAX];
	char path[PATH_BYTES_MAX];
	const struct worker_plan *plan = child->plan;
	const struct role *role = &roles[plan->role];
	struct spawn_options options = {
	    .program = programs_find(&supervisor->programs, role->program),
	    .path = path,
	    .name = plan->name,
	    .fds = fds,
	    .fd_count = plan->fd_count};
	int copies = file_copies_pack_for_worker(
	    &supervisor->file_copies, supervisor->config, plan);
	enum status status;
	struct error err;

	if (role->directory != NULL)
		create_directories(supervisor, role->directory);
	path_join(path, supervisor->programs.folder, role->program);
	child->copies_mark =
	    live_settings_mark_copies(supervisor->config, plan);
	for (size_t i = 0; i < plan->fd_count; i++) {
		switch (plan->fds[i].kind) {
		case PLAN_FD_LOCK:
			fds[i] = data_directory_lock_fd(supervisor->data);
			break;
		case PLAN_FD_LISTENER:
			fds[i] = supervisor->listeners[plan->fds[i].which][0];
			break;
		case PLAN_FD_LISTENER_2:
			fds[i] = supervisor->listeners[plan->fds[i].which][1];
			break;
		case PLAN_FD_METRICS:
			fds[i] = supervisor->metrics_fds[plan->fds[i].which];
			break;
		case PLAN_FD_FILE:
			fds[i] =
			    named_files_copy(config_text(supervisor->config,
				(enum config_key)plan->fds[i].which));
			break;
		}
	}
	child->awaits_handover = handover_is_expected(child);
	/* With many connections in transit, it could not be sent later. */
	child->has_inherited_channel = child->incoming.is_open;
	if (child->has_inherited_channel) {
		fds[options.fd_count++] = child->incoming.socket;
		fds[options.fd_count++] = child->incoming.file;
	}
	child->copies_fd = copies < 0 ? 0 : CONTROL_FD + 1 + options.fd_count;
	if (copies >= 0)
		fds[options.fd_count++] = copies;
	/* It reads the file as it is now, also if it only restarts. */
	if (plan_applies_password(plan))
		supervisor->password_mark =
		    named_files_password_mark(supervisor->config);
	status = child_start(child, &options, node_now(), &err);
	if (copies >= 0)
		close(copies);
	for (size_t i = 0; i < plan->fd_count; i++)
		if (plan->fds[i].kind == PLAN_FD_FILE)
			close(fds[i]);
	if (status == STATUS_OK)
		return;
	log_event(LOG_ERROR, "worker_not_started", "worker=%s error=\"%s\"",
	    plan->name, err.text);
	if (supervisor->state == SUPERVISOR_STARTING &&
	    !child_is_skipped(child, node_now()))
		supervisor_fail_start(supervisor, child, EX_OSFILE);
	else
		attempt_on_failure(supervisor, child);
}

void
supervisor_restart(struct supervisor *supervisor, struct child *child)
{
	if (child->former == NULL || child->state != CHILD_READY) {
		handover_to_next_start(child);
		child_stop(child, true, node_now(),
		    supervisor_kill_deadline_ms(supervisor));
		return;
	}
	/* One former process at a time: until it has ended, this one waits. */
	child->asks_restart = child_is_running(child->former);
	if (child->asks_restart)
		return;
	child_retire_process(child);
	supervisor_start_child(supervisor, child);
}

void
supervisor_raise_limits(const struct config *config)
{
	rlim_t wanted = (rlim_t)(config_number(config, CONFIG_CONNECTIONS_MAX) +
	    FDS_BESIDE_CONNECTIONS);
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return;
	if (limit.rlim_max < wanted) {
		struct rlimit higher = {wanted, wanted};

		/* Only root may raise the hard limit; others keep it. */
		if (setrlimit(RLIMIT_NOFILE, &higher) == 0)
			return;
		log_event(LOG_WARN, "few_descriptors",
		    "limit=%llu wanted=%llu text=\"the file descriptor limit "
		    "allows fewer connections than limits.connections; raise "
		    "ulimit -n\"",
		    (unsigned long long)limit.rlim_max,
		    (unsigned long long)wanted);
	}
	limit.rlim_cur = limit.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &limit);
}
