#include "supervisor/node/file_reports.h"

#include <stdio.h>
#include <string.h>

#include "common/codec/json_text.h"
#include "common/os/file.h"
#include "common/store/store_layout.h"
#include "config/config.h"
#include "supervisor/node/node.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/resources/runtime_directory.h"
#include "supervisor/workers/live_settings.h"

/* By setting. */
struct verdicts {
	bool is_needed[CONFIG_KEY_COUNT]; /* a worker uses its content */
	const struct file_verdict *refusals[CONFIG_KEY_COUNT]; /* or NULL */
};

struct refusal {
	const char *path;
	char reason[ERROR_TEXT_BYTES_MAX];
	bool needs_reload; /* only root can read it, so no worker watches it */
};

/* Until a new process serves, the report of the previous one stands. */
static const struct file_report *
find_report(const struct child *child)
{
	return child->state != CHILD_READY && child_serves(child)
	    ? &child->former->file_report
	    : &child->file_report;
}

static void
add_verdicts(const struct child *child, struct verdicts *out)
{
	for (size_t i = 0; i < child->plan->file_count; i++) {
		const struct plan_file *file = &child->plan->files[i];
		const struct file_verdict *verdict =
		    file_copies_find_verdict(find_report(child), file);
		const struct file_verdict **refusal =
		    &out->refusals[file->setting];

		if (verdict == NULL)
			continue;
		if (verdict->has_content)
			out->is_needed[file->setting] = true;
		if (verdict->refusal[0] != '\0' && *refusal == NULL)
			*refusal = verdict;
	}
}

static void
collect_verdicts(const struct supervisor *supervisor, struct verdicts *out)
{
	*out = (struct verdicts){0};
	for (size_t i = 0; i < supervisor->child_count; i++)
		add_verdicts(&supervisor->children[i], out);
}

static void
describe_refusal(const struct config *config, enum config_key setting,
    const struct file_verdict *verdict, struct refusal *out)
{
	struct error err;

	out->path = config_text(config, setting);
	out->needs_reload = named_files_is_hidden(out->path) &&
	    !named_files_is_revocable(setting);
	/* A worker that was given a copy cannot tell that the file is gone. */
	if (named_files_check_regular(out->path, &err) == STATUS_NOT_FOUND)
		snprintf(out->reason, sizeof(out->reason), "no such file");
	else
		snprintf(out->reason, sizeof(out->reason), "%.*s",
		    ERROR_TEXT_BYTES_MAX - 1, verdict->refusal);
}

/* Logs the changes, and lists the settings whose files are refused. */
static void
list_faults(struct supervisor *supervisor, const struct verdicts *verdicts,
    struct buffer *list)
{
	for (enum config_key i = 0; i < CONFIG_KEY_COUNT; i++) {
		const char *name = schema_key(i)->path;
		bool is_refused = verdicts->refusals[i] != NULL;
		struct refusal refusal = {0};

		if (is_refused) {
			describe_refusal(supervisor->config, i,
			    verdicts->refusals[i], &refusal);
			buffer_printf(list, "%s\n", name);
		}
		if (is_refused == supervisor->is_file_refused[i])
			continue;
		supervisor->is_file_refused[i] = is_refused;
		supervisor->are_refusals_written = false;
		if (is_refused)
			log_event(LOG_WARN, "file_refused",
			    "setting=%s path=\"%s\" reason=\"%s\"", name,
			    refusal.path, refusal.reason);
		else
			log_event(
			    LOG_INFO, "file_accepted", "setting=%s", name);
	}
}

static void
publish_faults(struct supervisor *supervisor, const struct verdicts *verdicts)
{
	char path[PATH_BYTES_MAX];
	struct buffer list = {0};
	struct error ignored;

	list_faults(supervisor, verdicts, &list);
	path_join(path, runtime_directory_path(supervisor->runtime),
	    STORE_REFUSED_FILES_NAME);
	/* The directory may have been renewed, or be full for a while. */
	if (buffer_size(&list) > 0 &&
	    (!supervisor->are_refusals_written || !path_exists(path)))
		supervisor->are_refusals_written =
		    file_put(file_system_real(), path, buffer_slice(&list),
			&ignored) == STATUS_OK;
	else if (!supervisor->are_refusals_written)
		supervisor->are_refusals_written =
		    remove(path) == 0 || !path_exists(path);
	buffer_deinit(&list);
}

/* Returns true if no worker may still ask for a copy that none reports. */
static bool
is_steady(const struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];

		if (child->plan->file_count > 0 &&
		    (child->state != CHILD_READY ||
			!child->file_report.files[0].is_used))
			return false;
	}
	return supervisor->state == SUPERVISOR_SERVING &&
	    supervisor->attempt.state == ATTEMPT_NONE;
}

/* A worker cannot see that a file of root's has been changed or removed. */
static void
renew_copies(struct supervisor *supervisor)
{
	if (supervisor->state != SUPERVISOR_SERVING ||
	    supervisor->attempt.state != ATTEMPT_NONE)
		return;
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		if (child->state == CHILD_READY &&
		    child->unconfirmed_settings == 0 &&
		    child->copies_mark !=
			live_settings_mark_copies(
			    supervisor->config, child->plan))
			live_settings_send(supervisor->config, child);
	}
}

void
file_reports_watch(struct supervisor *supervisor)
{
	struct verdicts verdicts;

	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct child *child = &supervisor->children[i];

		if (child->has_new_file_report)
			file_copies_update(&supervisor->file_copies,
			    supervisor->config, child->plan,
			    &child->file_report);
		child->has_new_file_report = false;
	}
	collect_verdicts(supervisor, &verdicts);
	if (is_steady(supervisor))
		file_copies_prune(&supervisor->file_copies, supervisor->config,
		    verdicts.is_needed);
	publish_faults(supervisor, &verdicts);
	renew_copies(supervisor);
}

void
file_reports_append(const struct supervisor *supervisor, struct buffer *json)
{
	struct verdicts verdicts;
	const char *comma = "";

	collect_verdicts(supervisor, &verdicts);
	buffer_printf(json, ",\"refused_files\":[");
	for (enum config_key i = 0; i < CONFIG_KEY_COUNT; i++) {
		struct refusal refusal;

		if (verdicts.refusals[i] == NULL)
			continue;
		describe_refusal(
		    supervisor->config, i, verdicts.refusals[i], &refusal);
		buffer_printf(
		    json, "%s{\"setting\":\"%s\"", comma, schema_key(i)->path);
		json_member_text(json, "path", refusal.path);
		json_member_text(json, "reason", refusal.reason);
		buffer_printf(json, ",\"fault\":true,\"needs_reload\":%s}",
		    refusal.needs_reload ? "true" : "false");
		comma = ",";
	}
	buffer_append_byte(json, ']');
}
