#include "supervisor/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/version.h"
#include "common/codec/json_text.h"
#include "common/log/log.h"
#include "common/worker/control_message.h"
#include "config/config.h"
#include "supervisor/answer.h"
#include "supervisor/data_directory.h"
#include "supervisor/node.h"
#include "supervisor/reload.h"
#include "supervisor/runtime_directory.h"

static void
append_worker(struct buffer *out, const struct child *child, uint64_t now_ms)
{
	buffer_printf(out, "{\"name\":\"%s\"", child->plan->name);
	json_member_text(out, "role", worker_role_name(child->plan->role));
	json_member_text(out, "state", child_state_name(child->state));
	buffer_printf(out,
	    ",\"pid\":%d,\"restarts\":%" PRIu64 ",\"uptime_ms\":%" PRIu64,
	    (int)child->pid, child->restarts,
	    child_is_running(child) ? now_ms - child->started_ms : 0);
	json_member_text(out, "last_exit", child->last_exit);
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
	for (unsigned i = WORKER_HTTP * LISTEN_FDS;
	     i < LISTENER_COUNT * LISTEN_FDS; i++) {
		enum worker_role role = (enum worker_role)(i / LISTEN_FDS);
		int fd = supervisor->listeners[role][i % LISTEN_FDS];
		char address[LISTEN_TEXT_BYTES_MAX];

		if (fd < 0)
			continue;
		listen_name(fd, address);
		buffer_printf(out, "%s{\"role\":\"%s\",\"flag\":\"-%s\"", comma,
		    worker_role_name(role),
		    schema_key(worker_role_address(role))->flag);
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
	append_listeners(out, supervisor);
	append_workers(out, supervisor);
	buffer_append_byte(out, '}');
}

static void
answer_restart(
    struct supervisor *supervisor, const char *name, struct buffer *out)
{
	struct buffer names = {0};

	if (supervisor->state == SUPERVISOR_STOPPING) {
		answer_refuse(out, "the server is stopping");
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
		supervisor_restart(supervisor, child);
		buffer_printf(out, "{\"ok\":true,\"name\":\"%s\"}", name);
		buffer_deinit(&names);
		return;
	}
	buffer_append_byte(&names, '\0');
	answer_refuse(out, (char *)names.data + names.start);
	buffer_deinit(&names);
}

void
report_on_request(void *context, const char *line, struct buffer *answer)
{
	static const char restart[] = "worker restart ";
	struct supervisor *supervisor = context;
	char text[400];

	if (strcmp(line, "status") == 0) {
		answer_status(supervisor, state_name(supervisor), answer);
	} else if (strcmp(line, "worker list") == 0) {
		buffer_printf(answer, "{\"ok\":true");
		append_workers(answer, supervisor);
		buffer_append_byte(answer, '}');
	} else if (strncmp(line, restart, strlen(restart)) == 0) {
		answer_restart(supervisor, line + strlen(restart), answer);
	} else {
		snprintf(text, sizeof(text),
		    "unknown request \"%s\"; valid requests: status, worker "
		    "list, worker restart NAME",
		    line);
		answer_refuse(answer, text);
	}
}

void
report_to_worker(struct supervisor *supervisor, struct child *asking)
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
		reload_run(supervisor, true, &json);
	else
		answer_refuse(&json, "the server is starting or stopping");
	buffer_append_byte(&json, '}');
	if (control_message_send(asking->control_fd, CONTROL_NODE_STATUS,
		buffer_slice(&json), &err) != STATUS_OK)
		log_event(LOG_WARN, "worker_not_told",
		    "worker=%s reason=\"%s\"", asking->plan->name, err.text);
	buffer_deinit(&json);
}

/* What a person on this machine types to get there. */
static void
reachable_name(int fd, char out[LISTEN_TEXT_BYTES_MAX])
{
	static const char *const wildcards[] = {"[::]:", "0.0.0.0:"};
	char address[LISTEN_TEXT_BYTES_MAX];

	listen_name(fd, address);
	for (size_t i = 0; i < 2; i++) {
		size_t size = strlen(wildcards[i]);

		if (strncmp(address, wildcards[i], size) != 0)
			continue;
		snprintf(out, LISTEN_TEXT_BYTES_MAX, "localhost:%.100s",
		    address + size);
		return;
	}
	snprintf(out, LISTEN_TEXT_BYTES_MAX, "%s", address);
}

/* What the examples are typed with: "./bin/" if the server was, too. */
static struct slice
program_folder(const struct supervisor *supervisor)
{
	const char *program = supervisor->log.arguments[0];
	const char *slash = strrchr(program, '/');

	return slice_of(
	    program, slash == NULL ? 0 : (size_t)(slash + 1 - program));
}

static void
append_tcp_examples(struct buffer *out, const struct supervisor *supervisor,
    const char *address)
{
	struct slice folder = program_folder(supervisor);
	const char *port = strrchr(address, ':') + 1;
	char endpoint[LISTEN_TEXT_BYTES_MAX + 16] = "";

	if (strcmp(address, "localhost:9090") != 0)
		snprintf(endpoint, sizeof(endpoint), " --endpoint %s", address);
	buffer_printf(out,
	    "  %.*skvctl put mykey myvalue%s\n"
	    "  %.*skvctl get mykey%s\n",
	    (int)folder.size, (const char *)folder.data, endpoint,
	    (int)folder.size, (const char *)folder.data, endpoint);
	buffer_printf(out, "  redis-cli%s%.*s -p %s set a b\n",
	    strncmp(address, "localhost:", 10) == 0 ? "" : " -h ",
	    strncmp(address, "localhost:", 10) == 0 ? 0
						    : (int)(port - 1 - address),
	    address, port);
}

/*
 * Where clients have to log in, or to trust a certificate, by the way that is
 * open to whoever started the server.
 */
static void
append_own_examples(struct buffer *out, const struct supervisor *supervisor)
{
	static const char *const all[] = {"put mykey myvalue", "get mykey",
	    "user add anna", "token create anna"};
	struct slice folder = program_folder(supervisor);
	const struct config *config = attempt_config(supervisor);
	bool has_users = config_is(config, CONFIG_ACCESS, "users");
	bool has_password = !config_is(config, CONFIG_PASSWORD, "none") ||
	    !config_is(config, CONFIG_PASSWORD_FILE, "none");

	for (size_t i = 0; i < (has_users && !has_password ? 4 : 2); i++)
		buffer_printf(out, "  %.*skvctl %s --data-dir %s\n",
		    (int)folder.size, (const char *)folder.data, all[i],
		    data_directory_path(supervisor->data));
	if (has_users)
		buffer_printf(out, "Other clients log in as %s.\n",
		    has_password ? "one of the existing users"
				 : "anna, with that token");
}

void
report_banner(const struct supervisor *supervisor, struct buffer *out)
{
	static const struct {
		unsigned listener;
		const char *title;
		bool is_http;
	} lines[] = {
	    {WORKER_HTTP, "HTTP", true},
	    {WORKER_TCP, "Redis and binary", false},
	    {LISTENER_CLUSTER, "Redis Cluster", false},
	    {LISTENER_SENTINEL, "Sentinel", false},
	    {LISTENER_SOCKET, "UNIX socket", false},
	    {WORKER_EXPORTER, "metrics, status", true},
	};
	char names[LISTENER_COUNT][LISTEN_TEXT_BYTES_MAX] = {""};
	const char *http = names[WORKER_HTTP];
	const char *tcp = names[WORKER_TCP];
	const struct config *config = attempt_config(supervisor);
	bool has_tls = !config_is(config, CONFIG_PORT_TLS_CERTIFICATE, "none");
	const char *scheme = has_tls ? "https://" : "http://";
	bool is_simple = !has_tls && !config_is(config, CONFIG_ACCESS, "users");

	buffer_printf(out, "\nkvstore %s serves %s\n", KVSTORE_VERSION,
	    data_directory_path(supervisor->data));
	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		unsigned which = lines[i].listener;

		if (supervisor->listeners[which][0] < 0)
			continue;
		reachable_name(supervisor->listeners[which][0], names[which]);
		buffer_printf(out, "  %-16s %s%s\n", lines[i].title,
		    lines[i].is_http ? scheme : "", names[which]);
	}
	if (tcp[0] != '\0' || (is_simple && http[0] != '\0'))
		buffer_printf(out, "Try, in another shell:\n");
	if (!is_simple && tcp[0] != '\0')
		append_own_examples(out, supervisor);
	if (is_simple && http[0] != '\0')
		buffer_printf(out,
		    "  curl -X PUT http://%s/user123 -d "
		    "'{\"value\": \"hello\", \"ttl\": 3600}'\n"
		    "  curl http://%s/user123\n",
		    http, http);
	if (is_simple && tcp[0] != '\0')
		append_tcp_examples(out, supervisor, tcp);
	buffer_printf(out, "Press Ctrl-C to stop.\n");
	if (config_is(config, CONFIG_ACCESS, "local") &&
	    !config_is(config, CONFIG_OTHER_HOSTS, "tcp"))
		buffer_printf(out,
		    "Other hosts are refused. To let them log in as '%s', set "
		    "KVSTORE_PASSWORD_FILE to a file with a password.\n",
		    config_text(config, CONFIG_FIRST_USER));
	buffer_append_byte(out, '\n');
}
