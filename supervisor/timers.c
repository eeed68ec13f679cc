#include "supervisor/timers.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

#include "common/base/arithmetic.h"
#include "common/log/log.h"
#include "config/config.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reexec.h"
#include "supervisor/workers/stop_notice.h"

/* Coming later than this to what is due means that we were suspended. */
#define ABSENCE_MS 500

/* Does what is due for one worker, and lowers *next_ms to what comes next. */
static void
run_child_timer(struct supervisor *supervisor, struct child *child,
    uint64_t now_ms, uint64_t *next_ms)
{
	uint64_t silence_ms =
	    config_number(supervisor->config, CONFIG_HEARTBEAT_TIMEOUT);
	uint64_t due_ms = UINT64_MAX;

	switch (child->state) {
	case CHILD_WAITING:
		if (now_ms >= child->due_ms)
			supervisor_start_child(supervisor, child);
		if (child->state == CHILD_WAITING)
			due_ms = child->due_ms;
		break;
	case CHILD_STOPPING:
		due_ms = child->due_ms;
		if (now_ms >= due_ms) {
			log_event(LOG_WARN, "worker_killed",
			    "worker=%s text=\"it did not stop in time\"",
			    child->plan->name);
			child_kill(child);
			child->due_ms = due_ms = UINT64_MAX;
		}
		break;
	case CHILD_STARTING: /* sends heartbeats as it progresses, or waits */
	case CHILD_READY:
		due_ms = child->heard_ms + silence_ms;
		if (now_ms >= due_ms) {
			log_event(LOG_ERROR, "worker_stuck",
			    "worker=%s silent_ms=%" PRIu64, child->plan->name,
			    now_ms - child->heard_ms);
			child_kill(child);
			child->heard_ms = now_ms;
			due_ms = UINT64_MAX;
		}
		break;
	case CHILD_STOPPED:
		break;
	}
	*next_ms = u64_min(*next_ms, due_ms);
}

/* We look that often, so as to know how long we were not there to look. */
static uint64_t
look_interval_ms(const struct supervisor *supervisor)
{
	return config_number(supervisor->config, CONFIG_HEARTBEAT_TIMEOUT) / 4;
}

/*
 * While the machine or this process was suspended the workers had no more time
 * than we to give a sign of life: that time does not count.
 */
static void
forgive_absence(struct supervisor *supervisor, uint64_t now_ms)
{
	uint64_t due_ms = supervisor->looked_ms + look_interval_ms(supervisor);
	bool is_late = supervisor->looked_ms != 0 && now_ms > due_ms;

	supervisor->looked_ms = now_ms;
	if (!is_late)
		return;
	if (now_ms >= due_ms + ABSENCE_MS)
		log_event(
		    LOG_WARN, "was_suspended", "ms=%" PRIu64, now_ms - due_ms);
	for (size_t i = 0; i < supervisor->process_count; i++) {
		uint64_t *heard_ms = &supervisor->children[i].heard_ms;

		*heard_ms += now_ms - due_ms;
		*heard_ms = u64_min(*heard_ms, now_ms);
	}
}

static void
give_up_late(struct supervisor *supervisor)
{
	const struct child *late = supervisor->children;
	char reason[120];

	while (late + 1 < supervisor->children + supervisor->child_count &&
	    (child_serves(late) || child_is_skipped(late, node_now())))
		late++;
	snprintf(reason, sizeof(reason),
	    "it was not ready in time, because of %s", late->plan->name);
	supervisor_give_up(supervisor, EX_SOFTWARE, reason);
}

/*
 * A merge of small tables or a replay may take any time. A worker that only
 * waits reports no progress, so it does not extend the trial.
 */
static uint64_t
find_trial_end_ms(const struct supervisor *supervisor)
{
	uint64_t progress_ms = supervisor->started_ms;
	uint64_t end_ms = UINT64_MAX;

	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		progress_ms = u64_max(progress_ms, child->progress_ms);
		end_ms = u64_min(end_ms, child_trial_end_ms(child));
	}
	return u64_min(
	    end_ms, progress_ms + reexec_timeout_ms(supervisor->config));
}

int
timers_run(struct supervisor *supervisor)
{
	uint64_t alive_interval_ms = notify_alive_interval_ms();
	uint64_t now_ms = node_now();
	uint64_t next_ms = now_ms + look_interval_ms(supervisor);

	forgive_absence(supervisor, now_ms);
	for (size_t i = 0; i < supervisor->process_count; i++)
		run_child_timer(
		    supervisor, &supervisor->children[i], now_ms, &next_ms);
	if (alive_interval_ms > 0) {
		if (now_ms >= supervisor->alive_due_ms) {
			notify_alive();
			supervisor->alive_due_ms = now_ms + alive_interval_ms;
		}
		next_ms = u64_min(next_ms, supervisor->alive_due_ms);
	}
	if (supervisor->state == SUPERVISOR_STARTING &&
	    reexec_is_on_trial(supervisor->reexec)) {
		uint64_t due_ms = find_trial_end_ms(supervisor);

		reexec_renew_guard();
		if (now_ms >= due_ms)
			give_up_late(supervisor);
		else if (due_ms < next_ms)
			next_ms = due_ms;
	}
	if (supervisor->state == SUPERVISOR_STOPPING &&
	    !supervisor->is_killing) {
		if (now_ms >= supervisor->kill_ms)
			supervisor_kill_all(supervisor);
		else if (supervisor->kill_ms < next_ms)
			next_ms = supervisor->kill_ms;
	}
	if (supervisor->is_stop_announced)
		next_ms = u64_min(next_ms,
		    stop_notice_delay_end_ms(supervisor->children,
			supervisor->process_count, node_now()));
	now_ms = node_now();
	return next_ms > now_ms ? (int)(next_ms - now_ms) : 0;
}
