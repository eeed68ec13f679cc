#include "supervisor/control/requests.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/version.h"
#include "common/codec/json_text.h"
#include "common/log/log.h"
#include "common/os/host.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "common/worker/control_message.h"
#include "config/config.h"
#include "supervisor/node/answer.h"
#include "supervisor/node/file_reports.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reload.h"
#include "supervisor/resources/data_directory.h"
#include "supervisor/resources/runtime_directory.h"

static void
append_worker(struct buffer *out, const struct child *child, uint64_t now_ms)
{
	const struct child *former = child->former;

	buffer_printf(out, "{\"name\":\"%s\"", child->plan->name);
	json_member_text(out, "role", roles[child->plan->role].name);
	json_member_text(out, "state", child_state_name(child->state));
	buffer_printf(out,
	    ",\"pid\":%d,\"restarts\":%" PRIu64 ",\"uptime_ms\":%" PRIu64,
	    (int)child->pid, child->restarts,
	    child_is_running(child) ? now_ms - child->started_ms : 0);
	json_member_text(out, "last_exit", child->last_exit);
	if (roles[child->plan->role].is_frontend)
		reload_outcome_print_totals(child_handover_totals(child), out);
	if (former != NULL && child_is_running(former))
		buffer_printf(out,
		    ",\"former\":{\"state\":\"%s\",\"pid\":%d,"
		    "\"uptime_ms\":%" PRIu64 "}",
		    child_state_name(former->state), (int)former->pid,
		    now_ms - former->started_ms);
	buffer_append_byte(out, '}');
}

static void
append_workers(struct buffer *out, const struct supervisor *supervisor)
{
	uint64_t now_ms = node_now();

	buffer_printf(out, ",\"workers\":[");
	for (size_t i = 0; i < supervisor->child_count; i++) {
		if (i > 0)
			buffer_append_byte(out, ',');
		append_worker(out, &supervisor->children[i], now_ms);
	}
	buffer_append_byte(out, ']');
}

static const char *
state_name(const struct supervisor *supervisor)
{
	switch (supervisor->state) {
	case SUPERVISOR_STARTING:
		return "starting";
	case SUPERVISOR_STOPPING:
		return "stopping";
	case SUPERVISOR_SERVING:
		break;
	}
	return supervisor_is_whole(supervisor) ? "ready" : "degraded";
}

static void
append_listeners(struct buffer *out, const struct supervisor *supervisor)
{
	const char *comma = "";

	buffer_printf(out, ",\"listeners\":[");
	for (unsigned i = 0; i < LISTENER_COUNT * LISTEN_FDS; i++) {
		const struct listener_kind *kind =
		    &listener_kinds[i / LISTEN_FDS];
		int fd = supervisor->listeners[i / LISTEN_FDS][i % LISTEN_FDS];
		char address[LISTEN_TEXT_BYTES_MAX];

		if (fd < 0)
			continue;
		listen_name(fd, address);
		buffer_printf(out, "%s{\"role\":\"%s\",\"flag\":\"-%s\"", comma,
		    kind->name, schema_key(kind->address)->flag);
		json_member_text(out, "address", address);
		buffer_append_byte(out, '}');
		comma = ",";
	}
	buffer_append_byte(out, ']');
}

/* Who may connect, by the settings that serve. */
static void
append_access(struct buffer *out, const struct supervisor *supervisor)
{
	const struct config *config = attempt_config(supervisor);
	const char *tls = "optional";

	if (config_is(config, CONFIG_PORT_TLS_CERTIFICATE, "none"))
		tls = "off";
	else if (config_is(config, CONFIG_PORT_TLS_REQUIRED, "yes"))
		tls = "required";
	json_member_text(out, "access", config_text(config, CONFIG_ACCESS));
	json_member_text(out, "tls", tls);
}

static void
answer_status(
    struct supervisor *supervisor, const char *state, struct buffer *out)
{
	uint64_t now_ms = node_now();

	buffer_printf(out, "{\"ok\":true");
	json_member_text(out, "version", KVSTORE_VERSION);
	json_member_text(out, "state", state);
	buffer_printf(out, ",\"pid\":%d,\"uptime_ms\":%" PRIu64, (int)getpid(),
	    now_ms - supervisor->started_ms);
	json_member_text(out, "node_id", supervisor->node_id);
	append_access(out, supervisor);
	json_member_text(
	    out, "data_dir", data_directory_path(supervisor->data));
	json_member_text(
	    out, "runtime_dir", runtime_directory_path(supervisor->runtime));
	json_member_text(
	    out, "store_id", data_directory_store_id(supervisor->data));
	changes_list_waiting(&supervisor->unapplied, "pending_restart", out);
	reload_outcome_print(&supervisor->outcome, out);
	file_reports_append(supervisor, out);
	append_listeners(out, supervisor);
	append_workers(out, supervisor);
	buffer_append_byte(out, '}');
}

static void
restart(struct supervisor *supervisor, struct child *child, struct buffer *out)
{
	const char *program = roles[child->plan->role].program;
	struct error err;

	/* Such a worker would stop before its successor fails. */
	if (child->former == NULL && child_serves(child) &&
	    program_check(programs_find(&supervisor->programs, program),
		&err) != STATUS_OK) {
		(void)error_wrap(&err,
		    "%s was not restarted, because of its "
		    "program",
		    child->plan->name);
		answer_refuse(out, err.text);
		return;
	}
	supervisor_restart(supervisor, child);
	buffer_printf(out, "{\"ok\":true,\"name\":\"%s\"}", child->plan->name);
}

static void
answer_restart(
    struct supervisor *supervisor, const char *name, struct buffer *out)
{
	struct buffer names = {0};

	if (supervisor->state == SUPERVISOR_STOPPING) {
		answer_refuse(out,
		    "the server is stopping, or switching to a new program");
		return;
	}
	buffer_printf(
	    &names, "there is no worker \"%s\"; the workers are", name);
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		buffer_printf(
		    &names, "%s %s", i == 0 ? "" : ",", child->plan->name);
		if (strcmp(child->plan->name, name) != 0)
			continue;
		restart(supervisor, child, out);
		buffer_deinit(&names);
		return;
	}
	buffer_append_byte(&names, '\0');
	answer_refuse(out, (char *)names.data + names.start);
	buffer_deinit(&names);
}

static enum status
check_bootstrap(const struct supervisor *supervisor, struct error *err)
{
	if (!cluster_is_wanted(supervisor->config))
		return error_set(err, STATUS_INVALID,
		    "this node was started without -replication-addr, the "
		    "address that peers connect to: set it, restart the server "
		    "(it stays standalone), and try again");
	if (store_is_member(data_directory_path(supervisor->data)))
		return error_set(err, STATUS_CONFLICT,
		    "this node is already in a cluster: see kvctl cluster "
		    "status");
	if (supervisor->state != SUPERVISOR_SERVING)
		return error_set(err, STATUS_BUSY,
		    "the server is starting or stopping: try again");
	return STATUS_OK;
}

/*
 * Makes the node a cluster of one. storaged and the replicator do it as they
 * start, and again after a crash, until the mark is gone. Clients wait
 * meanwhile, their requests kept by the frontends.
 */
static void
found(struct supervisor *supervisor, struct buffer *answer)
{
	struct error err;

	if (check_bootstrap(supervisor, &err) != STATUS_OK ||
	    store_mark_set(file_system_real(),
		data_directory_path(supervisor->data), STORE_BOOTSTRAP_NAME,
		&err) != STATUS_OK) {
		answer_refuse(answer, err.text);
		return;
	}
	log_event(LOG_INFO, "bootstrap",
	    "text=\"converting this node to a one-node cluster, as "
	    "requested\"");
	supervisor_set_cluster_state(supervisor, PLAN_FORMING);
	supervisor->is_bootstrapping = true;
	for (size_t i = 0; i < supervisor->child_count; i++)
		if (!roles[supervisor->children[i].plan->role].has_listener)
			supervisor_restart(
			    supervisor, &supervisor->children[i]);
	buffer_printf(answer, "{\"ok\":true}");
}

void
requests_append_status(struct supervisor *supervisor, struct buffer *out)
{
	answer_status(supervisor, state_name(supervisor), out);
}

void
requests_answer(
    void *context, const char *line, int *client, struct buffer *answer)
{
	static const char prefix[] = "worker restart ";
	struct supervisor *supervisor = context;
	char text[400];

	if (strcmp(line, "reload") == 0 || strcmp(line, "cluster found") == 0)
		log_event(LOG_INFO, "operator_request",
		    "request=\"%s\" peer=" HOST_UID_FORMAT, line,
		    host_peer_uid(*client));
	if (strcmp(line, "status") == 0) {
		requests_append_status(supervisor, answer);
	} else if (strcmp(line, "worker list") == 0) {
		buffer_printf(answer, "{\"ok\":true");
		append_workers(answer, supervisor);
		buffer_append_byte(answer, '}');
	} else if (strncmp(line, prefix, strlen(prefix)) == 0) {
		answer_restart(supervisor, line + strlen(prefix), answer);
	} else if (strcmp(line, "cluster found") == 0) {
		found(supervisor, answer);
	} else if (strcmp(line, "reload") == 0) {
		reload_run(supervisor, false, client, answer);
	} else if (strcmp(line, "reload dry") == 0) {
		reload_run(supervisor, true, client, answer);
	} else {
		snprintf(text, sizeof(text),
		    "unknown request \"%s\"; valid requests: status, worker "
		    "list, worker restart NAME",
		    line);
		answer_refuse(answer, text);
	}
}

void
requests_answer_worker(struct supervisor *supervisor, struct child *asking)
{
	struct buffer json = {0};
	struct error err;

	asking->asks_node_status = false;
	/* Who asks for the others of the cluster. */
	if (asking->plan->role != WORKER_REPLICATOR)
		return;
	buffer_printf(&json, "{\"server\":");
	/* Who upgrades a cluster waits until that is known. */
	answer_status(supervisor,
	    supervisor->attempt.state == ATTEMPT_NONE ? state_name(supervisor)
						      : "reloading",
	    &json);
	buffer_printf(&json, ",\"reload\":");
	/* It would log the refusal, each time that kvctl looks. */
	if (supervisor->state == SUPERVISOR_SERVING)
		reload_run(supervisor, true, &(int){-1}, &json);
	else
		answer_refuse(&json, "the server is starting or stopping");
	buffer_append_byte(&json, '}');
	if (control_message_send(asking->control_fd, CONTROL_NODE_STATUS,
		buffer_slice(&json), &err) != STATUS_OK)
		log_event(LOG_WARN, "worker_not_told",
		    "worker=%s reason=\"%s\"", asking->plan->name, err.text);
	buffer_deinit(&json);
}
