#include "kvctl/connect/store_rule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/client/client.h"
#include "config/environment.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/verbs.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/client_config.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/endpoint_match.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/connect/same_store.h"

#define SUPERVISOR_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 1000)
#define REMEDY "choose one with --data-dir or --endpoint"

/* The node in ./data, or the installed service. */
struct candidate {
	char name[PATH_BYTES_MAX];
	bool is_named; /* by KVSTORE_DATA_DIR */
	bool exists;
	bool is_stopped;
	bool qualifies; /* it runs, and this user may operate it */
	struct local_node node;
};

struct choice {
	const struct kvctl *kvctl;
	struct candidate directory;
	struct candidate service;
	const struct candidate *running; /* one that qualifies; or NULL */
	/* Why there is no choice. It may be longer than a struct error. */
	struct buffer refusal;
};

enum store_use
store_rule_use(const struct verb *verb)
{
	/* The last one's --data-dir names a crashed node's files. */
	if (!verb_has_option(verb, OPTION_DATA_DIR) ||
	    verb->run == kvctl_completion || verb->run == kvctl_backup_restore)
		return STORE_UNUSED;
	if (!verb_has_option(verb, OPTION_ENDPOINT))
		return STORE_BY_LOCAL_NODE;
	/* A health check must not report another member's state. */
	return verb->run == kvctl_status || verb->run == kvctl_doctor ||
		verb->run == kvctl_cluster_status ||
		verb->run == kvctl_worker_list || verb->run == kvctl_index_list
	    ? STORE_BY_EITHER
	    : STORE_BY_ENDPOINT;
}

static void
ask_supervisor(const struct kvctl *kvctl, struct candidate *candidate)
{
	struct local_node *node = &candidate->node;
	struct error ignored;
	enum status status = control_ask_at(node->runtime,
	    u64_min(kvctl->timeout_ms, SUPERVISOR_TIMEOUT_MS), "status",
	    &node->status, &ignored);

	candidate->is_stopped = status == STATUS_UNAVAILABLE;
	candidate->qualifies = status == STATUS_OK || status == STATUS_UNKNOWN;
}

static void
examine_directory(const struct kvctl *kvctl, struct candidate *candidate)
{
	struct error ignored;
	enum status status = control_read_runtime(
	    control_default_directory(), candidate->node.runtime, &ignored);

	candidate->node.directory = control_default_directory();
	candidate->is_named = control_has_directory_variable();
	snprintf(candidate->name, sizeof(candidate->name), "the node in %s",
	    candidate->node.directory);
	candidate->exists = status == STATUS_OK || status == STATUS_UNAVAILABLE;
	candidate->is_stopped = status == STATUS_UNAVAILABLE;
	if (status == STATUS_OK)
		ask_supervisor(kvctl, candidate);
}

static void
examine_service(const struct kvctl *kvctl, struct candidate *candidate)
{
	struct local_node *node = &candidate->node;

	snprintf(
	    candidate->name, sizeof(candidate->name), "the installed service");
	candidate->exists = path_exists(CONTROL_RUNTIME_DIR_SYSTEM) ||
	    path_exists(CONTROL_DATA_DIR_SYSTEM);
	snprintf(node->runtime, PATH_BYTES_MAX, CONTROL_RUNTIME_DIR_SYSTEM);
	if (candidate->exists)
		ask_supervisor(kvctl, candidate);
	node->directory = node->status != NULL
	    ? field_text(node->status, "data_dir")
	    : CONTROL_DATA_DIR_SYSTEM;
}

/* The package's units name their service so, wherever its data is. */
static bool
is_called_by_unit(void)
{
	const char *runtime = getenv("RUNTIME_DIRECTORY");

	return runtime != NULL &&
	    strcmp(runtime, CONTROL_RUNTIME_DIR_SYSTEM) == 0;
}

static enum exit_code
choose_local_node(struct choice *choice)
{
	struct candidate *directory = &choice->directory;
	struct candidate *service = &choice->service;

	if (!is_called_by_unit())
		examine_directory(choice->kvctl, directory);
	examine_service(choice->kvctl, service);
	service->exists |= is_called_by_unit();
	if (directory->qualifies)
		choice->running = directory;
	else if (service->qualifies)
		choice->running = service;
	if (!directory->qualifies || !service->qualifies ||
	    same_store_has_nodes(&directory->node, &service->node))
		return EXIT_DONE;
	buffer_printf(&choice->refusal,
	    "%s and %s (%s) are different stores; " REMEDY, directory->name,
	    service->name, service->node.directory);
	return EXIT_MISUSED;
}

/* Takes the endpoints of the variable or the file, if there are any. */
static enum exit_code
take_configured_endpoints(struct choice *choice)
{
	struct client_config config;
	struct error err;
	enum status status =
	    client_config_load_endpoint(!is_called_by_unit(), &config, &err);
	const char *origin = config.values[CLIENT_ENDPOINT].origin;
	const char *text = client_config_text(&config, CLIENT_ENDPOINT);

	if (status != STATUS_OK)
		buffer_printf(&choice->refusal, "%s", err.text);
	else if (text != NULL)
		chosen_store_set_endpoints(text, ENDPOINT_OF_USER, origin);
	client_config_deinit(&config);
	return status == STATUS_OK ? EXIT_DONE : EXIT_MISUSED;
}

static bool
default_port_qualifies(const struct choice *choice)
{
	if (is_called_by_unit())
		return false;
	/* Without a rival, the verb's own connection shows what is there. */
	if (choice->running == NULL &&
	    store_rule_use(choice->kvctl->verb) == STORE_BY_ENDPOINT)
		return true;
	return node_client_find_port_owner(CLIENT_ENDPOINT_DEFAULT) ==
	    PORT_OF_NODE;
}

/* Takes the default port, or else the running node's. */
static void
take_port_of_this_host(const struct choice *choice)
{
	const char *port = choice->running != NULL
	    ? control_find_port(choice->running->node.status)
	    : NULL;

	if (port != NULL && endpoint_match_text(CLIENT_ENDPOINT_DEFAULT, port))
		chosen_store_set_local_port(CLIENT_ENDPOINT_DEFAULT);
	else if (default_port_qualifies(choice))
		chosen_store_set_endpoints(
		    CLIENT_ENDPOINT_DEFAULT, ENDPOINT_OF_DEFAULT, "default");
	else
		chosen_store_set_local_port(port);
}

static enum exit_code
compare_with_endpoints(struct choice *choice)
{
	const struct candidate *running = choice->running;
	struct error err;

	if (same_store_check_endpoints(choice->kvctl, &running->node, &err) ==
	    STATUS_OK)
		return EXIT_DONE;
	buffer_printf(&choice->refusal, "%s and the endpoint %s (%s) ",
	    running->name, chosen_store.endpoints, chosen_store.origin);
	if (err.code == STATUS_CONFLICT)
		buffer_printf(
		    &choice->refusal, "are different stores; " REMEDY);
	else
		buffer_printf(&choice->refusal,
		    "may be different stores (%s); " REMEDY, err.text);
	return err.code == STATUS_CONFLICT || err.code == STATUS_INVALID
	    ? EXIT_MISUSED
	    : EXIT_UNREACHABLE;
}

static enum exit_code
choose_store(struct choice *choice)
{
	enum exit_code code = choose_local_node(choice);

	chosen_store_set_local_port(NULL);
	if (code == EXIT_DONE)
		code = take_configured_endpoints(choice);
	if (code != EXIT_DONE)
		return code;
	/* No other node of this host replaces one that the user has named. */
	if (chosen_store.endpoints == NULL && choice->directory.is_named &&
	    !choice->directory.qualifies) {
		choice->running = NULL;
		return EXIT_DONE;
	}
	if (chosen_store.endpoints == NULL)
		take_port_of_this_host(choice);
	/* kvctl config only shows the settings, and so logs in nowhere. */
	return choice->running != NULL &&
		choice->kvctl->verb->run != kvctl_config &&
		chosen_store.source != ENDPOINT_OF_LOCAL_NODE
	    ? compare_with_endpoints(choice)
	    : EXIT_DONE;
}

/*
 * Decides how the verb reaches the chosen store. A verb for one node stays with
 * a local node that is stopped, and fails there.
 */
static void
choose_route(const struct choice *choice)
{
	enum store_use use = store_rule_use(choice->kvctl->verb);
	const struct candidate *local =
	    choice->directory.exists || choice->directory.is_named
	    ? &choice->directory
	    : &choice->service;

	chosen_store.is_remote = use == STORE_BY_ENDPOINT ||
	    (use == STORE_BY_EITHER && !local->exists &&
		chosen_store.endpoints != NULL);
	if (chosen_store.is_remote && choice->running != NULL)
		local = choice->running;
	chosen_store.is_service = local == &choice->service &&
	    (local->qualifies || is_called_by_unit());
	chosen_store.is_provisional = !local->qualifies;
	if (chosen_store.is_remote || chosen_store.endpoints == NULL)
		return;
	if (!local->exists)
		kvctl_note("this verb needs a node on this host, and cannot "
			   "use the endpoint %s (%s)",
		    chosen_store.endpoints, chosen_store.origin);
	else if (local->is_stopped)
		kvctl_note("this verb is for %s, which is not running; the "
			   "verbs for keys use the endpoint %s (%s)",
		    local->name, chosen_store.endpoints, chosen_store.origin);
}

static void
choice_deinit(struct choice *choice)
{
	json_decref(choice->directory.node.status);
	json_decref(choice->service.node.status);
	buffer_deinit(&choice->refusal);
}

/* Returns false if the command line names no store. */
static bool
apply_options(const struct kvctl *kvctl)
{
	const char *endpoints = kvctl->arguments->options[OPTION_ENDPOINT];

	if (endpoints != NULL)
		chosen_store_set_endpoints(
		    endpoints, ENDPOINT_OF_USER, option_name(OPTION_ENDPOINT));
	chosen_store.is_remote = endpoints != NULL;
	return endpoints != NULL || kvctl->data_dir != NULL;
}

/* The variables for TLS and buckets begin with KVCTL_, which invites this. */
static enum status
check_variables(struct error *err)
{
	static const char *const slips[] = {
	    "KVCTL_ENDPOINT", "KVCTL_ENDPOINTS", "KVCTL_DATA_DIR"};

	for (size_t i = 0; i < sizeof(slips) / sizeof(slips[0]); i++) {
		const char *value = getenv(slips[i]);

		if (value != NULL && value[0] != '\0')
			return error_set(err, STATUS_INVALID,
			    "%s is not a setting; " CLIENT_ENDPOINT_VARIABLE
			    " or KVSTORE_DATA_DIR chooses the store",
			    slips[i]);
	}
	return environment_check_names(environ, err);
}

enum exit_code
store_rule_apply(const struct kvctl *kvctl)
{
	struct choice choice = {.kvctl = kvctl};
	enum exit_code code;
	struct error err;

	if (store_rule_use(kvctl->verb) == STORE_UNUSED)
		return EXIT_DONE;
	if (check_variables(&err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	if (apply_options(kvctl))
		return EXIT_DONE;
	code = choose_store(&choice);
	if (code == EXIT_DONE)
		choose_route(&choice);
	else
		(void)kvctl_say(code, "%.*s", (int)buffer_size(&choice.refusal),
		    (const char *)choice.refusal.data);
	choice_deinit(&choice);
	return code;
}

enum status
store_rule_confirm(const struct kvctl *kvctl, struct error *err)
{
	struct choice choice = {.kvctl = kvctl};
	enum status status;
	json_t *node;

	if (!chosen_store.is_provisional)
		return STATUS_OK;
	status = control_ask(kvctl, "status", &node, err);
	json_decref(node);
	if (status != STATUS_OK)
		return status;
	if (choose_store(&choice) == EXIT_DONE)
		choose_route(&choice);
	else
		status = error_set(err, STATUS_CONFLICT, "%.*s",
		    (int)buffer_size(&choice.refusal),
		    (const char *)choice.refusal.data);
	node_client_close(*kvctl->node);
	*kvctl->node = NULL;
	choice_deinit(&choice);
	return status;
}
