#include "common/ipc/ipc_server.h"

#include <errno.h>
#include <limits.h>
#include <inttypes.h>
#include <stdbool.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_rights.h"
#include "common/ipc/ipc_socket.h"
#include "common/ipc/sp_connection.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/host.h"
#include "common/os/process_rank.h"
#include "common/os/random.h"

/* How long nobody is accepted where descriptors are used up. */
#define PAUSE_MS 100

/* Memory that a request keeps for the next one. */
#define KEEP_BYTES_MAX (256 * 1024)

/*
 * A worker has two connections and a request on each, and a few more for a
 * moment. Whoever has gone mad, or is another's by now, leaves room for others.
 */
#define CONNECTIONS_OF_ONE_MAX 8
#define REQUESTS_OF_ONE_MAX 4

#define WARN_INTERVAL_MS 10000

struct ipc_client_connection {
	struct ipc_server *server;
	struct sp_connection *connection;
	pid_t pid; /* 0: not known */
	unsigned uid;
	bool is_reader; /* it connects only after it has taken its rank */
	bool may_do_all; /* known to; else it is to be found out */
	unsigned taken_count; /* its unanswered requests */
	TAILQ_ENTRY(ipc_client_connection) link;
};

struct ipc_request {
	struct ipc_server *server;
	struct ipc_client_connection *from; /* NULL: the client is gone */
	uint32_t number;
	enum ipc_type type;
	bool is_answered; /* early */
	struct buffer message;
	TAILQ_ENTRY(ipc_request) link; /* in one of the server's lists */
};

TAILQ_HEAD(request_list, ipc_request);

struct ipc_server {
	struct ipc_server_options options;
	struct loop *loop;
	struct sockaddr_un address;
	int fd;
	struct loop_watch *watch;
	struct loop_timer *pause;
	struct loop_task turn_end;
	struct log_limiter limiter;
	uint64_t incarnation;
	TAILQ_HEAD(, ipc_client_connection) clients;
	unsigned client_count;
	struct request_list free;
	struct request_list taken; /* by the owner */
	/* Allocated copies, which use none of `requests`: */
	struct request_list postponed;
	struct request_list resumed; /* they wait for a free request */
	struct loop_task resumption;
	struct ipc_request *requests;
};

static void on_acceptable(void *context, unsigned ready);
static void on_pause_over(void *context);
static void turn_end_run(void *context);
static void hand_over_resumed(void *context);

enum status
ipc_server_create(struct loop *loop, const struct ipc_server_options *options,
    struct ipc_server **out, struct error *err)
{
	struct ipc_server *server;
	struct sockaddr_un address;
	int fd;

	CHECK(options->on_request != NULL);
	*out = NULL;
	if (ipc_socket_address(options->path, &address, err) != STATUS_OK)
		return err->code;
	if (ipc_socket_listen(&address, &fd, err) != STATUS_OK)
		return error_wrap(err, "socket %s", options->path);
	server = mem_new(sizeof(*server));
	server->options = *options;
	server->options.path = NULL;
	server->loop = loop;
	server->address = address;
	server->fd = fd;
	server->watch = loop_watch_create(loop, fd, on_acceptable, server);
	server->pause = loop_timer_create(loop, on_pause_over, server);
	server->turn_end.run = turn_end_run;
	server->turn_end.context = server;
	server->limiter.interval_ms = WARN_INTERVAL_MS;
	random_fill(&server->incarnation, sizeof(server->incarnation));
	TAILQ_INIT(&server->clients);
	TAILQ_INIT(&server->free);
	TAILQ_INIT(&server->taken);
	TAILQ_INIT(&server->postponed);
	TAILQ_INIT(&server->resumed);
	server->resumption.run = hand_over_resumed;
	server->resumption.context = server;
	if (options->requests_max == 0)
		server->options.requests_max = IPC_REQUESTS_MAX;
	server->requests = mem_new_array(
	    server->options.requests_max, sizeof(*server->requests));
	for (unsigned i = 0; i < server->options.requests_max; i++) {
		server->requests[i].server = server;
		TAILQ_INSERT_TAIL(&server->free, &server->requests[i], link);
	}
	loop_watch_set(server->watch, LOOP_READ);
	*out = server;
	return STATUS_OK;
}

static void
reply_send(struct ipc_client_connection *client, uint32_t number,
    enum ipc_type type, enum status status, struct slice payload)
{
	uint8_t header[IPC_HEADER_BYTES];

	CHECK(payload.size <= ipc_reply_bytes_max(type));
	ipc_header_encode(header, type, status, payload.size);
	sp_connection_send(client->connection, number,
	    slice_of(header, sizeof(header)), payload);
}

/* Has no more messages come than can be handed over. */
static void
clients_pause(struct ipc_server *server)
{
	struct ipc_client_connection *client;

	TAILQ_FOREACH(client, &server->clients, link)
		sp_connection_pause(client->connection);
}

static void
clients_resume(struct ipc_server *server)
{
	struct ipc_client_connection *client;

	TAILQ_FOREACH(client, &server->clients, link) {
		if (client->taken_count < REQUESTS_OF_ONE_MAX)
			sp_connection_resume(client->connection);
	}
}

static void
hand_over(struct ipc_client_connection *client, uint32_t number,
    struct buffer *body, const struct ipc_message *message)
{
	struct ipc_server *server = client->server;
	struct ipc_request *request = TAILQ_FIRST(&server->free);
	struct buffer spare = request->message;

	TAILQ_REMOVE(&server->free, request, link);
	TAILQ_INSERT_TAIL(&server->taken, request, link);
	client->taken_count++;
	if (TAILQ_EMPTY(&server->free))
		clients_pause(server);
	else if (client->taken_count >= REQUESTS_OF_ONE_MAX)
		sp_connection_pause(client->connection);
	request->from = client;
	request->number = number;
	request->type = message->type;
	request->is_answered = false;
	request->message = *body;
	*body = spare;
	loop_defer(server->loop, &server->turn_end);
	server->options.on_request(
	    server->options.context, request, message->type, message->payload);
}

static void
warn(struct ipc_server *server, const char *event, const char *reason)
{
	uint64_t suppressed;

	if (log_limiter_pass(
		&server->limiter, loop_now_ms(server->loop), &suppressed))
		log_event(LOG_WARN, event, "reason=\"%s\" suppressed=%" PRIu64,
		    reason, suppressed);
}

/*
 * Asked of the kernel at a connection's first request that not all may send:
 * a worker takes its rank after it has connected.
 */
static enum status
check_rights(struct ipc_client_connection *client,
    const struct ipc_message *message, struct error *err)
{
	if (client->is_reader && message->type != IPC_HELLO &&
	    message->type != IPC_DAMAGE)
		return error_set(err, STATUS_INVALID,
		    "process %d may only report damage", (int)client->pid);
	if (client->may_do_all || ipc_rights_is_common(message))
		return STATUS_OK;
	client->may_do_all = !process_rank_is_lower(client->pid);
	return client->may_do_all
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "process %d is a client-facing worker, and may not request "
		  "%s",
		  (int)client->pid, ipc_type_name(message->type));
}

static void
on_message(void *context, uint32_t number, struct buffer *body)
{
	struct ipc_client_connection *client = context;
	struct ipc_message message;
	struct error err;
	uint8_t greeting[8 + sizeof(KVSTORE_VERSION) - 1];

	if (ipc_request_decode(buffer_slice(body), &message, &err) !=
		STATUS_OK ||
	    check_rights(client, &message, &err) != STATUS_OK) {
		warn(client->server, "ipc_request_refused", err.text);
		/* The type may be anything: a refusal goes out as HELLO. */
		reply_send(client, number, IPC_HELLO, err.code,
		    slice_of_string(err.text));
	} else if (message.type == IPC_HELLO) {
		u64_store(greeting, client->server->incarnation);
		memcpy(greeting + 8, KVSTORE_VERSION, sizeof(greeting) - 8);
		reply_send(client, number, IPC_HELLO, STATUS_OK,
		    slice_of(greeting, sizeof(greeting)));
	} else {
		hand_over(client, number, body, &message);
	}
}

static void
turn_end_run(void *context)
{
	struct ipc_server *server = context;

	if (server->options.on_turn_end != NULL)
		server->options.on_turn_end(server->options.context);
}

static void
free_copy(struct request_list *list, struct ipc_request *copy)
{
	TAILQ_REMOVE(list, copy, link);
	buffer_deinit(&copy->message);
	mem_free(copy);
}

static void
drop_copies(
    struct request_list *list, const struct ipc_client_connection *client)
{
	struct ipc_request *next;

	for (struct ipc_request *copy = TAILQ_FIRST(list); copy != NULL;
	     copy = next) {
		next = TAILQ_NEXT(copy, link);
		if (copy->from == client)
			free_copy(list, copy);
	}
}

static void
client_close(struct ipc_client_connection *client)
{
	struct ipc_server *server = client->server;
	struct ipc_request *request;

	TAILQ_FOREACH(request, &server->taken, link) {
		if (request->from == client)
			request->from = NULL;
	}
	drop_copies(&server->postponed, client);
	drop_copies(&server->resumed, client);
	TAILQ_REMOVE(&server->clients, client, link);
	if (server->client_count-- == server->options.connections_max)
		loop_watch_set(server->watch, LOOP_READ);
	sp_connection_close(client->connection);
	mem_free(client);
}

static void
on_lost(void *context, const char *reason)
{
	client_close(context);
}

static unsigned
connections_of(const struct ipc_server *server, pid_t pid)
{
	const struct ipc_client_connection *client;
	unsigned count = 0;

	TAILQ_FOREACH(client, &server->clients, link)
		count += pid != 0 && client->pid == pid;
	return count;
}

static void
client_add(struct ipc_server *server, int fd)
{
	pid_t pid = process_rank_peer(fd);
	struct ipc_client_connection *client;
	struct sp_connection_options options = {
	    .protocol = SP_REPLIER,
	    .body_bytes_max = IPC_HEADER_BYTES + IPC_PAYLOAD_BYTES_MAX,
	    .on_message = on_message,
	    .on_lost = on_lost,
	};

	if (server->options.connections_max == 0 &&
	    connections_of(server, pid) >= CONNECTIONS_OF_ONE_MAX &&
	    process_rank_is_lower(pid)) {
		warn(server, "ipc_connection_refused",
		    "a process has too many connections");
		close(fd);
		return;
	}
	client = mem_new(sizeof(*client));
	options.context = client;
	client->server = server;
	client->pid = pid;
	client->uid = host_peer_uid(fd);
	client->is_reader = process_rank_is_reader(pid);
	client->connection = sp_connection_create(server->loop, fd, &options);
	TAILQ_INSERT_TAIL(&server->clients, client, link);
	if (++server->client_count == server->options.connections_max)
		loop_watch_set(server->watch, 0);
	if (TAILQ_EMPTY(&server->free))
		sp_connection_pause(client->connection);
}

static void
on_acceptable(void *context, unsigned ready)
{
	struct ipc_server *server = context;
	int fd = accept4(server->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd >= 0) {
		client_add(server, fd);
	} else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
		log_event(LOG_WARN, "ipc_accept_failed", "reason=\"%s\"",
		    strerror(errno));
		loop_watch_set(server->watch, 0);
		loop_timer_start(server->pause, PAUSE_MS);
	}
}

static void
on_pause_over(void *context)
{
	struct ipc_server *server = context;

	loop_watch_set(server->watch, LOOP_READ);
}

static void
release(struct ipc_request *request)
{
	struct ipc_server *server = request->server;
	bool was_full = TAILQ_EMPTY(&server->free);

	buffer_clear(&request->message, KEEP_BYTES_MAX);
	TAILQ_REMOVE(&server->taken, request, link);
	TAILQ_INSERT_HEAD(&server->free, request, link);
	if (!was_full)
		return;
	if (!TAILQ_EMPTY(&server->resumed))
		loop_defer(server->loop, &server->resumption);
	clients_resume(server);
}

void
ipc_request_reply(
    struct ipc_request *request, enum status status, struct slice payload)
{
	struct ipc_client_connection *client = request->from;

	if (client != NULL && !request->is_answered)
		reply_send(
		    client, request->number, request->type, status, payload);
	/* Only now: the payload may be borrowed from the request. */
	release(request);
	if (client != NULL && --client->taken_count == REQUESTS_OF_ONE_MAX - 1)
		sp_connection_resume(client->connection);
}

unsigned
ipc_request_uid(const struct ipc_request *request)
{
	return request->from != NULL ? request->from->uid : UINT_MAX;
}

struct ipc_server *
ipc_request_server(const struct ipc_request *request)
{
	return request->server;
}

void
ipc_request_postpone(struct ipc_request *request)
{
	struct ipc_request *copy = mem_dup(request, sizeof(*request));

	CHECK(request->from != NULL);
	request->message = (struct buffer){0};
	TAILQ_INSERT_TAIL(&request->server->postponed, copy, link);
	release(request);
}

void
ipc_server_resume(struct ipc_server *server)
{
	TAILQ_CONCAT(&server->resumed, &server->postponed, link);
	loop_defer(server->loop, &server->resumption);
}

static void
hand_over_resumed(void *context)
{
	struct ipc_server *server = context;
	struct ipc_request *next;

	for (struct ipc_request *copy = TAILQ_FIRST(&server->resumed);
	     copy != NULL && !TAILQ_EMPTY(&server->free); copy = next) {
		copy->from->taken_count--;
		on_message(copy->from, copy->number, &copy->message);
		next = TAILQ_NEXT(copy, link);
		free_copy(&server->resumed, copy);
	}
}

void
ipc_request_reply_early(
    struct ipc_request *request, enum status status, struct slice payload)
{
	uint8_t header[IPC_HEADER_BYTES];

	if (request->from == NULL || request->is_answered)
		return;
	request->is_answered = true;
	ipc_header_encode(header, request->type, status, payload.size);
	sp_connection_send_at_once(request->from->connection, request->number,
	    slice_of(header, sizeof(header)), payload);
}

bool
ipc_request_is_orphan(const struct ipc_request *request)
{
	return request->from == NULL ||
	    sp_connection_has_ended(request->from->connection);
}

void
ipc_server_close(struct ipc_server *server)
{
	if (server == NULL)
		return;
	while (!TAILQ_EMPTY(&server->clients))
		client_close(TAILQ_FIRST(&server->clients));
	for (unsigned i = 0; i < server->options.requests_max; i++)
		buffer_deinit(&server->requests[i].message);
	mem_free(server->requests);
	loop_task_cancel(server->loop, &server->turn_end);
	loop_task_cancel(server->loop, &server->resumption);
	loop_timer_close(server->pause);
	loop_watch_close(server->watch);
	(void)unlink(server->address.sun_path);
	close(server->fd);
	mem_free(server);
}
