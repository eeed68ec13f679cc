#include "supervisor/workers/child.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"

#define MOVE(state) (1u << CHILD_##state)
/* How long an optional worker may delay the node's start, and its stop. */
#define OPTIONAL_WAIT_MS failure_timeout(SILENCE_OF_WORKER, 2000)

static const struct {
	const char *name;
	unsigned moves;
} states[] = {
    [CHILD_STOPPED] = {"stopped", MOVE(STARTING) | MOVE(WAITING)},
    [CHILD_STARTING] = {"starting",
	MOVE(READY) | MOVE(STOPPING) | MOVE(WAITING)},
    [CHILD_READY] = {"ready", MOVE(STOPPING) | MOVE(WAITING)},
    [CHILD_STOPPING] = {"stopping", MOVE(STOPPED)},
    [CHILD_WAITING] = {"waiting",
	MOVE(STARTING) | MOVE(STOPPED) | MOVE(WAITING)},
};

const char *
child_state_name(enum child_state state)
{
	return states[state].name;
}

static void
child_move(struct child *child, enum child_state to)
{
	CHECK((states[child->state].moves & (1u << to)) != 0);
	log_event(LOG_DEBUG, "worker_moved", "worker=%s from=%s to=%s",
	    child->plan->name, states[child->state].name, states[to].name);
	child->state = to;
}

enum status
child_init(struct child *child, const struct worker_plan *plan,
    const struct restart_policy *policy, int metrics_fd, struct error *err)
{
	*child =
	    (struct child){.plan = plan, .policy = *policy, .control_fd = -1};
	child->policy.serves_clients = roles[plan->role].serves_clients;
	return metrics_segment_open(metrics_fd, true, &child->segment, err);
}

void
child_init_former(struct child *child, struct child *former)
{
	*former = (struct child){
	    .plan = child->plan, .control_fd = -1, .successor = child};
	child->former = former;
}

void
child_deinit(struct child *child)
{
	CHECK(!child_is_running(child));
	handover_end_close(&child->incoming);
	metrics_segment_close(child->segment);
	buffer_deinit(&child->received);
}

bool
child_is_running(const struct child *child)
{
	return child->pid != 0;
}

bool
child_serves(const struct child *child)
{
	return child->state == CHILD_READY ||
	    (child->former != NULL && child->former->state == CHILD_READY);
}

uint64_t
child_trial_end_ms(const struct child *child)
{
	return roles[child->plan->role].is_optional &&
		child->duty == CHILD_MUST_SERVE &&
		child->state == CHILD_STARTING
	    ? child->started_ms + 2 * (uint64_t)OPTIONAL_WAIT_MS
	    : UINT64_MAX;
}

struct handover_totals
child_handover_totals(const struct child *child)
{
	uint64_t refused = u64_min(child->refused_count, child->totals.passed);

	return (struct handover_totals){
	    child->totals.passed - refused, child->totals.closed + refused};
}

bool
child_is_skipped(const struct child *child, uint64_t now_ms)
{
	if (child->duty == CHILD_MUST_SERVE)
		return false;
	return roles[child->plan->role].is_optional && !child_serves(child) &&
	    (child->policy.failures > 0 ||
		(child->state == CHILD_STARTING &&
		    now_ms >= child->started_ms + OPTIONAL_WAIT_MS));
}

/*
 * Notes its state in the metrics segment, which is the former process's until
 * that has ended: two cannot count in one.
 */
static void
note(const struct child *child, uint64_t now_ms)
{
	bool is_up = child->ready_ms != 0;

	if (child->former != NULL && child_is_running(child->former))
		return;
	metrics_segment_note_failures(child->segment, child->failures);
	metrics_segment_note(child->segment, is_up, (uint32_t)child->pid,
	    child->restarts,
	    is_up ? clock_wall_ms(&clock_system) - (now_ms - child->ready_ms)
		  : 0);
}

void
child_retire_process(struct child *child)
{
	struct child *former = child->former;

	CHECK(child->state == CHILD_READY && former->state == CHILD_STOPPED);
	buffer_deinit(&former->received);
	*former = *child;
	former->segment = NULL;
	former->former = NULL;
	former->successor = child;
	former->incoming.is_open = false;
	child->state = CHILD_STOPPED;
	child->pid = 0;
	child->control_fd = -1;
	child->ready_ms = 0;
	child->received = (struct buffer){0};
	restart_policy_reset(&child->policy);
}

static void
close_control(struct child *child)
{
	if (child->control_fd >= 0)
		close(child->control_fd);
	child->control_fd = -1;
	child->delayed_stop_ms = 0;
}

static void
wait_after_failure(struct child *child, uint64_t ready_ms, uint64_t now_ms)
{
	uint64_t delay_ms = ready_ms == 0 && child->exit_code == EX_DATAERR
	    ? restart_policy_on_damage(&child->policy)
	    : restart_policy_on_failure(&child->policy, ready_ms);

	child->due_ms = now_ms + delay_ms;
	child_move(child, CHILD_WAITING);
}

static enum status
send_settings(const struct child *child, struct error *err)
{
	struct buffer text = {0};
	enum status status;

	buffer_append_slice(&text, buffer_slice(&child->plan->settings));
	if (child->copies_fd != 0)
		settings_add(&text, DERIVED_COPIES_FD, "%zu", child->copies_fd);
	if (child->awaits_handover)
		settings_add(&text, DERIVED_AWAITS_HANDOVER, "1");
	if (child->has_inherited_channel)
		settings_add(&text, DERIVED_HANDOVER_FD, "%zu",
		    CONTROL_FD + 1 + child->plan->fd_count);
	status = control_message_send(
	    child->control_fd, CONTROL_SETTINGS, buffer_slice(&text), err);
	buffer_forget(&text);
	return status;
}

enum status
child_start(struct child *child, const struct spawn_options *options,
    uint64_t now_ms, struct error *err)
{
	CHECK(!child_is_running(child));
	if (child->started_ms != 0)
		child->restarts++;
	child->started_ms = child->heard_ms = now_ms;
	child->takes_stop_notice = false;
	child->connections = (struct connection_counts){0};
	child->unconfirmed_settings = 0;
	child->settings_refusal[0] = '\0';
	if (spawn_start(options, &child->pid, &child->control_fd, err) !=
	    STATUS_OK) {
		/* A child that could not exec is reaped as nobody's. */
		child->pid = 0;
		child->exit_code = EX_OSFILE;
		snprintf(
		    child->last_exit, sizeof(child->last_exit), "not started");
		child->failures++;
		note(child, now_ms);
		wait_after_failure(child, 0, now_ms);
		return err->code;
	}
	child_move(child, CHILD_STARTING);
	note(child, now_ms);
	if (send_settings(child, err) != STATUS_OK) {
		/* It died at once, or cannot be told anything: reaped later. */
		log_event(LOG_WARN, "settings_not_sent",
		    "worker=%s error=\"%s\"", child->plan->name, err->text);
		child_kill(child);
	}
	log_event(LOG_INFO, "worker_started", "worker=%s pid=%d",
	    child->plan->name, (int)child->pid);
	return STATUS_OK;
}

static bool
is_flag_set(const struct control_message *message)
{
	return message->payload.size > 0 && message->payload.data[0] == 1;
}

static void
take_file_report(struct child *child, struct slice payload)
{
	if (payload.size != sizeof(child->file_report))
		return;
	memcpy(&child->file_report, payload.data, payload.size);
	child->has_new_file_report = true;
}

static void
take_counts(struct child *child, struct slice payload)
{
	struct child *slot =
	    child->successor != NULL ? child->successor : child;
	uint64_t refused = child->connections.refused;

	if (payload.size != sizeof(child->connections))
		return;
	memcpy(&child->connections, payload.data, payload.size);
	slot->refused_count += u64_excess(child->connections.refused, refused);
	child->awaits_counts = false;
}

static bool
on_message(
    struct child *child, const struct control_message *message, uint64_t now_ms)
{
	child->heard_ms = now_ms;
	switch (message->type) {
	case CONTROL_READY:
		if (child->state != CHILD_STARTING)
			return false;
		child_move(child, CHILD_READY);
		child->ready_ms = now_ms;
		child->takes_stop_notice = is_flag_set(message);
		note(child, now_ms);
		log_event(LOG_INFO, "worker_ready", "worker=%s ms=%" PRIu64,
		    child->plan->name, now_ms - child->started_ms);
		return true;
	case CONTROL_HEARTBEAT:
		take_counts(child, message->payload);
		return false;
	case CONTROL_PROGRESS:
		if (child->state == CHILD_STARTING)
			child->progress_ms = now_ms;
		return false;
	case CONTROL_STATUS_REPLY:
		return false;
	case CONTROL_SETTINGS_APPLIED:
		child->unconfirmed_settings -= child->unconfirmed_settings > 0;
		snprintf(child->settings_refusal,
		    sizeof(child->settings_refusal), "%.*s",
		    (int)message->payload.size,
		    (const char *)message->payload.data);
		return false;
	case CONTROL_FILES:
		take_file_report(child, message->payload);
		return false;
	case CONTROL_STOP_DELAY:
		child->delayed_stop_ms = is_flag_set(message) ? now_ms : 0;
		return false;
	case CONTROL_RESTART:
		child->asks_restart = true;
		return false;
	case CONTROL_RESTART_NODE:
		child->asks_node_restart = true;
		return false;
	case CONTROL_ASK_NODE_STATUS:
		child->asks_node_status = true;
		return false;
	default:
		log_event(LOG_WARN, "unexpected_message", "worker=%s type=%s",
		    child->plan->name, control_type_name(message->type));
		return false;
	}
}

bool
child_on_readable(struct child *child, uint64_t now_ms)
{
	bool has_become_ready = false;

	while (child->control_fd >= 0) {
		struct control_message message;
		struct error err;
		enum status status = control_message_receive(
		    child->control_fd, &child->received, &message, &err);

		if (status == STATUS_BUSY)
			break;
		if (status == STATUS_OK) {
			if (on_message(child, &message, now_ms))
				has_become_ready = true;
			continue;
		}
		/* It has ended or is about to: SIGCHLD tells the rest. */
		if (status != STATUS_SHUTDOWN)
			log_event(LOG_WARN, "bad_message",
			    "worker=%s error=\"%s\"", child->plan->name,
			    err.text);
		close_control(child);
	}
	return has_become_ready;
}

static void
describe_exit(struct child *child, int status)
{
	if (WIFSIGNALED(status)) {
		child->exit_code = -1;
		snprintf(child->last_exit, sizeof(child->last_exit),
		    "signal %d (%s)", WTERMSIG(status),
		    strsignal(WTERMSIG(status)));
		return;
	}
	child->exit_code = WEXITSTATUS(status);
	snprintf(child->last_exit, sizeof(child->last_exit), "exit code %d",
	    child->exit_code);
}

/* For how long it has been ready, and one more; 0 if it is not. */
static uint64_t
ready_for_ms(const struct child *child, uint64_t now_ms)
{
	return child->ready_ms == 0 ? 0 : now_ms - child->ready_ms + 1;
}

enum child_exit
child_on_exit(struct child *child, int status, uint64_t now_ms)
{
	uint64_t ready_ms = ready_for_ms(child, now_ms);
	struct child *slot =
	    child->successor != NULL ? child->successor : child;
	int pid = (int)child->pid;

	describe_exit(child, status);
	if (child->successor != NULL)
		memcpy(child->successor->last_exit, child->last_exit,
		    sizeof(child->last_exit));
	close_control(child);
	child->pid = 0;
	child->ready_ms = 0;
	slot->failures += child->state != CHILD_STOPPING;
	/* A process that was killed has closed what it still had. */
	if (child->state == CHILD_STOPPING || child->successor != NULL) {
		slot->totals.passed += child->connections.passed;
		slot->totals.closed +=
		    child->connections.closed + child->connections.open;
	}
	child->connections = (struct connection_counts){0};
	note(slot, now_ms);
	if (child->state == CHILD_STOPPING) {
		log_event(LOG_INFO, "worker_stopped",
		    "worker=%s exit=\"%s\" pid=%d", child->plan->name,
		    child->last_exit, pid);
		child_move(child, CHILD_STOPPED);
		return CHILD_EXIT_WANTED;
	}
	wait_after_failure(child, ready_ms, now_ms);
	log_event(LOG_ERROR, "worker_died",
	    "worker=%s exit=\"%s\" was_ready=%s failures=%u "
	    "restart_in_ms=%" PRIu64 " pid=%d",
	    child->plan->name, child->last_exit, ready_ms > 0 ? "yes" : "no",
	    child->policy.failures, child->due_ms - now_ms, pid);
	if (child->successor != NULL)
		child_move(child, CHILD_STOPPED);
	return ready_ms == 0 && child->exit_code >= EX__BASE &&
		child->exit_code <= EX__MAX
	    ? CHILD_EXIT_REFUSED
	    : CHILD_EXIT_FAILED;
}

void
child_stop(
    struct child *child, bool is_again, uint64_t now_ms, uint64_t kill_ms)
{
	switch (child->state) {
	case CHILD_STOPPED:
		return;
	case CHILD_WAITING:
		restart_policy_reset(&child->policy);
		if (is_again)
			child->due_ms = now_ms;
		else
			child_move(child, CHILD_STOPPED);
		return;
	case CHILD_STOPPING:
		/* The node's end overrides a restart, and may be sooner. */
		child->is_again = child->is_again && is_again;
		if (kill_ms < child->due_ms)
			child->due_ms = kill_ms;
		return;
	case CHILD_STARTING:
	case CHILD_READY:
		break;
	}
	restart_policy_reset(&child->policy);
	child->is_again = is_again;
	child->due_ms = kill_ms;
	if (roles[child->plan->role].is_optional)
		child->due_ms = u64_min(kill_ms, now_ms + OPTIONAL_WAIT_MS);
	child_move(child, CHILD_STOPPING);
	child_send_channel(child, CONTROL_STOP, &child->outgoing);
}

void
child_send_channel(
    struct child *child, enum control_type type, struct handover_end *end)
{
	const struct control_fds fds = control_fds_of_end(end);
	struct error err;
	bool is_sent = child->control_fd >= 0 &&
	    control_message_send_fds(
		child->control_fd, type, SLICE_EMPTY, &fds, &err) == STATUS_OK;

	/* Other handovers may be at the limit of descriptors in transit. */
	if (!is_sent && child->control_fd >= 0 && end->is_open) {
		log_event(LOG_WARN, "handover_failed",
		    "worker=%s reason=\"%s\"", child->plan->name, err.text);
		is_sent = control_message_send(child->control_fd, type,
			      SLICE_EMPTY, &err) == STATUS_OK;
	}
	if (!is_sent)
		child_kill(child);
	handover_end_close(end);
}

void
child_kill(struct child *child)
{
	if (child_is_running(child))
		(void)kill(child->pid, SIGKILL);
}
