#include "common/client/client.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/tls/tls.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define BUFFER_KEPT_BYTES (1u << 20)

/* A request without its reply. */
struct flight {
	uint64_t id;
	uint64_t end; /* where in all that was ever queued it ends */
	uint8_t opcode;
};

struct client {
	struct connection *connection;
	uint64_t timeout_ms;
	uint8_t database;
	uint64_t next_id;
	struct buffer output;
	struct buffer input;
	size_t taken_bytes; /* of the input: the last reply, still borrowed */
	uint64_t queued_bytes; /* ever */
	struct buffer flights;
	struct flight last; /* whose reply was received last */
	uint64_t probe_id; /* of the last client_probe(); 0: none */
	struct error failure; /* OK while the connection is good */
	bool is_refused; /* that is why: nothing without a reply was applied */
	bool lacks_tls; /* the server has said that it requires TLS */
	enum frame_status refusal; /* what it has said then; else UNAVAILABLE */
};

enum status
client_log_in(struct client *client, const struct client_options *options,
    struct frame_reply *out, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_AUTH};
	enum status status;

	if (options->user != NULL)
		request.key = slice_of_string(options->user);
	request.value = slice_of_string(options->secret);
	status = client_call(client, &request, out, err);
	if (out->failure.status == FRAME_STATUS_FORBIDDEN &&
	    options->other_secret != NULL) {
		request.value = slice_of_string(options->other_secret);
		status = client_call(client, &request, out, err);
	}
	return status;
}

/* In a token the user's name stands in front of the last dot. */
struct slice
client_user_of(const struct client_options *options)
{
	const char *dot = strrchr(options->secret, '.');

	if (options->user != NULL)
		return slice_of_string(options->user);
	return dot != NULL
	    ? slice_of(options->secret, (size_t)(dot - options->secret))
	    : SLICE_EMPTY;
}

enum status
client_connect(const struct client_options *options, struct connection **out,
    struct error *err)
{
	const char *authority = options->tls_authority;
	struct tls_files files = {
	    .certificate = options->tls_certificate,
	    .key = options->tls_key != NULL ? options->tls_key
					    : options->tls_certificate,
	    .authority =
		authority != NULL && authority[0] != '\0' ? authority : NULL,
	    .use = TLS_CLIENT,
	};
	bool has_tls = authority != NULL || options->tls_certificate != NULL;

	return connection_open(options->endpoint != NULL
		? options->endpoint
		: CLIENT_ENDPOINT_DEFAULT,
	    has_tls ? &files : NULL,
	    options->connect_timeout_ms != 0
		? options->connect_timeout_ms
		: CLIENT_CONNECT_TIMEOUT_MS_DEFAULT,
	    out, err);
}

struct client *
client_create(
    struct connection *connection, const struct client_options *options)
{
	struct client *client = mem_new(sizeof(*client));

	client->connection = connection;
	client->timeout_ms = options->timeout_ms != 0
	    ? options->timeout_ms
	    : CLIENT_TIMEOUT_MS_DEFAULT;
	client->database = options->database;
	client->next_id = 1;
	client->refusal = FRAME_STATUS_UNAVAILABLE;
	return client;
}

enum status
client_open(const struct client_options *options, struct client **out,
    struct error *err)
{
	struct connection *connection;
	struct frame_reply reply;
	struct client *client;
	enum status status = client_connect(options, &connection, err);

	*out = NULL;
	if (status != STATUS_OK)
		return status;
	client = client_create(connection, options);
	if (options->secret != NULL)
		status = client_log_in(client, options, &reply, err);
	if (status == STATUS_OK)
		*out = client;
	else
		client_close(client);
	return status;
}

void
client_close(struct client *client)
{
	if (client == NULL)
		return;
	connection_close(client->connection);
	buffer_deinit(&client->output);
	buffer_deinit(&client->input);
	buffer_deinit(&client->flights);
	mem_free(client);
}

size_t
client_partial_bytes(const struct client *client)
{
	return buffer_size(&client->input) - client->taken_bytes;
}

bool
client_has_failed(const struct client *client)
{
	return client->failure.code != STATUS_OK;
}

bool
client_is_refused(const struct client *client)
{
	return client->is_refused;
}

bool
client_has_tls_failed(const struct client *client)
{
	return client->lacks_tls ||
	    connection_has_tls_failed(client->connection);
}

void
client_set_timeout(struct client *client, uint64_t timeout_ms)
{
	client->timeout_ms = timeout_ms;
}

size_t
client_in_flight(const struct client *client)
{
	return buffer_size(&client->flights) / sizeof(struct flight);
}

void
client_send(struct client *client, const struct frame_request *request)
{
	struct frame_request sent = *request;
	struct flight flight;
	size_t before = buffer_size(&client->output);

	sent.id = client->next_id++;
	if (sent.database == 0)
		sent.database = client->database;
	frame_request_encode(&client->output, &sent);
	client->queued_bytes += buffer_size(&client->output) - before;
	flight = (struct flight){.id = sent.id,
	    .end = client->queued_bytes,
	    .opcode = (uint8_t)sent.opcode};
	buffer_append(&client->flights, &flight, sizeof(flight));
}

/* Drops the reply that the last call lent. */
static void
end_loan(struct client *client)
{
	buffer_consume(&client->input, client->taken_bytes);
	client->taken_bytes = 0;
	if (buffer_size(&client->input) == 0)
		buffer_clear(&client->input, BUFFER_KEPT_BYTES);
}

/* Moves bytes once; a failure is for good. */
static enum status
move(struct client *client, uint64_t until_ns, struct error *err)
{
	if (connection_move(client->connection, &client->output, &client->input,
		until_ns, &client->failure) != STATUS_OK)
		return error_copy(err, &client->failure);
	return STATUS_OK;
}

enum status
client_flush(struct client *client, struct error *err)
{
	end_loan(client);
	if (client->failure.code != STATUS_OK)
		return error_copy(err, &client->failure);
	while (buffer_size(&client->output) > 0) {
		enum status status =
		    move(client, moment_ns_after(client->timeout_ms), err);

		if (status != STATUS_OK)
			return status;
	}
	buffer_clear(&client->output, BUFFER_KEPT_BYTES);
	return STATUS_OK;
}

bool
client_is_connected(struct client *client)
{
	struct error ignored;

	CHECK(client_in_flight(client) == 0);
	end_loan(client);
	/* What comes unasked is the end, or TLS's own. */
	while (client->failure.code == STATUS_OK &&
	    connection_await_input(client->connection, 0))
		(void)!move(
		    client, moment_ns_after(client->timeout_ms), &ignored);
	return client->failure.code == STATUS_OK &&
	    buffer_size(&client->input) == 0;
}

static struct flight
oldest_flight(const struct client *client)
{
	struct flight flight;

	memcpy(&flight, buffer_slice(&client->flights).data, sizeof(flight));
	return flight;
}

/*
 * The fate of the oldest request on a connection that broke. A server applies
 * whole requests only, so one that was not wholly sent was not applied.
 */
static enum status
fail_flight(struct client *client, struct frame_reply *out, struct error *err)
{
	struct flight flight = oldest_flight(client);
	uint64_t sent = client->queued_bytes - buffer_size(&client->output);

	buffer_consume(&client->flights, sizeof(flight));
	*out = (struct frame_reply){.id = flight.id, .opcode = flight.opcode};
	out->failure.status = client->refusal;
	error_copy(err, &client->failure);
	if (flight.end <= sent && !client->is_refused &&
	    frame_opcode_is_write(flight.opcode)) {
		out->failure.outcome = FRAME_OUTCOME_UNKNOWN;
		error_wrap(err, "%s: the outcome is unknown",
		    frame_opcode_name(flight.opcode));
		err->code = STATUS_UNKNOWN;
	}
	return err->code;
}

static enum status
status_of(const struct frame_failure *failure)
{
	if (failure->outcome == FRAME_OUTCOME_UNKNOWN)
		return STATUS_UNKNOWN;
	switch (failure->status) {
	case FRAME_STATUS_OK:
		return STATUS_OK;
	case FRAME_STATUS_NOT_FOUND:
		return STATUS_NOT_FOUND;
	case FRAME_STATUS_CONDITION_FAILED:
		return STATUS_CONFLICT;
	case FRAME_STATUS_NOT_INTEGER:
	case FRAME_STATUS_OVERFLOW:
	case FRAME_STATUS_INVALID:
	case FRAME_STATUS_KEY_SIZE:
	case FRAME_STATUS_VALUE_SIZE:
	case FRAME_STATUS_TOO_LARGE:
	case FRAME_STATUS_FORBIDDEN:
	case FRAME_STATUS_WRONG_TYPE:
		return STATUS_INVALID;
	case FRAME_STATUS_UNKNOWN_OPCODE:
	case FRAME_STATUS_VERSION:
		return STATUS_VERSION;
	case FRAME_STATUS_BUSY:
		return STATUS_BUSY;
	case FRAME_STATUS_UNAVAILABLE:
		return STATUS_UNAVAILABLE;
	case FRAME_STATUS_NO_SPACE:
		return STATUS_NO_SPACE;
	case FRAME_STATUS_MOVED:
		return STATUS_MOVED;
	case FRAME_STATUS_CROSS_SLOT:
		return STATUS_CROSS_SLOT;
	case FRAME_STATUS_INTERNAL:
		break;
	}
	/* A status of a later version of the protocol too. */
	return STATUS_IO;
}

/*
 * What is wrong with input that is no frame. Before a server knows what is
 * spoken it refuses a connection by a line of the Redis protocol.
 */
static void
set_babble(struct client *client, struct slice input)
{
	const uint8_t *end = memchr(input.data, '\r', input.size);
	struct error *err = &client->failure;

	client->is_refused = input.data[0] == '-' && end != NULL;
	if (client->is_refused)
		error_set(err, STATUS_UNAVAILABLE, "server error: %.*s",
		    (int)(end - input.data - 1), (const char *)input.data + 1);
	else if (input.data[0] != FRAME_MAGIC_REPLY) {
		/* No web server has applied a frame. */
		client->is_refused =
		    slice_starts_with(input, slice_of_string("HTTP/"));
		error_set(err, STATUS_CORRUPT,
		    "the endpoint does not speak kvstore's binary protocol: is "
		    "it the server's -tcp-addr? (port 9090 by default; 8080 is "
		    "for HTTP)");
	} else
		err->code = STATUS_CORRUPT;
}

/*
 * Takes a whole reply off the input, if there is one. What cannot be a reply
 * to the request that is due ends the connection.
 */
static enum frame_taken
take_reply(
    struct client *client, const struct flight *due, struct frame_reply *out)
{
	struct slice input = buffer_slice(&client->input);
	struct error *err = &client->failure;
	struct frame frame;
	enum frame_taken taken;
	size_t wanted;

	taken = frame_take(&input, FRAME_MAGIC_REPLY, FRAME_PAYLOAD_BYTES_MAX,
	    &frame, &wanted, err);
	if (taken == FRAME_BROKEN)
		set_babble(client, input);
	if (taken != FRAME_TAKEN)
		return taken;
	if (frame_reply_decode(&frame, out, err) != STATUS_OK)
		return FRAME_BROKEN;
	client->lacks_tls |= out->failure.detail == FRAME_DETAIL_TLS_REQUIRED;
	/* The refusal of a request that was not understood repeats its bits. */
	out->opcode &= (uint8_t)~FRAME_LOCAL;
	if ((out->id != due->id || out->opcode != due->opcode) &&
	    (out->id > client->probe_id || out->opcode != FRAME_OPCODE_PING)) {
		/* So a server refuses a stream, or a whole connection. */
		client->is_refused =
		    out->opcode == 0 && out->failure.status != FRAME_STATUS_OK;
		if (client->is_refused) {
			client->refusal = out->failure.status;
			error_set(err, status_of(&out->failure),
			    "server error %s: %.*s",
			    frame_status_name((uint8_t)out->failure.status),
			    (int)out->failure.text.size,
			    (const char *)out->failure.text.data);
		} else
			error_set(err, STATUS_CORRUPT,
			    "received a reply that matches no pending request");
		return FRAME_BROKEN;
	}
	client->taken_bytes = buffer_size(&client->input) - input.size;
	return FRAME_TAKEN;
}

/* The status of a reply that has come. */
static enum status
judge_reply(const struct frame_reply *reply, struct error *err)
{
	const struct frame_failure *failure = &reply->failure;
	enum status status = status_of(failure);

	if (failure->status == FRAME_STATUS_UNKNOWN_OPCODE)
		error_set(err, status,
		    "%s: the node's release does not support this request; "
		    "upgrade the node",
		    frame_opcode_name(reply->opcode));
	else if (status != STATUS_OK)
		error_set(err, status, "%s: %s%s%s%.*s",
		    frame_opcode_name(reply->opcode),
		    status == STATUS_UNKNOWN ? "the outcome is unknown: " : "",
		    frame_status_name((uint8_t)failure->status),
		    failure->text.size > 0 ? ": " : "",
		    TEXT_SHOWN(failure->text, ERROR_TEXT_BYTES_MAX));
	return status;
}

enum status
client_receive(
    struct client *client, struct frame_reply *out, struct error *err)
{
	uint64_t until_ns = moment_ns_after(client->timeout_ms);
	enum frame_taken taken = FRAME_PARTIAL;

	CHECK(client_in_flight(client) > 0);
	client->last = oldest_flight(client);
	end_loan(client);
	while (client->failure.code == STATUS_OK) {
		taken = take_reply(client, &client->last, out);
		if (taken == FRAME_TAKEN)
			break;
		if (taken == FRAME_PARTIAL)
			(void)!move(client, until_ns, err);
	}
	if (taken != FRAME_TAKEN)
		return fail_flight(client, out, err);
	buffer_consume(&client->flights, sizeof(struct flight));
	return judge_reply(out, err);
}

void
client_probe(struct client *client)
{
	const struct frame_request ping = {
	    .opcode = FRAME_OPCODE_PING, .id = client->next_id++};
	size_t before = buffer_size(&client->output);
	struct error ignored;

	client->probe_id = ping.id;
	frame_request_encode(&client->output, &ping);
	client->queued_bytes += buffer_size(&client->output) - before;
	(void)!client_flush(client, &ignored);
}

enum status
client_receive_event(struct client *client, uint64_t until_ns,
    struct frame_reply *out, struct error *err)
{
	CHECK(client_in_flight(client) == 0);
	CHECK(client->last.opcode == FRAME_OPCODE_WATCH ||
	    client->last.opcode == FRAME_OPCODE_EXPORT);
	end_loan(client);
	while (client->failure.code == STATUS_OK) {
		enum frame_taken taken = take_reply(client, &client->last, out);

		if (taken == FRAME_TAKEN)
			return judge_reply(out, err);
		if (taken == FRAME_BROKEN)
			break;
		if (!connection_await_input(client->connection, until_ns))
			return error_set(
			    err, STATUS_TIMEOUT, "nothing has changed");
		(void)!move(client, moment_ns_after(client->timeout_ms), err);
	}
	*out = (struct frame_reply){.opcode = client->last.opcode};
	out->failure.status = client->refusal;
	return error_copy(err, &client->failure);
}

enum status
client_call(struct client *client, const struct frame_request *request,
    struct frame_reply *out, struct error *err)
{
	CHECK(client_in_flight(client) == 0);
	client_send(client, request);
	return client_receive(client, out, err);
}

enum status
client_get(struct client *client, struct slice key, struct frame_entry *out,
    bool *found, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_GET, .key = key};
	struct frame_reply reply;
	enum status status = client_call(client, &request, &reply, err);

	*found = status == STATUS_OK;
	*out = reply.entry;
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status
client_put(struct client *client, struct slice key, struct slice value,
    uint64_t ttl_ms, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_PUT,
	    .key = key,
	    .value = value,
	    .ttl_ms = ttl_ms};
	struct frame_reply reply;

	return client_call(client, &request, &reply, err);
}

enum status
client_delete(
    struct client *client, struct slice key, bool *existed, struct error *err)
{
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_DELETE, .key = key};
	struct frame_reply reply;
	enum status status = client_call(client, &request, &reply, err);

	*existed = status == STATUS_OK && reply.result.affected;
	return status;
}
