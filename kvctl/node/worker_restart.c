/* kvctl worker restart: restarts workers one by one, and waits for each. */
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/connections_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/control.h"

#define NAME_BYTES_MAX 128
#define POLL_MS 10
/* A store may take long to stop, and to recover. */
#define RESTART_TIMEOUT_MS 120000

/* Returns true if `name` is the worker's own name, or that of its kind. */
static bool
is_named(const json_t *worker, const char *name)
{
	if (strcmp(name, "frontend") == 0)
		return field_is(worker, "role", "http") ||
		    field_is(worker, "role", "tcp");
	return field_is(worker, "name", name) || field_is(worker, "role", name);
}

static enum status
request_restart(const struct kvctl *kvctl, const char *name, struct error *err)
{
	char request[NAME_BYTES_MAX + 32];
	json_t *reply;

	snprintf(request, sizeof(request), "worker restart %s", name);
	if (control_ask(kvctl, request, &reply, err) != STATUS_OK)
		return err->code;
	json_decref(reply);
	return STATUS_OK;
}

/* Sets *out to the worker's present row, which the caller releases. */
static enum status
ask_worker(const struct kvctl *kvctl, const char *name, json_t **out,
    struct error *err)
{
	json_t *worker;
	json_t *reply;
	size_t i;

	*out = NULL;
	if (control_ask(kvctl, "worker list", &reply, err) != STATUS_OK)
		return err->code;
	json_array_foreach(json_object_get(reply, "workers"), i, worker)
	{
		if (field_is(worker, "name", name))
			*out = json_incref(worker);
	}
	json_decref(reply);
	return STATUS_OK;
}

/* Returns BUSY until the process that follows `before` is ready, or failed. */
static enum status
check_restart(const json_t *before, const json_t *now, struct error *err)
{
	bool former_serves =
	    field_is(json_object_get(now, "former"), "state", "ready");

	if (field_number(now, "restarts") <= field_number(before, "restarts"))
		return STATUS_BUSY;
	if (field_is(now, "state", "waiting"))
		return error_set(err, STATUS_INVALID,
		    "%s failed to start (%s); the server's log has the reason, "
		    "and the server keeps retrying%s",
		    field_text(now, "name"), field_text(now, "last_exit"),
		    former_serves ? " while the old process serves" : "");
	return field_is(now, "state", "ready") ? STATUS_OK : STATUS_BUSY;
}

static json_int_t
count_since(const json_t *before, const json_t *now, const char *name)
{
	return field_number(json_object_get(now, "connections"), name) -
	    field_number(json_object_get(before, "connections"), name);
}

/* The counts are known once the old process has exited. */
static void
print_restart(const struct kvctl *kvctl, const json_t *before, json_t *now)
{
	json_t *result = json_pack("{s:s}", "name", field_text(now, "name"));

	if (json_object_get(now, "former") != NULL)
		kvctl_shortfall("the old process of %s still serves some "
				"connections; %s shows it until it has exited",
		    field_text(now, "name"), ADVICE("worker list -o json"));
	else if (json_object_get(now, "connections") != NULL)
		json_object_set_new(result, "connections",
		    json_pack("{s:I, s:I}", "passed",
			count_since(before, now, "passed"), "closed",
			count_since(before, now, "closed")));
	if (kvctl->is_json) {
		output_json(result);
		return;
	}
	printf("restarted: %s\n", field_text(now, "name"));
	connections_text_print(
	    stdout, "  ", json_object_get(result, "connections"), false);
	(void)fflush(stdout);
	json_decref(result);
}

static enum status
restart(const struct kvctl *kvctl, const json_t *before, struct error *err)
{
	const char *name = field_text(before, "name");
	uint64_t end_ms = moment_ms() +
	    (arguments_has(kvctl->arguments, OPTION_TIMEOUT)
		    ? kvctl->timeout_ms
		    : RESTART_TIMEOUT_MS);
	enum status status = request_restart(kvctl, name, err);
	json_t *now = NULL;

	while (status == STATUS_OK &&
	    (status = ask_worker(kvctl, name, &now, err)) == STATUS_OK) {
		bool is_late = moment_ms() >= end_ms;

		status = check_restart(before, now, err);
		if (status == STATUS_OK &&
		    (is_late || json_object_get(now, "former") == NULL)) {
			print_restart(kvctl, before, now);
			break;
		}
		if (status == STATUS_BUSY)
			status = !is_late ? STATUS_OK
					  : error_set(err, STATUS_UNKNOWN,
						"%s is not ready yet, and its "
						"restart continues; see %s",
						name, ADVICE("worker list"));
		json_decref(now);
		now = NULL;
		sleep_ms(POLL_MS);
	}
	json_decref(now);
	return status;
}

enum exit_code
kvctl_worker_restart(const struct kvctl *kvctl)
{
	const char *name = kvctl->words[0];
	enum status status = STATUS_OK;
	bool is_known = false;
	struct error err;
	json_t *worker;
	json_t *reply;
	size_t i;

	if (strlen(name) > NAME_BYTES_MAX || strpbrk(name, " \r\n") != NULL)
		return kvctl_say(EXIT_REFUSED, "no such worker");
	if (control_ask(kvctl, "worker list", &reply, &err) != STATUS_OK)
		return kvctl_fail(&err);
	json_array_foreach(json_object_get(reply, "workers"), i, worker)
	{
		if (status != STATUS_OK || !is_named(worker, name))
			continue;
		is_known = true;
		status = restart(kvctl, worker, &err);
	}
	json_decref(reply);
	/* The server's refusal lists the valid names. */
	if (!is_known)
		status = request_restart(kvctl, name, &err);
	return status == STATUS_OK ? EXIT_DONE : kvctl_fail(&err);
}
