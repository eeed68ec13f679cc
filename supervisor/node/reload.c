#include "supervisor/node/reload.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/log/log.h"
#include "common/os/path.h"
#include "common/os/read_right.h"
#include "config/arguments.h"
#include "config/config.h"
#include "config/drop_ins.h"
#include "supervisor/node/answer.h"
#include "supervisor/node/changes.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reexec.h"
#include "supervisor/node/release_change.h"
#include "supervisor/plan/configuration.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/resources/runtime_directory.h"
#include "supervisor/workers/count_request.h"
#include "supervisor/workers/live_settings.h"

struct reload {
	struct supervisor *supervisor;
	struct config *next;
	struct plan *plan;
	enum worker_change changes[PLAN_WORKERS_MAX];
	struct unapplied unapplied;
	uint64_t password_mark; /* named_files_password_mark() */
	bool has_new_password; /* in its file */
	int *client;
	struct buffer *answer;
};

static bool
is_same(const struct buffer *a, const struct buffer *b)
{
	return slice_equal(buffer_slice(a), buffer_slice(b));
}

static enum worker_change
find_change(const struct reload *reload, const struct child *child,
    const struct worker_plan *next)
{
	if (programs_is_replaced(&reload->supervisor->programs,
		roles[child->plan->role].program))
		return WORKER_RESTARTED;
	if (is_same(&child->plan->settings, &next->settings) &&
	    !(reload->has_new_password && plan_applies_password(next)))
		return WORKER_UNCHANGED;
	return child->state == CHILD_READY &&
		!plan_needs_restart(child->plan, next)
	    ? WORKER_RECONFIGURED
	    : WORKER_RESTARTED;
}

/* Appends the member `name`: the workers that have this change. */
static void
list_workers(struct reload *reload, const char *name, enum worker_change wanted)
{
	const struct supervisor *supervisor = reload->supervisor;

	answer_list_begin(reload->answer, name);
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (reload->changes[i] == wanted)
			answer_list_add(
			    reload->answer, supervisor->children[i].plan->name);
	buffer_append_byte(reload->answer, ']');
}

/* Appends what a restart of these workers would do. NULL stands for all. */
static void
forecast_connections(struct supervisor *supervisor,
    const enum worker_change *changes, struct buffer *out)
{
	struct handover_totals totals = {0};

	count_request_run(supervisor->children, supervisor->process_count);
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];
		const struct connection_counts *counts =
		    child->former != NULL && child->state != CHILD_READY
		    ? &child->former->connections
		    : &child->connections;

		if (changes != NULL && changes[i] != WORKER_RESTARTED)
			continue;
		totals.passed += counts->open - counts->encrypted;
		totals.closed += counts->encrypted;
	}
	reload_outcome_print_totals(totals, out);
}

static void
list_missing(const struct programs *programs, struct buffer *out)
{
	if (path_exists(programs->start_path))
		return;
	answer_list_begin(out, "missing");
	answer_list_add(out, programs->start_path);
	buffer_append_byte(out, ']');
}

static void
plan_workers(struct reload *reload)
{
	struct supervisor *supervisor = reload->supervisor;
	const struct config *before = supervisor->config;

	supervisor->config = reload->next;
	reload->plan = supervisor_make_plan(supervisor);
	supervisor->config = before;
	for (size_t i = 0; i < supervisor->child_count; i++)
		reload->changes[i] = find_change(reload,
		    &supervisor->children[i], &reload->plan->workers[i]);
}

static void
run(struct reload *reload, bool is_dry)
{
	struct supervisor *supervisor = reload->supervisor;

	buffer_printf(reload->answer, "{\"ok\":true,\"dry_run\":%s",
	    is_dry ? "true" : "false");
	changes_list(supervisor->config, reload->next, &reload->unapplied,
	    reload->has_new_password, reload->answer);
	list_workers(reload, "workers", WORKER_RESTARTED);
	list_workers(reload, "reconfigured", WORKER_RECONFIGURED);
	list_missing(&supervisor->programs, reload->answer);
	if (is_dry) {
		forecast_connections(
		    supervisor, reload->changes, reload->answer);
		buffer_append_byte(reload->answer, '}');
		plan_close(reload->plan);
		configuration_close(reload->next);
		return;
	}
	changes_log_settings(
	    supervisor->config, reload->next, reload->has_new_password);
	supervisor->attempt.unapplied = reload->unapplied;
	supervisor->attempt.password_mark = reload->password_mark;
	attempt_begin(supervisor, reload->next, reload->plan, reload->changes,
	    *reload->client, buffer_slice(reload->answer));
	*reload->client = -1;
}

/* False, and why: then nothing has changed. */
static bool
read_configuration(struct reload *reload, struct error *err)
{
	const struct reexec *reexec = reload->supervisor->reexec;
	struct arguments arguments;
	int exit_code;

	read_right_use(true);
	exit_code = configuration_load(reload->next, reexec->argument_count,
	    reexec->arguments, &arguments, err);
	read_right_use(false);
	return exit_code == EXIT_SUCCESS &&
	    changes_keep_fixed(reload->supervisor->config, reload->next,
		reload->unapplied.waits, err) == STATUS_OK;
}

static enum status
check_is_open(void *context, const char *path, struct error *err)
{
	return named_files_copied_ns(path) != 0
	    ? error_set(err, STATUS_IO, "only root can read %.200s", path)
	    : STATUS_OK;
}

/*
 * Whether this process alone may read what it needs, since root has started it:
 * another program in its place could not.
 */
static bool
is_irreplaceable(const struct supervisor *supervisor)
{
	const struct reexec *reexec = supervisor->reexec;
	const char *file =
	    configuration_file(reexec->argument_count, reexec->arguments);
	uint64_t copied_ns[CONFIG_KEY_COUNT];
	struct error unsaid;

	named_files_find_copied(supervisor->config, copied_ns);
	for (int i = 0; i < CONFIG_KEY_COUNT; i++)
		if (copied_ns[i] != 0)
			return true;
	return file != NULL &&
	    drop_ins_list(file, check_is_open, NULL, &unsaid) != STATUS_OK;
}

/* In a process of its own: nothing that others write is parsed in this one. */
static enum status
check_files(struct supervisor *supervisor, struct error *err)
{
	struct buffer changes = {0};
	enum status status = reexec_check_config(supervisor,
	    programs_find(&supervisor->programs, PROGRAM_SERVER), &changes,
	    err);

	buffer_deinit(&changes);
	return status;
}

/* A running node may lose its file, but a mistyped path must not pass. */
static enum status
check_password_file(struct reload *reload, struct error *err)
{
	const struct supervisor *supervisor = reload->supervisor;
	const struct config *next = reload->next;

	reload->password_mark = named_files_password_mark(next);
	reload->has_new_password = reload->password_mark != 0 &&
	    reload->password_mark != supervisor->password_mark;
	if (config_is(next, CONFIG_PASSWORD_FILE, "none") ||
	    config_is_same(supervisor->config, next, CONFIG_PASSWORD_FILE) ||
	    named_files_check_regular(
		config_text(next, CONFIG_PASSWORD_FILE), err) == STATUS_OK)
		return STATUS_OK;
	return error_wrap(err, "auth.password_file");
}

/* Finds what would otherwise show only after the old workers have stopped. */
static enum status
check_programs(
    const struct supervisor *supervisor, bool may_be_missing, struct error *err)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		const struct child *child = &supervisor->children[i];
		const char *name = roles[child->plan->role].program;
		int fd = programs_open_installed(&supervisor->programs, name);
		enum status status = program_check(fd, err);

		if (fd >= 0)
			close(fd);
		if (status != STATUS_OK && child_serves(child) &&
		    (fd >= 0 || !may_be_missing))
			return error_wrap(err,
			    "%s cannot start from the installed program %s",
			    child->plan->name, name);
	}
	return STATUS_OK;
}

static enum status
check_next(struct supervisor *supervisor, int next, struct buffer *changes,
    struct error *err)
{
	/* A later release may have other programs. */
	if (release_change_check_target(supervisor, next, err) != STATUS_OK ||
	    check_programs(supervisor, supervisor->reexec->is_later, err) !=
		STATUS_OK)
		return err->code;
	if (is_irreplaceable(supervisor))
		return error_set(err, STATUS_VERSION,
		    "the new server must be started by root");
	return reexec_check_config(supervisor, next, changes, err);
}

/*
 * Continues with the new server program in this process. Returns VERSION, and
 * does nothing, if that is not possible.
 */
static enum status
renew(struct supervisor *supervisor, bool is_dry, int *client,
    struct buffer *answer, struct error *err)
{
	struct buffer text = {0};
	char path[PATH_BYTES_MAX];
	int next;

	programs_find_server(&supervisor->programs, path);
	next = open(path, O_PATH | O_CLOEXEC);
	if (next < 0)
		return error_set_errno(err, errno, "open %.200s", path);
	buffer_printf(
	    &text, "{\"ok\":true,\"dry_run\":%s", is_dry ? "true" : "false");
	if (check_next(supervisor, next, &text, err) != STATUS_OK) {
		close(next);
		buffer_deinit(&text);
		return err->code;
	}
	if (supervisor->reexec->is_rollback)
		buffer_printf(&text, ",\"rollback\":\"" VERSION_PREVIOUS "\"");
	answer_list_begin(&text, "workers");
	answer_list_add(&text, PROGRAM_SERVER);
	for (size_t i = 0; i < supervisor->child_count; i++)
		answer_list_add(&text, supervisor->children[i].plan->name);
	buffer_append_byte(&text, ']');
	if (is_dry) {
		forecast_connections(supervisor, NULL, &text);
		buffer_append_byte(&text, '}');
		buffer_append_slice(answer, buffer_slice(&text));
		close(next);
	} else {
		reexec_prepare(supervisor, next, *client, buffer_slice(&text));
		*client = -1;
		supervisor_stop(supervisor, EXIT_FAILURE);
	}
	buffer_deinit(&text);
	return STATUS_OK;
}

static void
refuse(struct supervisor *supervisor, bool is_dry, struct buffer *answer,
    const struct error *err)
{
	if (!is_dry && err->code != STATUS_BUSY)
		reload_outcome_fail(&supervisor->outcome, err->text);
	log_event(LOG_ERROR, "reload_refused",
	    "text=\"nothing was changed\" reason=\"%s\"", err->text);
	answer_refuse(answer, err->text);
}

/*
 * A link that was switched to a wrong name must not pass for no change. New
 * settings and renewed files apply all the same.
 */
static enum status
check_start_path(const struct reload *reload, struct error *err)
{
	const struct supervisor *supervisor = reload->supervisor;
	const char *path = supervisor->programs.start_path;

	for (enum config_key i = 0; i < CONFIG_KEY_COUNT; i++)
		if (strcmp(config_text(supervisor->config, i),
			config_text(reload->next, i)) != 0)
			return STATUS_OK;
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (!is_same(&supervisor->children[i].plan->settings,
			&reload->plan->workers[i].settings))
			return STATUS_OK;
	return path_exists(path)
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "the server was started as %.180s, which no longer exists",
		  path);
}

/* Keeps the same server program, and applies the configuration it read. */
static void
reload(struct supervisor *supervisor, bool is_dry, bool server_waits,
    int *client, struct buffer *answer)
{
	struct reload reload = {.supervisor = supervisor,
	    .next = mem_new(sizeof(*reload.next)),
	    .unapplied = {.server_waits = server_waits},
	    .client = client,
	    .answer = answer};
	struct error err;

	config_init(reload.next);
	if (read_configuration(&reload, &err) &&
	    check_programs(supervisor, true, &err) == STATUS_OK &&
	    check_files(supervisor, &err) == STATUS_OK &&
	    check_password_file(&reload, &err) == STATUS_OK) {
		plan_workers(&reload);
		if (check_start_path(&reload, &err) == STATUS_OK) {
			run(&reload, is_dry);
			return;
		}
		plan_close(reload.plan);
	}
	configuration_close(reload.next);
	refuse(supervisor, is_dry, answer, &err);
}

void
reload_run(struct supervisor *supervisor, bool is_dry, int *client,
    struct buffer *answer)
{
	bool is_new =
	    programs_is_replaced(&supervisor->programs, PROGRAM_SERVER);
	struct error err = {.code = STATUS_OK};
	enum status status = STATUS_OK;

	if (supervisor->state != SUPERVISOR_SERVING)
		status = error_set(&err, STATUS_BUSY,
		    "the server is starting or stopping: try again");
	else if (!is_dry && supervisor->attempt.state != ATTEMPT_NONE)
		status = error_set(&err, STATUS_BUSY,
		    "another reload is in progress: try again");
	else if (is_new)
		status = renew(supervisor, is_dry, client, answer, &err);
	if (status == STATUS_VERSION || (status == STATUS_OK && !is_new))
		reload(supervisor, is_dry, is_new, client, answer);
	else if (status != STATUS_OK)
		refuse(supervisor, is_dry, answer, &err);
}

void
reload_run_queued(struct supervisor *supervisor)
{
	struct buffer answer = {0};

	if (!supervisor->is_reload_queued ||
	    supervisor->state != SUPERVISOR_SERVING ||
	    supervisor->attempt.state != ATTEMPT_NONE)
		return;
	supervisor->is_reload_queued = false;
	reload_run(supervisor, false, &(int){-1}, &answer);
	buffer_deinit(&answer);
}

void
reload_without_client(struct supervisor *supervisor)
{
	supervisor->is_reload_queued = true;
	reload_run_queued(supervisor);
}
