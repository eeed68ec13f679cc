#include "kvctl/connect/node_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/os/sleep.h"
#include "common/protocols/access/secret.h"
#include "common/codec/secret_line.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/client_config.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/secret_file.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define PROBE_MS failure_timeout(SILENCE_OF_WORKER, 1000)
#define PAUSE_MS 100
#define SHARD_REPORT_FLAGS (FRAME_WITH_MAP | FRAME_CONSISTENCY_LOCAL)

struct node_client {
	const struct kvctl *kvctl;
	struct client_config config;
	struct failover nodes;
	struct buffer secret; /* with a NUL; empty: there is none */
	struct buffer trimmed_secret;
	bool is_local; /* the endpoint is the local node's own port */
	bool is_default; /* no endpoint is given or found */
	bool is_operator; /* it has tried to be */
};

enum status
node_client_find_endpoints(const struct kvctl *kvctl, struct error *err)
{
	json_t *status;

	if (chosen_store.endpoints != NULL)
		return STATUS_OK;
	if (control_ask(kvctl, "status", &status, err) != STATUS_OK)
		return err->code;
	chosen_store_set_local_port(control_find_port(status));
	json_decref(status);
	return chosen_store.endpoints != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_UNAVAILABLE,
		  "the node serves only HTTP: -tcp-addr is off");
}

enum port_owner
node_client_find_port_owner(const char *endpoint)
{
	const struct client_options options = {.endpoint = endpoint,
	    .connect_timeout_ms = PROBE_MS,
	    .timeout_ms = PROBE_MS};
	/* An HTTP server, such as Prometheus, answers only a complete line. */
	const struct frame_request ping = {
	    .opcode = FRAME_OPCODE_PING, .value = slice_of_string("\n")};
	struct frame_reply reply = {0};
	struct client *client;
	struct error ignored;
	enum status status;
	bool is_node;

	if (client_open(&options, &client, &ignored) != STATUS_OK)
		return PORT_CLOSED;
	status = client_call(client, &ping, &reply, &ignored);
	is_node = status == STATUS_OK || reply.failure.text.size > 0;
	client_close(client);
	if (is_node)
		return PORT_OF_NODE;
	return status == STATUS_TIMEOUT ? PORT_OF_SILENT : PORT_OF_UNKNOWN;
}

bool
node_client_read_shard_report(
    const struct client_options *options, struct shard_report *out)
{
	struct client *client;
	struct error ignored;
	enum status status;

	*out = (struct shard_report){0};
	if (client_open(options, &client, &ignored) != STATUS_OK)
		return false;
	status = shard_call(client, SHARD_REPORT_FLAGS, out, &ignored);
	client_close(client);
	return status == STATUS_OK;
}

/* Like failover_call(), but adds a hint if no node is reachable. */
static enum status
ask(struct node_client *node, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	struct failover *nodes = &node->nodes;
	enum status status = failover_call(nodes, request, out, err);

	if ((status != STATUS_UNAVAILABLE && status != STATUS_TIMEOUT) ||
	    out->opcode != 0)
		return status;
	if (nodes->endpoint_count > 1)
		return error_wrap(err,
		    "none of the %zu endpoints is reachable; last error",
		    nodes->endpoint_count);
	if (status == STATUS_UNAVAILABLE && node->is_default &&
	    !nodes->has_answered) {
		struct error cause = *err;

		error_set(err, status,
		    "%.200s (is the node running? use --endpoint HOST:PORT for "
		    "another node)",
		    cause.text);
	}
	return status;
}

struct failover *
node_client_nodes(const struct kvctl *kvctl)
{
	return &(*kvctl->node)->nodes;
}

struct failover *
node_client_failover(struct node_client *node)
{
	return &node->nodes;
}

/*
 * In a container KVSTORE_USER may be the server's: it names the first user, and
 * the node's own user needs no secret.
 */
static bool
is_for_server(const struct node_client *node)
{
	return !arguments_has(node->kvctl->arguments, OPTION_USER) &&
	    (getenv("KVSTORE_PASSWORD") != NULL ||
		getenv("KVSTORE_PASSWORD_FILE") != NULL);
}

/* Sets the user to log in as; none unless one is configured. */
static enum status
take_user(struct node_client *node, struct error *err)
{
	const char *file =
	    client_config_text(&node->config, CLIENT_SECRET_FILE);
	const char *secret = client_config_text(&node->config, CLIENT_SECRET);
	const char *user;

	if (file == NULL && secret == NULL && is_for_server(node))
		return STATUS_OK;
	user = client_config_text(&node->config, CLIENT_USER);
	if (file == NULL && secret != NULL) {
		buffer_append(&node->secret, secret, strlen(secret) + 1);
		return STATUS_OK;
	}
	if (file == NULL && user != NULL && isatty(STDIN_FILENO))
		file = "-";
	if (file != NULL)
		return secret_file_read(
		    file, "Password or token", &node->secret, err);
	return user == NULL ? STATUS_OK
			    : error_set(err, STATUS_INVALID,
				  "no password or token for user %.100s: use "
				  "--secret-file FILE or KVSTORE_SECRET_FILE",
				  user);
}

static enum status
take_endpoints(struct node_client *node, struct error *err)
{
	const char *text;

	if (node_client_find_endpoints(node->kvctl, err) != STATUS_OK)
		return err->code;
	text = chosen_store.endpoints;
	node->is_local = chosen_store.source == ENDPOINT_OF_LOCAL_NODE;
	node->is_default = chosen_store.source == ENDPOINT_OF_DEFAULT;
	if (strstr(text, "://") != NULL)
		return error_set(err, STATUS_INVALID,
		    "endpoint %.100s: use host:port without a scheme, with the "
		    "port of the Redis and binary protocols (default 9090)",
		    text);
	if (text[strspn(text, ", ")] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the endpoint is empty; use HOST:PORT, or a "
		    "comma-separated list");
	failover_init(&node->nodes, text);
	return STATUS_OK;
}

static void
set_options(struct node_client *node)
{
	const struct client_config *config = &node->config;
	struct client_options *options = &node->nodes.options;

	*options = (struct client_options){
	    .connect_timeout_ms = CLIENT_CONNECT_TIMEOUT_MS_DEFAULT,
	    .database = node->kvctl->database,
	    .tls_authority = client_config_text(config, CLIENT_TLS_AUTHORITY),
	    .tls_certificate =
		client_config_text(config, CLIENT_TLS_CERTIFICATE),
	    .tls_key = client_config_text(config, CLIENT_TLS_KEY),
	};
	if (options->tls_authority == NULL &&
	    client_config_text(config, CLIENT_TLS) != NULL)
		options->tls_authority = "";
	if (buffer_size(&node->secret) == 0)
		return;
	options->user = client_config_text(config, CLIENT_USER);
	options->secret = (const char *)buffer_slice(&node->secret).data;
	options->other_secret =
	    secret_line_copy_trimmed(options->secret, &node->trimmed_secret);
	/* No token was ever stored with blanks. */
	if (options->other_secret != NULL &&
	    secret_is_token(slice_of_string(options->other_secret))) {
		options->secret = options->other_secret;
		options->other_secret = NULL;
	}
}

/* `timeout_ms` applies to the node's calls until it is changed. */
static enum status
connect_node(const struct kvctl *kvctl, uint64_t timeout_ms, bool *has_user,
    struct error *err)
{
	struct node_client *node;
	struct frame_reply reply;
	enum status status;

	if (*kvctl->node != NULL)
		return STATUS_OK;
	node = mem_new(sizeof(*node));
	node->kvctl = kvctl;
	status = client_config_load(kvctl->arguments, &node->config, err);
	if (status == STATUS_OK)
		status = take_user(node, err);
	if (status == STATUS_OK)
		status = take_endpoints(node, err);
	if (status == STATUS_OK) {
		set_options(node);
		node->nodes.options.timeout_ms = timeout_ms;
		status = ask(node, NULL, &reply, err);
	}
	*has_user = buffer_size(&node->secret) > 0;
	if (status == STATUS_OK)
		*kvctl->node = node;
	else
		node_client_close(node);
	return status;
}

enum exit_code
node_client_open(const struct kvctl *kvctl)
{
	bool has_user = false;
	struct error err;

	if (connect_node(kvctl, kvctl->timeout_ms, &has_user, &err) ==
	    STATUS_OK)
		return EXIT_DONE;
	if (err.code != STATUS_INVALID || has_user)
		return kvctl_fail(&err);
	return kvctl_say(EXIT_MISUSED, "%s", err.text);
}

enum status
node_client_probe(const struct kvctl *kvctl, struct error *err)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	bool has_user;

	if (connect_node(kvctl, kvctl->timeout_ms, &has_user, err) ==
		STATUS_OK &&
	    node_client_call(*kvctl->node, &info, &reply, err) == STATUS_OK)
		return STATUS_OK;
	node_client_close(*kvctl->node);
	*kvctl->node = NULL;
	return err->code;
}

enum status
node_client_ask_shard_report(const struct kvctl *kvctl, uint64_t timeout_ms,
    struct shard_report *out, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SHARD, .flags = SHARD_REPORT_FLAGS};
	struct frame_reply reply;
	enum status status;
	bool has_user;

	if (connect_node(kvctl, timeout_ms, &has_user, err) != STATUS_OK)
		return err->code;
	status = node_client_call(*kvctl->node, &request, &reply, err);
	node_client_nodes(kvctl)->options.timeout_ms = kvctl->timeout_ms;
	return status == STATUS_OK ? shard_report_decode(reply.bytes, out, err)
				   : status;
}

enum status
node_client_call_typed(struct node_client *node,
    const struct frame_request *request, struct frame_reply *reply,
    struct error *err)
{
	struct frame_request typed = *request;

	if ((typed.opcode == FRAME_OPCODE_GET ||
		typed.opcode == FRAME_OPCODE_MULTI_GET ||
		typed.opcode == FRAME_OPCODE_SCAN ||
		typed.opcode == FRAME_OPCODE_LIST) &&
	    (typed.flags & FRAME_KEYS_ONLY) == 0)
		typed.flags |= FRAME_WITH_TYPES;
	return node_client_call(node, &typed, reply, err);
}

enum exit_code
node_client_ask(const struct kvctl *kvctl, const struct frame_request *request,
    struct frame_reply *reply)
{
	enum exit_code code = node_client_open(kvctl);
	struct error err;

	if (code != EXIT_DONE)
		return code;
	if (node_client_call_typed(*kvctl->node, request, reply, &err) ==
	    STATUS_OK)
		return EXIT_DONE;
	return err.code == STATUS_NOT_FOUND ? kvctl_not_found()
					    : kvctl_fail(&err);
}

enum exit_code
node_client_log_in(const struct kvctl *kvctl)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	enum exit_code code = node_client_open(kvctl);
	struct frame_reply reply;
	struct error ignored;

	/* The verb's own requests report or retry any failure. */
	if (code == EXIT_DONE)
		(void)!node_client_call(*kvctl->node, &info, &reply, &ignored);
	return code;
}

struct node_client *
node_client_create_other(const struct kvctl *kvctl, const char *endpoints)
{
	struct node_client *node = mem_new(sizeof(*node));

	node->kvctl = (*kvctl->node)->kvctl;
	failover_init(&node->nodes, endpoints);
	node->nodes.is_bound = node->nodes.is_pinned = true;
	node->nodes.options = (*kvctl->node)->nodes.options;
	node->nodes.options.timeout_ms = kvctl->timeout_ms;
	return node;
}

void
node_client_close(struct node_client *node)
{
	if (node == NULL)
		return;
	failover_deinit(&node->nodes);
	buffer_forget(&node->secret);
	buffer_forget(&node->trimmed_secret);
	client_config_deinit(&node->config);
	mem_free(node);
}

static bool
is_worker_starting(const struct kvctl *kvctl, const char *name)
{
	bool is_starting = false;
	struct error ignored;
	json_t *answer;
	json_t *worker;
	size_t i;

	if (control_ask(kvctl, "status", &answer, &ignored) != STATUS_OK)
		return false;
	json_array_foreach(json_object_get(answer, "workers"), i, worker)
	{
		if (strcmp(field_text(worker, "name"), name) == 0 &&
		    strcmp(field_text(worker, "state"), "starting") == 0)
			is_starting = true;
	}
	json_decref(answer);
	return is_starting;
}

/* Another worker may serve the port before the operator's socket exists. */
static void
await_operator_socket(const struct kvctl *kvctl)
{
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;

	while (is_worker_starting(kvctl, CONTROL_OPERATOR_WORKER) &&
	    moment_ms() < end_ms)
		sleep_ms(PAUSE_MS);
}

/*
 * If authentication is required or the connection limit is reached, the node's
 * own system user can still connect, through a socket that workers keep for it.
 * Returns true if the request should be retried there.
 */
static bool
become_operator(struct node_client *node)
{
	const struct client_options *options = &node->nodes.options;
	char **own = &node->nodes.endpoints[0];
	char runtime[PATH_BYTES_MAX];
	struct error err;

	if (node->is_operator || options->secret != NULL ||
	    options->tls_certificate != NULL || !node->is_local)
		return false;
	node->is_operator = true;
	if (control_find_runtime(node->kvctl, runtime, &err) != STATUS_OK)
		return false;
	await_operator_socket(node->kvctl);
	mem_free(*own);
	*own = mem_new(PATH_BYTES_MAX);
	path_join(*own, runtime, CONTROL_OPERATOR_SOCKET);
	failover_disconnect(&node->nodes);
	return true;
}

enum status
node_client_call(struct node_client *node, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	enum status status = ask(node, request, out, err);
	struct client *client = node->nodes.client;

	return (out->failure.status == FRAME_STATUS_FORBIDDEN ||
		   (client != NULL && client_is_refused(client))) &&
		become_operator(node)
	    ? ask(node, request, out, err)
	    : status;
}

bool
node_client_waits(
    enum status status, const struct frame_reply *reply, uint64_t end_ms)
{
	uint32_t pause_ms = reply->failure.retry_after_ms;

	if (status != STATUS_BUSY || moment_ms() > end_ms)
		return false;
	sleep_ms(pause_ms > 0 ? pause_ms : PAUSE_MS);
	return true;
}

/* The bound of the request that moves from page to page. */
static struct slice *
moving_bound(struct frame_request *request)
{
	return (request->flags & FRAME_REVERSE) != 0 ? &request->end
						     : &request->start;
}

void
node_scan_init(struct node_scan *scan, const struct kvctl *kvctl)
{
	scan->request.value = buffer_slice(&kvctl->keys.delimiter);
	scan->request.prefix_size = (uint32_t)buffer_size(&kvctl->keys.prefix);
	scan->request.opcode = scan->request.value.size > 0 ? FRAME_OPCODE_LIST
							    : FRAME_OPCODE_SCAN;
	scan->request.flags |= frame_consistency_flag(kvctl->consistency);
	scan->request.start = buffer_slice(&kvctl->keys.start);
	scan->request.end = buffer_slice(&kvctl->keys.end);
	buffer_replace(&scan->next, *moving_bound(&scan->request));
}

void
node_scan_deinit(struct node_scan *scan)
{
	buffer_deinit(&scan->next);
}

enum status
node_scan_next(struct node_scan *scan, const struct kvctl *kvctl,
    struct frame_reply *out, struct error *err)
{
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;
	enum status status;

	*moving_bound(&scan->request) = buffer_slice(&scan->next);
	do {
		status = node_client_call_typed(
		    *kvctl->node, &scan->request, out, err);
		if (scan->is_patient && status == STATUS_UNAVAILABLE &&
		    out->failure.retry_after_ms > 0)
			status = STATUS_BUSY;
	} while (node_client_waits(status, out, end_ms));
	if (status != STATUS_OK)
		return err->code;
	buffer_replace(&scan->next, out->next);
	return STATUS_OK;
}

bool
node_scan_skip(struct node_scan *scan, const struct kvctl *kvctl,
    struct frame_reply *out, struct frame_entry *skipped)
{
	struct frame_request request = scan->request;
	struct error err;

	if (out->failure.status != FRAME_STATUS_TOO_LARGE)
		return false;
	request.flags |= FRAME_KEYS_ONLY | FRAME_WITH_TYPES;
	request.count_max = 1;
	if (node_client_call(*kvctl->node, &request, out, &err) != STATUS_OK ||
	    !frame_reply_next_entry(&out->list, skipped))
		return false;
	buffer_replace(&scan->next, out->next);
	return true;
}

struct client *
node_client_connection(struct node_client *node)
{
	if (node->nodes.client != NULL)
		client_set_timeout(node->nodes.client, node->kvctl->timeout_ms);
	return node->nodes.client;
}
