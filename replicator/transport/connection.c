#include "replicator/transport/connection.h"

#include <stdbool.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "replicator/transport/channel.h"

/* What one reading asks for, at least and at most. */
#define RECEIVE_BYTES_MIN ((size_t)256 << 10)
#define RECEIVE_BYTES_MAX ((size_t)1 << 20)

/*
 * So much does not wait for the end of the turn: it goes while it is in the
 * processor's cache, and the same memory takes what follows.
 */
#define PUSH_BYTES ((size_t)256 << 10)

/* Larger memory is not kept for what is sent later. */
#define KEPT_BYTES_MAX ((size_t)4 << 20)

/* The largest body that a node without the key has reason to send. */
#define GUEST_BODY_BYTES_MAX envelope_body_bytes_max(ENVELOPE_ROSTER)

struct connection {
	struct connection_options options;
	struct channel *channel;
	struct loop_watch *watch;
	struct loop_task flush;
	bool is_closed;
	bool is_inside; /* on_envelope() */

	struct buffer input;
	bool has_head; /* the first of the input */
	struct envelope envelope;
	uint64_t received_bytes;

	/*
	 * Envelopes gather in the queue. When the kernel has taken all of what
	 * is being sent, they become that, and are not dropped any more.
	 */
	struct buffer queue;
	struct buffer queue_sizes; /* a uint32_t for each, oldest first */
	struct buffer sending;
	size_t sending_count;
	uint64_t sent_count;
	uint64_t dropped_count;
};

static size_t
queue_count(const struct connection *connection)
{
	return buffer_size(&connection->queue_sizes) / sizeof(uint32_t);
}

static bool
has_output(const struct connection *connection)
{
	return buffer_size(&connection->sending) > 0 ||
	    buffer_size(&connection->queue) > 0;
}

static void
connection_free(struct connection *connection)
{
	buffer_deinit(&connection->input);
	buffer_deinit(&connection->queue);
	buffer_deinit(&connection->queue_sizes);
	buffer_deinit(&connection->sending);
	mem_free(connection);
}

void
connection_close(struct connection *connection)
{
	CHECK(!connection->is_closed);
	connection->is_closed = true;
	loop_task_cancel(connection->options.loop, &connection->flush);
	loop_watch_close(connection->watch);
	channel_close(connection->channel);
	if (!connection->is_inside)
		connection_free(connection);
}

static void
connection_fail(struct connection *connection, const struct error *reason)
{
	connection->options.on_closed(
	    connection->options.context, connection, reason);
	connection_close(connection);
}

static void
queue_to_sending(struct connection *connection)
{
	struct buffer spare = connection->sending;

	connection->sending = connection->queue;
	connection->sending_count = queue_count(connection);
	connection->queue = spare;
	buffer_clear(&connection->queue, KEPT_BYTES_MAX);
	buffer_clear(&connection->queue_sizes, KEPT_BYTES_MAX);
}

/* Sends what the kernel takes, and goes on when it takes more. */
static enum status
push(struct connection *connection, struct error *err)
{
	struct buffer *sending = &connection->sending;
	size_t taken;

	if (buffer_size(sending) == 0)
		queue_to_sending(connection);
	if (channel_send(connection->channel, buffer_slice(sending), &taken,
		err) != STATUS_OK)
		return err->code;
	buffer_consume(sending, taken);
	if (buffer_size(sending) == 0) {
		connection->sent_count += connection->sending_count;
		connection->sending_count = 0;
	}
	if (channel_is_blocked(connection->channel)) {
		loop_watch_set(connection->watch, LOOP_READ | LOOP_WRITE);
		return STATUS_OK;
	}
	loop_watch_set(connection->watch, LOOP_READ);
	/* Where nothing was taken, the other side must first say something. */
	if (taken > 0 && has_output(connection))
		loop_defer(connection->options.loop, &connection->flush);
	return STATUS_OK;
}

static void
on_flush(void *context)
{
	struct connection *connection = context;
	struct error err;

	if (push(connection, &err) != STATUS_OK)
		connection_fail(connection, &err);
}

/* Takes one envelope off the input; false where that has none (yet). */
static bool
take_envelope(struct connection *connection, struct error *err)
{
	struct envelope *envelope = &connection->envelope;
	struct slice input = buffer_slice(&connection->input);
	struct slice body;

	if (!connection->has_head) {
		if (input.size < ENVELOPE_HEAD_BYTES)
			return false;
		if (envelope_decode(input.data, envelope, err) != STATUS_OK)
			return false;
		if (envelope->body_size > GUEST_BODY_BYTES_MAX &&
		    connection_kind(connection) == LINK_GUEST) {
			error_set(err, STATUS_INVALID,
			    "a large message without the cluster key");
			return false;
		}
		connection->has_head = true;
	}
	if (input.size - ENVELOPE_HEAD_BYTES < envelope->body_size)
		return false;
	body = slice_of(input.data + ENVELOPE_HEAD_BYTES, envelope->body_size);
	if (envelope_check(envelope, body, err) != STATUS_OK)
		return false;
	if (envelope_kind_exists(envelope->kind))
		connection->options.on_envelope(
		    connection->options.context, connection, envelope, body);
	connection->has_head = false;
	buffer_consume(
	    &connection->input, ENVELOPE_HEAD_BYTES + envelope->body_size);
	return !connection->is_closed;
}

/*
 * A large body is not reserved at once, but as it comes: the other side must
 * send what it has announced.
 */
static size_t
wanted_bytes(const struct connection *connection)
{
	size_t have = buffer_size(&connection->input);
	size_t want = 0;

	if (connection->has_head)
		want =
		    ENVELOPE_HEAD_BYTES + connection->envelope.body_size - have;
	want = want < RECEIVE_BYTES_MIN ? RECEIVE_BYTES_MIN : want;
	return want > RECEIVE_BYTES_MAX ? RECEIVE_BYTES_MAX : want;
}

static void
on_received(struct connection *connection)
{
	size_t before = buffer_size(&connection->input);
	struct error err = {.code = STATUS_OK};

	if (channel_receive(connection->channel, &connection->input,
		wanted_bytes(connection), &err) != STATUS_OK) {
		connection_fail(connection, &err);
		return;
	}
	connection->received_bytes += buffer_size(&connection->input) - before;
	connection->is_inside = true;
	while (take_envelope(connection, &err))
		;
	connection->is_inside = false;
	if (connection->is_closed) {
		connection_free(connection);
		return;
	}
	if (err.code != STATUS_OK) {
		connection_fail(connection, &err);
		return;
	}
	if (buffer_size(&connection->input) == 0)
		buffer_clear(&connection->input, KEPT_BYTES_MAX);
	/* TLS may have waited for what came. */
	if (has_output(connection) && !channel_is_blocked(connection->channel))
		loop_defer(connection->options.loop, &connection->flush);
}

static void
on_ready(void *context, unsigned ready)
{
	struct connection *connection = context;

	if (ready == LOOP_WRITE)
		on_flush(connection);
	else
		on_received(connection);
}

struct connection *
connection_create(const struct connection_options *options, int fd,
    struct tls_session *session)
{
	struct connection *connection = mem_new(sizeof(*connection));

	connection->options = *options;
	connection->channel =
	    channel_create(fd, session, options->may_be_clear);
	connection->flush.run = on_flush;
	connection->flush.context = connection;
	connection->watch =
	    loop_watch_create(options->loop, fd, on_ready, connection);
	loop_watch_set(connection->watch, LOOP_READ);
	return connection;
}

/*
 * The oldest go where there are too many, or too many bytes even without them:
 * so that a large one is not lost to a PING behind it.
 */
static void
drop_oldest(struct connection *connection)
{
	struct buffer *sizes = &connection->queue_sizes;
	uint32_t oldest;

	for (;;) {
		memcpy(&oldest, sizes->data + sizes->start, sizeof(oldest));
		if (queue_count(connection) <=
			connection->options.queue_messages_max &&
		    buffer_size(&connection->queue) - oldest <
			connection->options.queue_bytes_max)
			return;
		buffer_consume(&connection->queue, oldest);
		buffer_consume(sizes, sizeof(oldest));
		connection->dropped_count++;
	}
}

void
connection_send(struct connection *connection, const struct envelope *envelope,
    struct slice body)
{
	uint32_t size = (uint32_t)(ENVELOPE_HEAD_BYTES + body.size);
	uint8_t *place;
	struct error ignored;

	if (connection->is_closed)
		return;
	place = buffer_reserve(&connection->queue, size);
	envelope_encode(place, envelope, body);
	if (body.size > 0)
		memcpy(place + ENVELOPE_HEAD_BYTES, body.data, body.size);
	buffer_commit(&connection->queue, size);
	buffer_append(&connection->queue_sizes, &size, sizeof(size));
	drop_oldest(connection);
	/* Where the kernel takes no more, it says when it does. */
	if (channel_is_blocked(connection->channel))
		return;
	/* What fails here fails again at the end of the turn, and is told. */
	if (buffer_size(&connection->queue) >= PUSH_BYTES)
		(void)!push(connection, &ignored);
	loop_defer(connection->options.loop, &connection->flush);
}

void
connection_flush(struct connection *connection)
{
	struct error ignored;

	/* The first push may only complete an earlier one. */
	if (push(connection, &ignored) == STATUS_OK && has_output(connection))
		(void)!push(connection, &ignored);
}

void
connection_widen(struct connection *connection, size_t queue_messages_max)
{
	connection->options.queue_messages_max = queue_messages_max;
}

bool
connection_failed_in_tls(const struct connection *connection)
{
	return channel_has_tls_failed(connection->channel);
}

enum link_kind
connection_kind(const struct connection *connection)
{
	return channel_kind(connection->channel);
}

void
connection_binding(const struct connection *connection, uint8_t *out)
{
	channel_binding(connection->channel, out);
}

bool
connection_is_with(const struct connection *connection, const char *name)
{
	return channel_is_with(connection->channel, name);
}

const struct envelope *
connection_partial(const struct connection *connection)
{
	return connection->has_head ? &connection->envelope : NULL;
}

uint64_t
connection_received_bytes(const struct connection *connection)
{
	return connection->received_bytes;
}

void
connection_add_counts(
    const struct connection *connection, struct transport_peer_status *out)
{
	out->sent += connection->sent_count;
	out->dropped += connection->dropped_count;
	out->queued_bytes +=
	    buffer_size(&connection->queue) + buffer_size(&connection->sending);
}
