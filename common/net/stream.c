/*
 * When its socket is readable, a stream receives and gives its owner a turn
 * with the input. Only what the owner leaves unconsumed is copied into the
 * stream's own buffer. Output is appended to a buffer, and sent by
 * stream_work() at the end of the loop's turn, which also reports the end of
 * the stream and frees a closed one. So an owner may close a stream inside a
 * handler.
 */
#include "common/net/stream.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/log/log.h"
#include "common/net/net_private.h"
#include "common/os/clock.h"
#include "common/os/host.h"

/* Kept input grows by as much as there is, within these bounds. */
#define READ_MORE_MIN (16 * 1024)
#define READ_MORE_MAX (1024 * 1024)

/* A peer may announce more than it sends. Larger input grows as it arrives. */
#define EXPECTED_BYTES_MAX (4u << 20)

/* So much output memory is kept for the next streams. */
#define SPARE_OUTPUT_BYTES_MAX (256 * 1024)

/* What may be answered and not sent, while others are: so many, for so long. */
#define UNSENT_MAX 64
#define UNSENT_NS_MAX 500000

static void on_ready(void *context, unsigned ready);
static void stream_flush(struct stream *stream);
static void stream_turn(struct stream *stream);
static void end_tell(struct stream *stream);

static const char *const state_names[] = {
    "open", "finishing", "lingering", "closed"};

static void
stream_move(struct stream *stream, enum stream_state to)
{
	/* Every move goes forward, and LINGERING follows FINISHING alone. */
	CHECK(to > stream->state);
	CHECK(to != STREAM_LINGERING || stream->state == STREAM_FINISHING);
	log_event(LOG_DEBUG, "stream_moved", "stream=%llu from=%s to=%s",
	    (unsigned long long)stream->number, state_names[stream->state],
	    state_names[to]);
	stream->state = to;
}

struct stream *
stream_create(struct net *net, int fd, const struct stream_handlers *handlers,
    void *context)
{
	struct stream *stream = mem_new(sizeof(*stream));
	struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(peer);

	CHECK(fd >= 0 && handlers->on_data != NULL);
	stream->net = net;
	stream->fd = fd;
	STAILQ_INIT(&stream->sources);
	stream->handlers = handlers;
	stream->context = context;
	stream->number = ++net->last_number;
	stream->active_ms = loop_now_ms(net->loop);
	stream->output_limit = net->options.output_bytes_high;
	/* A peer that is gone already has no address: it counts as public. */
	(void)getpeername(fd, (struct sockaddr *)&peer, &size);
	stream->is_public = host_is_public(&peer);
	stream->watch = loop_watch_create(net->loop, fd, on_ready, stream);
	TAILQ_INSERT_TAIL(&net->streams, stream, link);
	net->stream_count++;
	/* The first visit at the end of the turn also starts the sweep. */
	net_queue(net, stream);
	stream_update_interest(stream);
	return stream;
}

void
stream_update_interest(struct stream *stream)
{
	unsigned interest = 0;

	if (stream->state == STREAM_OPEN && !stream->is_unwatched &&
	    !stream->is_blocked && !stream->has_ended &&
	    !stream->awaits_handshake && !read_ahead_replaces_socket(stream))
		interest |= LOOP_READ;
	if (stream->state == STREAM_LINGERING || stream->ahead.is_receiving)
		interest |= LOOP_READ;
	if (stream->is_write_awaited)
		interest |= LOOP_WRITE;
	if (interest == stream->interest)
		return;
	loop_watch_set(stream->watch, interest);
	stream->interest = interest;
}

void
stream_end(struct stream *stream, enum stream_end why)
{
	if (stream->state == STREAM_CLOSED)
		return;
	stream_move(stream, STREAM_CLOSED);
	stream->end = why;
	loop_watch_close(stream->watch);
	stream->watch = NULL;
	cipher_end(stream);
	shared_sources_release(stream);
	close(stream->fd);
	stream->fd = -1;
	net_queue(stream->net, stream);
}

static void
stream_free(struct stream *stream)
{
	struct net *net = stream->net;

	hold_release(stream);
	handshake_dequeue(stream);
	sources_close(stream);
	if (stream->handlers->on_closed != NULL)
		stream->handlers->on_closed(
		    stream, stream->context, stream->end);
	TAILQ_REMOVE(&net->streams, stream, link);
	if (stream->is_first)
		TAILQ_REMOVE(&net->first, stream, first_link);
	net->stream_count--;
	net->exempt_count -= stream->is_exempt;
	if (stream->cipher != NULL) {
		net->options.cipher->close(stream->cipher);
		net->encrypted_count--;
	}
	spooled_close(stream);
	read_ahead_close(stream);
	buffer_deinit(&stream->kept);
	buffer_deinit(&stream->output);
	buffer_deinit(&stream->sealed);
	mem_free(stream);
}

static bool
input_is_empty(const struct stream *stream)
{
	return stream_input(stream).size == 0;
}

void
stream_take_due_turn(struct stream *stream)
{
	bool wants_turn = stream->wants_turn;

	stream->wants_turn = false;
	if (UNLIKELY(stream->spooled_input != NULL))
		spooled_settle_input(stream);
	if (wants_turn && stream_takes(stream) && !input_is_empty(stream))
		stream_turn(stream);
}

void
stream_work(struct stream *stream)
{
	if (stream->state == STREAM_CLOSED) {
		stream_free(stream);
		return;
	}
	stream_take_due_turn(stream);
	if (UNLIKELY(read_ahead_replaces_socket(stream)))
		read_ahead_deliver(stream);
	stream_flush(stream);
	end_tell(stream);
}

/* Gives the owner its say about the peer's end, when nothing is left to do. */
static void
end_tell(struct stream *stream)
{
	if (!stream->has_ended || stream->end_is_told || stream->wants_turn ||
	    !stream_takes(stream))
		return;
	stream->end_is_told = true;
	if (stream->handlers->on_end != NULL)
		stream->handlers->on_end(stream, stream->context);
	else
		stream_finish(stream);
}

static void
reserve_expected(struct stream *stream)
{
	size_t size =
	    u64_excess(stream->expected_bytes, buffer_size(&stream->kept));

	stream->expected_bytes = 0;
	if (stream->spooled_input == NULL)
		(void)buffer_reserve(&stream->kept, size + READ_MORE_MIN);
}

/* One on_data, and what follows from it. */
static void
stream_turn(struct stream *stream)
{
	const struct net_options *options = &stream->net->options;
	struct slice left;

	if (UNLIKELY(stream->spooled_input != NULL) && !spooled_receive(stream))
		return;
	stream->had_output = buffer_size(&stream->output) > 0;
	stream->is_inside = true;
	stream->handlers->on_data(stream, stream->context);
	stream->is_inside = false;
	left = stream->fresh;
	stream->fresh = SLICE_EMPTY;
	if (stream->state == STREAM_CLOSED)
		return;
	if (UNLIKELY(stream->expected_bytes > 0))
		reserve_expected(stream);
	if (left.size > 0)
		buffer_append_slice(&stream->kept, left);
	else if (UNLIKELY(stream->spooled_input != NULL))
		spooled_settle_input(stream);
	else if (buffer_size(&stream->kept) == 0)
		buffer_deinit(&stream->kept);
	if (stream_takes(stream) &&
	    stream_input(stream).size >= options->input_bytes_max)
		stream_end(stream, STREAM_END_FLOODED);
}

/*
 * Sends what was answered at the end of the loop's turn. Sends one behind the
 * other cost less than between the answers, where each wakes a client that
 * takes the processor; but nobody waits for many others, or for a slow one.
 */
static void
send_later(struct stream *stream)
{
	struct net *net = stream->net;
	uint64_t now_ns = clock_monotonic_ns(&clock_system);

	net_queue(net, stream);
	if (net->unsent_count++ == 0)
		net->unsent_ns = now_ns;
	if (net->unsent_count == UNSENT_MAX ||
	    now_ns - net->unsent_ns > UNSENT_NS_MAX)
		net_work(net);
}

static void
linger_read(struct stream *stream)
{
	ssize_t got =
	    recv(stream->fd, stream->net->read_bytes, NET_READ_BYTES, 0);

	if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
		stream_end(stream, STREAM_END_OURS);
}

void
stream_accept_bytes(struct stream *stream, struct slice bytes)
{
	if (UNLIKELY(stream->cipher != NULL)) {
		if (cipher_take(stream, bytes))
			stream_turn(stream);
		return;
	}
	stream->received_bytes += bytes.size;
	if (buffer_size(&stream->kept) == 0)
		stream->fresh = bytes;
	else if (bytes.data == stream->net->read_bytes)
		buffer_append_slice(&stream->kept, bytes);
	else
		buffer_commit(&stream->kept, bytes.size);
	stream_turn(stream);
}

void
stream_receive(struct stream *stream)
{
	struct buffer *kept = &stream->kept;
	size_t have = buffer_size(kept);
	size_t size = NET_READ_BYTES;
	uint8_t *place = stream->net->read_bytes;
	ssize_t got;

	if (have > 0 && stream->cipher == NULL) {
		size = kept->capacity - kept->end;
		if (size < READ_MORE_MIN)
			size = u64_max(have, READ_MORE_MIN);
		size = u64_min(size, READ_MORE_MAX);
		place = buffer_reserve(kept, size);
	}
	got = recv(stream->fd, place, size, 0);
	if (got < 0) {
		if (errno != EAGAIN && errno != EINTR)
			stream_end(stream, STREAM_END_PEER);
		return;
	}
	stream->active_ms = loop_now_ms(stream->net->loop);
	if (got == 0) {
		stream->has_ended = true;
		stream_update_interest(stream);
		end_tell(stream);
		return;
	}
	stream->net->received_bytes += (uint64_t)got;
	if (UNLIKELY(!stream->has_begun))
		cipher_begin(stream, place[0]);
	stream_accept_bytes(stream, slice_of(place, (size_t)got));
	send_later(stream);
}

static void
on_ready(void *context, unsigned ready)
{
	struct stream *stream = context;

	if (ready == LOOP_WRITE) {
		stream_flush(stream);
		return;
	}
	if (stream->state == STREAM_LINGERING) {
		linger_read(stream);
		return;
	}
	if (UNLIKELY(stream->ahead.is_receiving)) {
		read_ahead_receive(stream);
		if ((ready & LOOP_WRITE) != 0)
			stream_flush(stream);
		return;
	}
	/*
	 * A pause leaves the watch alone, since most are over before more
	 * bytes come; when they do come, it is time to stop watching.
	 */
	if (stream->is_paused && stream->receives_in_pause) {
		stream->receives_in_pause = false;
	} else if (stream->is_paused) {
		if (stream->ends_with_peer && stream_peer_has_ended(stream)) {
			stream_end(stream, STREAM_END_PEER);
			return;
		}
		stream->is_unwatched = true;
		stream_update_interest(stream);
		return;
	}
	/* Otherwise the input could grow faster than the turns consume it. */
	if (UNLIKELY(stream->wants_turn) &&
	    stream_input(stream).size >= NET_READ_BYTES)
		return;
	if (UNLIKELY(stream->net->options.cipher != NULL) &&
	    !stream->is_ready && handshake_must_wait(stream))
		stream_update_interest(stream);
	else
		stream_receive(stream);
}

/* Hands the memory of sent output to whoever needs some next. */
static void
output_release(struct stream *stream)
{
	struct net *net = stream->net;

	if (net->spare_count == NET_SPARE_OUTPUTS ||
	    net->spare_bytes + stream->output.capacity >
		SPARE_OUTPUT_BYTES_MAX) {
		buffer_deinit(&stream->output);
		return;
	}
	net->spare_bytes += stream->output.capacity;
	net->spare_outputs[net->spare_count++] = stream->output;
	stream->output = (struct buffer){0};
}

static void
all_sent(struct stream *stream)
{
	output_release(stream);
	if (stream->state != STREAM_FINISHING)
		return;
	/*
	 * Closing a socket that has unread input resets the connection, and
	 * the peer may lose our last words: so shut our side, read on, and
	 * close when the peer does.
	 */
	if ((stream->has_ended && !stream->ahead.is_cut) ||
	    shutdown(stream->fd, SHUT_WR) != 0) {
		stream_end(stream, STREAM_END_OURS);
		return;
	}
	stream_move(stream, STREAM_LINGERING);
	stream->active_ms = loop_now_ms(stream->net->loop);
}

/* What may wait of the output at most, but for one answer. */
static size_t
output_max(const struct net *net)
{
	const struct net_options *options = &net->options;

	return u64_max(options->output_bytes_max, options->output_bytes_high);
}

/* The next turn may add its share to what waits. */
static void
output_limit_set(struct stream *stream)
{
	size_t max = output_max(stream->net);
	size_t limit = buffer_size(&stream->output) +
	    stream->net->options.output_bytes_high;

	stream->output_limit = u64_min(limit, max);
}

size_t
stream_send_bytes(struct stream *stream, struct slice bytes)
{
	ssize_t sent;

	do
		sent = send(stream->fd, bytes.data, bytes.size, MSG_NOSIGNAL);
	while (sent < 0 && errno == EINTR);
	if (sent < 0 && errno != EAGAIN)
		stream_end(stream, STREAM_END_PEER);
	stream->is_write_awaited = sent < (ssize_t)bytes.size;
	if (sent <= 0)
		return 0;
	sync_point("sent");
	stream->net->sent_bytes += (uint64_t)sent;
	stream->sent_bytes += (uint64_t)sent;
	stream->active_ms = loop_now_ms(stream->net->loop);
	return (size_t)sent;
}

/* Sends what the kernel takes; false if the stream has ended. */
static bool
stream_send(struct stream *stream)
{
	const struct net_options *options = &stream->net->options;
	struct buffer *bytes;

	if (options->before_send != NULL)
		options->before_send(options->before_send_context);
	stream->is_write_awaited = false;
	if (UNLIKELY(stream->spooled_output != NULL) && !spooled_send(stream))
		return stream->state != STREAM_CLOSED;
	while (!stream->is_write_awaited &&
	    buffer_size(bytes = cipher_output(stream)) > 0)
		buffer_consume(
		    bytes, stream_send_bytes(stream, buffer_slice(bytes)));
	return stream->state != STREAM_CLOSED;
}

/* Sends what it can, and stops or restarts reading accordingly. */
static void
stream_flush(struct stream *stream)
{
	struct buffer *output = &stream->output;
	size_t max = output_max(stream->net);
	bool was_full = buffer_size(output) > stream->output_limit;
	size_t waiting;
	size_t unsent;
	bool is_sent;

	if (stream->held_bytes > 0 && hold_continues(stream))
		return;
	if ((stream->state != STREAM_OPEN &&
		stream->state != STREAM_FINISHING) ||
	    !stream_send(stream))
		return;
	is_sent = !stream->is_write_awaited;
	if (UNLIKELY(!is_sent))
		read_ahead_observe(stream);
	waiting = buffer_size(output);
	if (UNLIKELY(stream_has_sources(stream))) {
		if (is_sent ||
		    (stream->spools_sources && spooled_make_room(stream)))
			sources_advance(stream);
		waiting += stream->source_bytes;
		is_sent = false;
	}
	output_limit_set(stream);
	unsent = waiting;
	if (UNLIKELY(stream->spooled_output != NULL))
		unsent += spool_buffer_size(stream->spooled_output);
	if (unsent > max) {
		stream->is_blocked = true;
	} else if (stream->is_blocked ? unsent <= max / 2 : was_full) {
		/* What the owner left because of its output can go on now. */
		stream->is_blocked = false;
		stream->wants_turn = true;
		net_queue(stream->net, stream);
	}
	if (buffer_size(output) == 0 && output->data != NULL)
		output_release(stream);
	if (is_sent && stream->state == STREAM_FINISHING)
		all_sent(stream);
	if (stream->state == STREAM_CLOSED)
		return;
	stream_update_interest(stream);
	if (stream->tells_drained &&
	    (stream_has_sources(stream) ? waiting <= SOURCE_DRAINED_BYTES
					: is_sent)) {
		stream->tells_drained = false;
		if (stream->handlers->on_drained != NULL)
			stream->handlers->on_drained(stream, stream->context);
	}
}

struct slice
stream_input(const struct stream *stream)
{
	if (stream->fresh.size > 0)
		return stream->fresh;
	if (UNLIKELY(stream->spooled_input != NULL))
		return spool_buffer_slice(stream->spooled_input);
	return buffer_slice(&stream->kept);
}

void
stream_consume(struct stream *stream, size_t size)
{
	if (stream->fresh.size == 0) {
		if (UNLIKELY(stream->spooled_input != NULL))
			spool_buffer_consume(stream->spooled_input, size);
		else
			buffer_consume(&stream->kept, size);
		return;
	}
	CHECK(size <= stream->fresh.size);
	stream->fresh.data += size;
	stream->fresh.size -= size;
}

void
stream_expect(struct stream *stream, size_t size)
{
	stream->expected_bytes = size <= EXPECTED_BYTES_MAX ? size : 0;
}

uint64_t
stream_received_bytes(const struct stream *stream)
{
	return stream->received_bytes;
}

uint64_t
stream_sent_bytes(const struct stream *stream)
{
	return stream->sent_bytes;
}

struct buffer *
stream_output(struct stream *stream)
{
	struct net *net = stream->net;

	if (stream->output.data == NULL && net->spare_count > 0) {
		stream->output = net->spare_outputs[--net->spare_count];
		net->spare_bytes -= stream->output.capacity;
	}
	if (!stream->is_inside)
		net_queue(net, stream);
	return &stream->output;
}

size_t
stream_output_waiting(const struct stream *stream)
{
	return buffer_size(&stream->output) + buffer_size(&stream->sealed) +
	    stream->source_bytes;
}

uint64_t
stream_output_end(const struct stream *stream)
{
	return stream->sent_bytes + buffer_size(&stream->sealed) +
	    buffer_size(&stream->chunk) + buffer_size(&stream->output) +
	    spool_buffer_size(stream->spooled_output);
}

void
stream_send_now(struct stream *stream)
{
	/* The rest follows from the visit at the end of the turn. */
	net_queue(stream->net, stream);
	if (stream->state == STREAM_OPEN)
		(void)stream_send(stream);
}

bool
stream_output_is_stalled(struct stream *stream, uint64_t ms)
{
	if (stream->state == STREAM_CLOSED || !stream->is_write_awaited)
		return false;
	/*
	 * A socket becomes writable only when a third of its buffer is free.
	 * An attempt to send also detects a peer that reads slowly.
	 */
	net_queue(stream->net, stream);
	return stream_send(stream) && stream_silence_ms(stream) >= ms;
}

void
stream_drop_output(struct stream *stream, size_t keep)
{
	struct buffer *output = &stream->output;
	struct buffer rest = {0};

	CHECK(keep <= buffer_size(output));
	if (keep > 0)
		buffer_append(&rest, output->data + output->start, keep);
	buffer_deinit(output);
	*output = rest;
}

void
stream_tell_drained(struct stream *stream)
{
	stream->tells_drained = true;
}

bool
stream_takes(const struct stream *stream)
{
	return stream->state == STREAM_OPEN && !stream->is_paused &&
	    !stream->is_blocked &&
	    buffer_size(&stream->output) <= stream->output_limit;
}

void
stream_pause(struct stream *stream)
{
	stream->is_paused = true;
}

void
stream_resume(struct stream *stream)
{
	if (!stream->is_paused)
		return;
	stream->is_paused = false;
	stream->receives_in_pause = false;
	stream->is_unwatched = false;
	stream->ends_with_peer = false;
	if (stream->state != STREAM_OPEN)
		return;
	/* It also tells of an end that was seen before the pause. */
	stream->wants_turn = true;
	net_queue(stream->net, stream);
	stream_update_interest(stream);
}

size_t
stream_output_excess(const struct stream *stream)
{
	return u64_excess(buffer_size(&stream->output), stream->output_limit);
}

void
stream_receive_in_pause(struct stream *stream)
{
	stream->receives_in_pause = stream->spooled_input == NULL &&
	    stream_input(stream).size < NET_READ_BYTES;
}

void
stream_end_with_peer(struct stream *stream)
{
	CHECK(stream->is_paused);
	if (stream->ends_with_peer || stream->state != STREAM_OPEN)
		return;
	stream->ends_with_peer = true;
	/* What has come in the pause is not looked at again. */
	if ((stream->has_ended || stream->is_unwatched) &&
	    stream_peer_has_ended(stream))
		stream_end(stream, STREAM_END_PEER);
}

bool
stream_peer_has_ended(const struct stream *stream)
{
	struct pollfd peer = {.fd = stream->fd, .events = POLLRDHUP};

	return stream->state == STREAM_CLOSED ||
	    (poll(&peer, 1, 0) > 0 &&
		(peer.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0);
}

void
stream_await(struct stream *stream, enum stream_phase phase)
{
	if (stream->phase == STREAM_AWAITS_US && phase != STREAM_AWAITS_US)
		stream->active_ms = loop_now_ms(stream->net->loop);
	if (phase == STREAM_AWAITS_REST && stream->phase != phase)
		stream_mark_rest(stream, loop_now_ms(stream->net->loop));
	stream->phase = phase;
}

void
stream_finish(struct stream *stream)
{
	if (stream->state != STREAM_OPEN)
		return;
	stream_move(stream, STREAM_FINISHING);
	net_queue(stream->net, stream);
}

void
stream_close(struct stream *stream)
{
	stream_end(stream, STREAM_END_OURS);
}

bool
stream_is_ending(const struct stream *stream)
{
	return stream->state != STREAM_OPEN;
}

uint64_t
stream_number(const struct stream *stream)
{
	return stream->number;
}

bool
stream_is_public(const struct stream *stream)
{
	return stream->is_public;
}

bool
stream_is_encrypted(const struct stream *stream)
{
	return stream->cipher != NULL;
}

void
stream_certified_name(const struct stream *stream, char *out, size_t size)
{
	out[0] = '\0';
	if (stream->cipher != NULL)
		stream->net->options.cipher->name(stream->cipher, out, size);
}

int
stream_fd(const struct stream *stream)
{
	return stream->fd;
}

uint64_t
stream_active_ms(const struct stream *stream)
{
	return stream->active_ms;
}

/* The address of the peer, as a number and as text */

/* No network of IPv6 has it: the 32 bits that these begin with are never 0. */
static uint64_t
number_of_user(int fd)
{
	return ((uint64_t)host_peer_uid(fd) + 1) << 32;
}

void
stream_set_client(struct stream *stream, const struct stream_client *client)
{
	stream->client = client;
}

bool
stream_has_client(const struct stream *stream)
{
	return stream->client != NULL;
}

uint64_t
stream_network(const struct stream *stream)
{
	struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(peer);
	const struct sockaddr_in *four = (const struct sockaddr_in *)&peer;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&peer;
	uint64_t network = 0;

	if (stream->client != NULL)
		return stream->client->network;
	(void)getpeername(stream->fd, (struct sockaddr *)&peer, &size);
	if (peer.ss_family == AF_UNIX)
		return number_of_user(stream->fd);
	if (peer.ss_family == AF_INET)
		return four->sin_addr.s_addr;
	if (peer.ss_family != AF_INET6)
		return 0;
	/* A mapped IPv4 address is in the last four bytes. */
	if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		memcpy(&network, six->sin6_addr.s6_addr + 12, 4);
	else
		memcpy(&network, six->sin6_addr.s6_addr, sizeof(network));
	return network;
}

void
stream_print_address(
    const struct sockaddr_storage *address, char out[STREAM_PEER_BYTES_MAX])
{
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;
	char host[INET6_ADDRSTRLEN] = "";

	if (address->ss_family == AF_INET) {
		inet_ntop(AF_INET, &four->sin_addr, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s:%u", host,
		    ntohs(four->sin_port));
	} else if (address->ss_family == AF_INET6 &&
	    IN6_IS_ADDR_V4MAPPED(&six->sin6_addr)) {
		inet_ntop(
		    AF_INET, six->sin6_addr.s6_addr + 12, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s:%u", host,
		    ntohs(six->sin6_port));
	} else if (address->ss_family == AF_INET6) {
		inet_ntop(AF_INET6, &six->sin6_addr, host, sizeof(host));
		snprintf(out, STREAM_PEER_BYTES_MAX, "[%s]:%u", host,
		    ntohs(six->sin6_port));
	} else {
		snprintf(out, STREAM_PEER_BYTES_MAX, "%s",
		    address->ss_family == AF_UNIX ? "unix" : "gone");
	}
}

void
stream_peer(const struct stream *stream, char out[STREAM_PEER_BYTES_MAX])
{
	struct sockaddr_storage peer = {.ss_family = AF_UNSPEC};
	socklen_t size = sizeof(peer);

	if (stream->client != NULL) {
		memcpy(out, stream->client->peer, STREAM_PEER_BYTES_MAX);
		return;
	}
	(void)getpeername(stream->fd, (struct sockaddr *)&peer, &size);
	stream_print_address(&peer, out);
}
