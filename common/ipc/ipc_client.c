#include "common/ipc/ipc_client.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_socket.h"
#include "common/ipc/sp_connection.h"
#include "common/log/log.h"
#include "common/loop/loop.h"

/* A restarted server is found again within this many milliseconds. */
#define RECONNECT_MS_MIN 5
#define RECONNECT_MS_MAX 20

#define WARN_INTERVAL_MS 10000

/*
 *          connected          HELLO answered        ipc_client_send()
 *   LOST ----------> GREETING --------------> READY ----------------> BUSY
 *    ^                 |                      |  ^                   |
 *    |                 |                      |  +------ reply ------+
 *    +------ lost -----+----------------------+----------------------+
 *
 * Without on_ready, GREETING is skipped.
 */
enum client_state {
	CLIENT_LOST,
	CLIENT_GREETING,
	CLIENT_READY,
	CLIENT_BUSY,
};

static const char *const state_names[] = {"lost", "greeting", "ready", "busy"};

static const bool moves[4][4] = {
    [CLIENT_LOST] = {[CLIENT_GREETING] = true, [CLIENT_READY] = true},
    [CLIENT_GREETING] = {[CLIENT_LOST] = true, [CLIENT_READY] = true},
    [CLIENT_READY] = {[CLIENT_LOST] = true, [CLIENT_BUSY] = true},
    [CLIENT_BUSY] = {[CLIENT_LOST] = true, [CLIENT_READY] = true},
};

struct ipc_client {
	struct ipc_client_options options;
	struct loop *loop;
	struct sockaddr_un address;
	struct sp_connection *connection; /* NULL: there is none */
	struct loop_timer *reconnect; /* runs while there is none */
	uint64_t reconnect_ms;
	enum client_state state;
	enum ipc_type type; /* of the request in flight */
	uint32_t number; /* of the same */
	struct log_limiter limiter;
};

static void on_open(void *context);
static void on_message(void *context, uint32_t number, struct buffer *body);
static void on_gone(void *context, const char *reason);

static void
client_move(struct ipc_client *client, enum client_state to)
{
	CHECK(moves[client->state][to]);
	log_event(LOG_DEBUG, "ipc_client_moved", "from=%s to=%s",
	    state_names[client->state], state_names[to]);
	client->state = to;
}

static void
reconnect_later(struct ipc_client *client, uint64_t after_ms)
{
	client->reconnect_ms = after_ms;
	loop_timer_start(client->reconnect, after_ms);
}

static void
on_reconnect(void *context)
{
	struct ipc_client *client = context;
	struct sp_connection_options options = {
	    .protocol = SP_REQUESTER,
	    .body_bytes_max = IPC_HEADER_BYTES + IPC_SCRIPT_REPLY_BYTES_MAX,
	    .on_open = client->options.on_ready != NULL ? on_open : NULL,
	    .on_message = on_message,
	    .on_lost = on_gone,
	    .context = client,
	};
	int fd = ipc_socket_connect(&client->address);

	if (fd < 0) {
		reconnect_later(client,
		    client->reconnect_ms * 2 < RECONNECT_MS_MAX
			? client->reconnect_ms * 2
			: RECONNECT_MS_MAX);
		return;
	}
	client->connection = sp_connection_create(client->loop, fd, &options);
	if (options.on_open == NULL)
		client_move(client, CLIENT_READY);
}

enum status
ipc_client_create(struct loop *loop, const struct ipc_client_options *options,
    struct ipc_client **out, struct error *err)
{
	struct ipc_client *client;
	struct sockaddr_un address;

	CHECK(options->on_reply != NULL && options->on_lost != NULL);
	*out = NULL;
	if (ipc_socket_address(options->path, &address, err) != STATUS_OK)
		return err->code;
	client = mem_new(sizeof(*client));
	client->options = *options;
	client->options.path = NULL;
	client->loop = loop;
	client->address = address;
	client->limiter.interval_ms = WARN_INTERVAL_MS;
	client->reconnect = loop_timer_create(loop, on_reconnect, client);
	client->reconnect_ms = RECONNECT_MS_MIN;
	on_reconnect(client);
	*out = client;
	return STATUS_OK;
}

bool
ipc_client_is_ready(const struct ipc_client *client)
{
	return client->state == CLIENT_READY;
}

static void
request_send(struct ipc_client *client, enum ipc_type type,
    struct slice payload, bool is_lent)
{
	uint8_t header[IPC_HEADER_BYTES];

	CHECK(payload.size <= ipc_request_bytes_max(type));
	client->type = type;
	client->number = (client->number + 1) & SP_NUMBER_MAX;
	ipc_header_encode(header, type, STATUS_OK, payload.size);
	(is_lent ? sp_connection_lend : sp_connection_send)(client->connection,
	    client->number, slice_of(header, sizeof(header)), payload);
}

void
ipc_client_send(
    struct ipc_client *client, enum ipc_type type, struct slice payload)
{
	CHECK(type != IPC_HELLO);
	client_move(client, CLIENT_BUSY);
	request_send(client, type, payload, false);
}

void
ipc_client_lend(
    struct ipc_client *client, enum ipc_type type, struct slice payload)
{
	CHECK(type != IPC_HELLO);
	client_move(client, CLIENT_BUSY);
	request_send(client, type, payload, true);
}

static void
connection_drop(struct ipc_client *client)
{
	bool was_known =
	    client->state == CLIENT_READY || client->state == CLIENT_BUSY;

	sp_connection_close(client->connection);
	client->connection = NULL;
	if (client->state != CLIENT_LOST)
		client_move(client, CLIENT_LOST);
	reconnect_later(client, RECONNECT_MS_MIN);
	if (was_known)
		client->options.on_lost(client->options.context);
}

static void
on_gone(void *context, const char *reason)
{
	connection_drop(context);
}

/* The other side makes no sense: start again with a new connection. */
static void
connection_break(struct ipc_client *client, const char *reason)
{
	uint64_t suppressed;

	if (log_limiter_pass(
		&client->limiter, loop_now_ms(client->loop), &suppressed))
		log_event(
		    LOG_WARN, "ipc_connection_broken", "reason=\"%s\"", reason);
	connection_drop(client);
}

static void
on_open(void *context)
{
	struct ipc_client *client = context;

	client_move(client, CLIENT_GREETING);
	request_send(
	    client, IPC_HELLO, slice_of_string(KVSTORE_VERSION), false);
}

static void
on_greeted(struct ipc_client *client, const struct ipc_message *message)
{
	if (message->payload.size < 8) {
		connection_break(client, "invalid handshake");
		return;
	}
	client_move(client, CLIENT_READY);
	client->options.on_ready(
	    client->options.context, u64_load(message->payload.data));
}

/* The server refuses a request as if it were a greeting, and does nothing. */
static bool
is_refusal(const struct ipc_message *message)
{
	return message->type == IPC_HELLO && message->status != STATUS_OK;
}

static void
on_message(void *context, uint32_t number, struct buffer *body)
{
	struct ipc_client *client = context;
	struct ipc_message message;
	struct error err;
	enum status status =
	    ipc_reply_decode(buffer_slice(body), &message, &err);
	bool is_greeting = client->state == CLIENT_GREETING;

	if ((!is_greeting && client->state != CLIENT_BUSY) ||
	    number != client->number) {
		connection_break(client, "unexpected reply");
		return;
	}

	if (status == STATUS_OK && message.type != client->type &&
	    !is_refusal(&message))
		status = error_set(&err, STATUS_INVALID, "reply of type %s",
		    ipc_type_name(message.type));
	if (status == STATUS_OK && is_greeting && message.status != STATUS_OK)
		status = error_set(&err, message.status, "refused: %.*s",
		    (int)message.payload.size,
		    (const char *)message.payload.data);
	if (status != STATUS_OK)
		connection_break(client, err.text);
	else if (is_greeting)
		on_greeted(client, &message);
	else {
		client_move(client, CLIENT_READY);
		client->options.on_reply(
		    client->options.context, message.status, message.payload);
	}
}

void
ipc_client_close(struct ipc_client *client)
{
	if (client == NULL)
		return;
	sp_connection_close(client->connection);
	loop_timer_close(client->reconnect);
	mem_free(client);
}
