#include "supervisor/trial.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "config/config.h"
#include "supervisor/answer.h"
#include "supervisor/configuration.h"
#include "supervisor/node.h"
#include "supervisor/reexec.h"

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

void
trial_begin(struct supervisor *supervisor, struct config *config,
    struct plan *plan, const bool concerns[PLAN_WORKERS_MAX], int client,
    struct slice answer)
{
	struct trial *trial = &supervisor->trial;

	CHECK(trial->state == TRIAL_NONE);
	trial->state = TRIAL_TRYING;
	trial->config = supervisor->config;
	trial->reloaded = supervisor->reloaded;
	trial->client = client;
	buffer_append_slice(&trial->answer, answer);
	supervisor->reloaded = config;
	use_config(supervisor, config);
	programs_renew(&supervisor->programs, &trial->programs);
	plan_replace(supervisor->plan, plan);
	memcpy(trial->concerns, concerns, sizeof(trial->concerns));
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (concerns[i])
			supervisor_restart(
			    supervisor, &supervisor->children[i]);
}

/* The first one counts, and why. */
static void
note_failure(struct trial *trial, const struct child *child, const char *how)
{
	if (trial->failed != NULL)
		return;
	trial->failed = child;
	if (trial->state == TRIAL_TRYING)
		snprintf(trial->reason, sizeof(trial->reason),
		    "%s failed to start (%s); see the log for the reason",
		    child->plan->name, how);
}

void
trial_on_failure(struct supervisor *supervisor, const struct child *child)
{
	if (supervisor->trial.concerns[child - supervisor->children])
		note_failure(&supervisor->trial, child, child->last_exit);
}

/* A worker has as long to start as all of a new program. */
static void
look_for_late(struct supervisor *supervisor)
{
	uint64_t now_ms = node_now();
	uint64_t patience_ms = reexec_timeout_ms(supervisor->config);

	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		if (supervisor->trial.concerns[i] &&
		    child->state == CHILD_STARTING &&
		    now_ms >= child->started_ms + patience_ms)
			note_failure(&supervisor->trial, child,
			    "it was not ready in time");
	}
}

/* Returns true if all new workers serve and no old process is left. */
static bool
is_settled(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		if (supervisor->trial.concerns[i] &&
		    (child->state != CHILD_READY || child->asks_restart ||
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
	struct trial *trial = &supervisor->trial;
	uint64_t now_ms = node_now();
	struct programs failed = supervisor->programs;

	log_event(LOG_ERROR, "reload_failed",
	    "text=\"rolling back to the previous settings and binaries\" "
	    "reason=\"%s\"",
	    trial->reason);
	trial->state = TRIAL_RETURNING;
	trial->failed = NULL;
	use_config(supervisor, trial->config);
	configuration_close(supervisor->reloaded);
	supervisor->reloaded = trial->reloaded;
	trial->reloaded = NULL;
	supervisor->programs = trial->programs;
	trial->programs = failed;
	plan_replace(supervisor->plan, supervisor_make_plan(supervisor));
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		if (!trial->concerns[i])
			continue;
		/* A starting worker has no clients, so do not wait for it. */
		if (child->state == CHILD_STARTING)
			child_stop(child, true, now_ms, now_ms);
		else
			supervisor_restart(supervisor, child);
	}
}

static void
reply_to_client(struct trial *trial)
{
	struct buffer text = {0};
	char reason[sizeof(trial->reason) + 160];

	if (trial->state == TRIAL_TRYING) {
		buffer_append_slice(&text, buffer_slice(&trial->answer));
	} else {
		snprintf(reason, sizeof(reason), "nothing was changed: %s",
		    trial->reason);
		if (trial->failed != NULL && !child_serves(trial->failed))
			snprintf(reason + strlen(reason),
			    sizeof(reason) - strlen(reason),
			    "; %s has not recovered yet",
			    trial->failed->plan->name);
		answer_refuse(&text, reason);
	}
	buffer_append_byte(&text, '\n');
	if (trial->client >= 0)
		(void)send(trial->client, text.data, text.end,
		    MSG_NOSIGNAL | MSG_DONTWAIT);
	buffer_deinit(&text);
}

bool
trial_watch(struct supervisor *supervisor)
{
	struct trial *trial = &supervisor->trial;
	bool is_asked_again = trial->is_asked_again;

	if (trial->state == TRIAL_NONE ||
	    supervisor->state != SUPERVISOR_SERVING)
		return false;
	look_for_late(supervisor);
	if (trial->state == TRIAL_TRYING && trial->failed != NULL) {
		go_back(supervisor);
		return false;
	}
	if (trial->failed == NULL && !is_settled(supervisor))
		return false;
	if (trial->state == TRIAL_TRYING)
		log_event(
		    LOG_INFO, "reloaded", "text=\"the changes are in effect\"");
	reply_to_client(trial);
	trial_deinit(trial);
	*trial = (struct trial){.client = -1};
	return is_asked_again;
}

const struct config *
trial_config(const struct supervisor *supervisor)
{
	return supervisor->trial.state == TRIAL_TRYING
	    ? supervisor->trial.config
	    : supervisor->config;
}

void
trial_deinit(struct trial *trial)
{
	configuration_close(trial->reloaded);
	programs_close(&trial->programs);
	buffer_deinit(&trial->answer);
	if (trial->client >= 0)
		close(trial->client);
}
