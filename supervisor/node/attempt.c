#include "supervisor/node/attempt.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/log/log.h"
#include "config/config.h"
#include "supervisor/node/answer.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reexec.h"
#include "supervisor/plan/configuration.h"
#include "supervisor/resources/data_directory.h"
#include "supervisor/resources/settings_record.h"
#include "supervisor/workers/count_request.h"
#include "supervisor/workers/live_settings.h"

/* Has the server go by these settings from now on. */
static void
use_config(struct supervisor *supervisor, const struct config *config)
{
	enum log_level level;

	supervisor->config = config;
	CHECK(log_level_find(config_text(config, CONFIG_LOG_LEVEL), &level));
	log_open("server", level);
	supervisor_raise_limits(config);
	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct restart_policy *policy = &supervisor->children[i].policy;

		policy->delay_ms = config_number(config, CONFIG_RESTART_DELAY);
		policy->delay_ms_max =
		    config_number(config, CONFIG_RESTART_DELAY_MAX);
	}
}

static void
change_worker(struct supervisor *supervisor, size_t index)
{
	enum worker_change change = supervisor->attempt.changes[index];
	struct child *child = &supervisor->children[index];

	if (change != WORKER_UNCHANGED && child->state == CHILD_READY)
		child->duty = CHILD_MUST_SERVE;
	if (change == WORKER_RECONFIGURED && child->state == CHILD_READY)
		live_settings_send(supervisor->config, child);
	else if (change != WORKER_UNCHANGED)
		supervisor_restart(supervisor, child);
}

void
attempt_begin(struct supervisor *supervisor, struct config *config,
    struct plan *plan, const enum worker_change changes[PLAN_WORKERS_MAX],
    int client, struct slice answer)
{
	struct attempt *attempt = &supervisor->attempt;

	CHECK(attempt->state == ATTEMPT_NONE);
	attempt->state = ATTEMPT_RUNNING;
	attempt->config = supervisor->config;
	attempt->reloaded = supervisor->reloaded;
	attempt->client = client;
	attempt->totals =
	    supervisor_handover_totals(supervisor, HANDOVER_TOTALS_NONE);
	buffer_append_slice(&attempt->answer, answer);
	supervisor->reloaded = config;
	use_config(supervisor, config);
	programs_renew(&supervisor->programs, &attempt->programs);
	plan_replace(supervisor->plan, plan);
	memcpy(attempt->changes, changes, sizeof(attempt->changes));
	for (size_t i = 0; i < supervisor->child_count; i++)
		change_worker(supervisor, i);
}

void
attempt_restart(struct supervisor *supervisor, struct child *child)
{
	if (supervisor->attempt.state == ATTEMPT_RUNNING)
		supervisor->attempt.changes[child - supervisor->children] =
		    WORKER_RESTARTED;
	supervisor_restart(supervisor, child);
}

/* The first one counts, and why. */
static void
note_failure(
    struct attempt *attempt, const struct child *child, const char *how)
{
	if (attempt->failed != NULL || child_is_skipped(child, node_now()))
		return;
	attempt->failed = child;
	if (attempt->state == ATTEMPT_RUNNING)
		snprintf(attempt->reason, sizeof(attempt->reason),
		    "%s failed to start (%s); see the log for the reason",
		    child->plan->name, how);
}

void
attempt_on_failure(struct supervisor *supervisor, const struct child *child)
{
	if (supervisor->attempt.changes[child - supervisor->children] !=
	    WORKER_UNCHANGED)
		note_failure(&supervisor->attempt, child, child->last_exit);
}

/* A worker has as long to start as all of a new program. */
static void
look_for_late(struct supervisor *supervisor)
{
	uint64_t now_ms = node_now();
	uint64_t patience_ms = reexec_timeout_ms(supervisor->config);

	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		if (supervisor->attempt.changes[i] != WORKER_UNCHANGED &&
		    child->state == CHILD_STARTING &&
		    now_ms >= u64_max(child->started_ms, child->progress_ms) +
			    patience_ms)
			note_failure(&supervisor->attempt, child,
			    "it was not ready in time");
	}
}

static void
look_for_refusals(struct supervisor *supervisor)
{
	struct attempt *attempt = &supervisor->attempt;

	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		if (child->settings_refusal[0] != '\0' &&
		    attempt->state == ATTEMPT_RUNNING &&
		    attempt->failed == NULL) {
			attempt->failed = child;
			snprintf(attempt->reason, sizeof(attempt->reason),
			    "%s refuses the settings: %s", child->plan->name,
			    child->settings_refusal);
		}
		child->settings_refusal[0] = '\0';
	}
}

/* Returns true if all new workers serve and no old process is left. */
static bool
is_settled(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		if (supervisor->attempt.changes[i] != WORKER_UNCHANGED &&
		    !child_is_skipped(child, node_now()) &&
		    (child->state != CHILD_READY || child->asks_restart ||
			child->unconfirmed_settings > 0 ||
			(child->former != NULL &&
			    child_is_running(child->former))))
			return false;
	}
	return true;
}

/* Gives the workers what they had. */
static void
go_back(struct supervisor *supervisor)
{
	struct attempt *attempt = &supervisor->attempt;
	uint64_t now_ms = node_now();
	struct programs failed = supervisor->programs;

	log_event(LOG_ERROR, "reload_failed",
	    "text=\"rolling back to the previous settings and binaries\" "
	    "reason=\"%s\"",
	    attempt->reason);
	attempt->state = ATTEMPT_ROLLING_BACK;
	attempt->failed = NULL;
	use_config(supervisor, attempt->config);
	configuration_close(supervisor->reloaded);
	supervisor->reloaded = attempt->reloaded;
	attempt->reloaded = NULL;
	supervisor->programs = attempt->programs;
	attempt->programs = failed;
	plan_replace(supervisor->plan, supervisor_make_plan(supervisor));
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		if (attempt->changes[i] == WORKER_UNCHANGED)
			continue;
		/* A starting worker has no clients, so do not wait for it. */
		if (child->state == CHILD_STARTING)
			child_stop(child, true, now_ms, now_ms);
		else
			change_worker(supervisor, i);
	}
}

static void
succeed(struct supervisor *supervisor, struct buffer *reply)
{
	struct attempt *attempt = &supervisor->attempt;

	supervisor->unapplied = attempt->unapplied;
	supervisor->password_mark = attempt->password_mark;
	changes_log(&attempt->unapplied);
	settings_record_save(
	    data_directory_path(supervisor->data), supervisor->config);
	count_request_run(supervisor->children, supervisor->process_count);
	reload_outcome_succeed(&supervisor->outcome,
	    supervisor_handover_totals(supervisor, attempt->totals));
	buffer_append_slice(reply, buffer_slice(&attempt->answer));
	reload_outcome_print_totals(supervisor->outcome.totals, reply);
	buffer_append_byte(reply, '}');
}

static void
fail(struct supervisor *supervisor, struct buffer *reply)
{
	const struct attempt *attempt = &supervisor->attempt;
	char reason[sizeof(attempt->reason) + 200];

	snprintf(
	    reason, sizeof(reason), "nothing was changed: %s", attempt->reason);
	if (attempt->failed != NULL && !child_serves(attempt->failed))
		snprintf(reason + strlen(reason),
		    sizeof(reason) - strlen(reason),
		    "; %s has not recovered yet", attempt->failed->plan->name);
	reload_outcome_add_closed(
	    supervisor_handover_totals(supervisor, attempt->totals), reason,
	    sizeof(reason));
	reload_outcome_fail(&supervisor->outcome, reason);
	answer_refuse(reply, reason);
}

static void
finish(struct supervisor *supervisor)
{
	struct attempt *attempt = &supervisor->attempt;
	struct buffer reply = {0};

	if (attempt->state == ATTEMPT_RUNNING)
		succeed(supervisor, &reply);
	else
		fail(supervisor, &reply);
	buffer_append_byte(&reply, '\n');
	if (attempt->client >= 0)
		(void)send(attempt->client, reply.data, reply.end,
		    MSG_NOSIGNAL | MSG_DONTWAIT);
	buffer_deinit(&reply);
	for (size_t i = 0; i < supervisor->child_count; i++)
		supervisor->children[i].duty = CHILD_MAY_FAIL;
	attempt_deinit(attempt);
	*attempt = (struct attempt){.client = -1};
}

void
attempt_watch(struct supervisor *supervisor)
{
	struct attempt *attempt = &supervisor->attempt;

	if (attempt->state == ATTEMPT_NONE ||
	    supervisor->state != SUPERVISOR_SERVING)
		return;
	look_for_late(supervisor);
	look_for_refusals(supervisor);
	if (attempt->state == ATTEMPT_RUNNING && attempt->failed != NULL)
		go_back(supervisor);
	else if (attempt->failed != NULL || is_settled(supervisor))
		finish(supervisor);
}

const struct config *
attempt_config(const struct supervisor *supervisor)
{
	return supervisor->attempt.state == ATTEMPT_RUNNING
	    ? supervisor->attempt.config
	    : supervisor->config;
}

void
attempt_deinit(struct attempt *attempt)
{
	configuration_close(attempt->reloaded);
	programs_close(&attempt->programs);
	buffer_deinit(&attempt->answer);
	if (attempt->client >= 0)
		close(attempt->client);
}
