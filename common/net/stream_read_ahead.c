#include "common/net/stream_read_ahead.h"

#include <errno.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/handover/state_coder.h"
#include "common/net/net_private.h"
#include "common/net/spool_handover.h"

/* Reading ahead begins after one to two such periods without progress. */
#define CHECK_MS 50U

/* A peer is stalled after this part of the timeout. */
#define STALL_DIVISOR 10U
#define STALL_MS_MIN 1000U

/* A peer that waits to send has filled the socket with more than this. */
#define FULL_SOCKET_BYTES_MIN 4096

/* A handover passes this much as ordinary input, which needs no descriptor. */
#define INLINE_BYTES_MAX (1U << 20)

/* One look for the peer's end receives at most this much. */
#define SEEK_BYTES_MAX (4U << 20)

uint64_t
stream_stall_ms(uint64_t timeout_ms)
{
	return u64_max(timeout_ms / STALL_DIVISOR, STALL_MS_MIN);
}

bool
stream_input_is_cut(const struct stream *stream)
{
	return stream->ahead.is_cut;
}

bool
stream_has_read_ahead(const struct stream *stream)
{
	return read_ahead_replaces_socket(stream);
}

void
stream_code_read_ahead(struct stream *stream, struct state_coder *coder)
{
	struct spool_range range = spool_buffer_range(stream->ahead.bytes);

	stream->ahead.is_cut = state_flag(coder, stream->ahead.is_cut);
	spool_range_code(&range, coder);
	if (!coder->is_decoding || range.size == 0)
		return;
	stream->ahead.bytes =
	    spool_buffer_inherit_queue(stream->net->options.spool, &range);
	(void)state_require(coder, stream->ahead.bytes != NULL);
}

/* Detecting a peer that reads nothing */

/* The result grows whenever output is sent, or input is consumed. */
static uint64_t
measure_progress(const struct stream *stream)
{
	return stream->sent_bytes + stream->received_bytes -
	    stream_input(stream).size;
}

static bool
is_stuck(const struct stream *stream)
{
	return stream->is_write_awaited &&
	    stream->ahead.progress == measure_progress(stream) &&
	    (stream->state == STREAM_FINISHING ||
		(stream->state == STREAM_OPEN &&
		    (stream->is_blocked || stream->is_paused)));
}

static void
set_receiving(struct stream *stream, bool is_receiving)
{
	stream->ahead.is_receiving = is_receiving;
	if (stream->state != STREAM_CLOSED)
		stream_update_interest(stream);
}

static void
note_progress(struct stream *stream)
{
	stream->ahead.progress = measure_progress(stream);
	stream->ahead.progress_ms = loop_now_ms(stream->net->loop);
}

void
read_ahead_observe(struct stream *stream)
{
	struct net *net = stream->net;

	if (stream->ahead.is_observed ||
	    stream->handlers->may_read_ahead == NULL)
		return;
	stream->ahead.is_observed = true;
	note_progress(stream);
	TAILQ_INSERT_TAIL(&net->observed, stream, ahead.link);
	if (!loop_timer_is_running(net->read_ahead_timer))
		loop_timer_start(net->read_ahead_timer, CHECK_MS);
}

static void
stop_observing(struct stream *stream)
{
	if (stream->ahead.is_observed)
		TAILQ_REMOVE(&stream->net->observed, stream, ahead.link);
	stream->ahead.is_observed = false;
}

void
read_ahead_on_timer(void *context)
{
	struct net *net = context;
	uint64_t now_ms = loop_now_ms(net->loop);
	struct stream *next;

	for (struct stream *stream = TAILQ_FIRST(&net->observed);
	     stream != NULL; stream = next) {
		next = TAILQ_NEXT(stream, ahead.link);
		if (!is_stuck(stream))
			note_progress(stream);
		set_receiving(
		    stream, now_ms - stream->ahead.progress_ms >= CHECK_MS);
		if (!stream->is_write_awaited)
			stop_observing(stream);
	}
	if (!TAILQ_EMPTY(&net->observed))
		loop_timer_start(net->read_ahead_timer, CHECK_MS);
}

/* Receiving */

static void
close_if_empty(struct stream *stream)
{
	if (spool_buffer_size(stream->ahead.bytes) > 0)
		return;
	spool_buffer_close(stream->ahead.bytes);
	stream->ahead.bytes = NULL;
}

static bool
spool_bytes(struct stream *stream, struct slice bytes)
{
	bool is_spooled;

	if (!stream->handlers->may_read_ahead(stream, stream->context))
		return false;
	if (stream->ahead.bytes == NULL)
		stream->ahead.bytes =
		    spool_buffer_create(stream->net->options.spool);
	is_spooled = stream->ahead.bytes != NULL &&
	    spool_buffer_append(stream->ahead.bytes, bytes);
	close_if_empty(stream);
	return is_spooled;
}

/* Bytes leave the socket only once the spool has them. */
static bool
move_peeked_bytes(struct stream *stream, size_t size)
{
	struct net *net = stream->net;

	if (!spool_bytes(stream, slice_of(net->read_bytes, size)))
		return false;
	if (recv(stream->fd, net->read_bytes, size, 0) != (ssize_t)size)
		stream_end(stream, STREAM_END_PEER);
	net->received_bytes += size;
	stream->active_ms = loop_now_ms(net->loop);
	return true;
}

/*
 * Returns false if nothing more can be received now. Dropped bytes are not
 * activity, so a peer that sends for ever and never reads is disconnected.
 */
static bool
receive_bytes(struct stream *stream)
{
	struct net *net = stream->net;
	uint64_t now_ms = loop_now_ms(net->loop);
	bool drops = stream->ahead.is_cut || stream->state != STREAM_OPEN;
	ssize_t got = recv(
	    stream->fd, net->read_bytes, NET_READ_BYTES, drops ? 0 : MSG_PEEK);

	if (got < 0 && errno != EAGAIN && errno != EINTR)
		stream_end(stream, STREAM_END_PEER);
	if (got <= 0 || drops)
		return got > 0;
	if (move_peeked_bytes(stream, (size_t)got))
		return true;
	stream->ahead.is_cut = got >= FULL_SOCKET_BYTES_MIN &&
	    now_ms - stream->ahead.progress_ms >=
		stream_stall_ms(net->options.stall_ms);
	return stream->ahead.is_cut;
}

void
read_ahead_receive(struct stream *stream)
{
	if (!is_stuck(stream) || !receive_bytes(stream))
		set_receiving(stream, false);
}

static bool
may_hide_end(const struct stream *stream)
{
	return stream->state == STREAM_OPEN && stream->is_paused &&
	    !stream->ahead.is_cut && stream->handlers->may_read_ahead != NULL &&
	    (stream->is_unwatched || stream->ahead.bytes != NULL);
}

bool
stream_seek_peer_end(struct stream *stream)
{
	size_t size = 0;

	while (size < SEEK_BYTES_MAX && may_hide_end(stream)) {
		ssize_t got = recv(stream->fd, stream->net->read_bytes,
		    NET_READ_BYTES, MSG_PEEK);

		if (got < 0 && errno != EAGAIN && errno != EINTR)
			stream_end(stream, STREAM_END_PEER);
		/* A few bytes hide nothing, and need no room in the spool. */
		if (got < FULL_SOCKET_BYTES_MIN ||
		    !move_peeked_bytes(stream, (size_t)got))
			break;
		size += (size_t)got;
	}
	return stream_peer_has_ended(stream);
}

/* Passing the bytes on */

/* Returns the next bytes, in the net's memory. Empty: the stream has ended. */
static struct slice
take_bytes(struct stream *stream)
{
	struct slice bytes = spool_buffer_read(stream->ahead.bytes);
	size_t size = u64_min(bytes.size, NET_READ_BYTES);

	if (size == 0)
		stream_end(stream, STREAM_END_OURS);
	memcpy(stream->net->read_bytes, bytes.data, size);
	spool_buffer_consume(stream->ahead.bytes, size);
	close_if_empty(stream);
	return slice_of(stream->net->read_bytes, size);
}

void
read_ahead_deliver(struct stream *stream)
{
	struct slice bytes;

	if (!stream_takes(stream) || stream->wants_turn || stream->has_ended)
		return;
	if (stream->ahead.bytes == NULL) {
		stream->has_ended = true;
		return;
	}
	bytes = take_bytes(stream);
	if (bytes.size == 0)
		return;
	stream->active_ms = loop_now_ms(stream->net->loop);
	stream_accept_bytes(stream, bytes);
	net_queue(stream->net, stream);
}

void
read_ahead_inline(struct stream *stream)
{
	if (stream->spooled_input != NULL ||
	    buffer_size(&stream->kept) +
		    spool_buffer_size(stream->ahead.bytes) >
		INLINE_BYTES_MAX)
		return;
	while (stream->ahead.bytes != NULL) {
		struct slice bytes = spool_buffer_read(stream->ahead.bytes);

		if (bytes.size == 0)
			return;
		buffer_append_slice(&stream->kept, bytes);
		stream->received_bytes += bytes.size;
		stream->wants_turn = true;
		spool_buffer_consume(stream->ahead.bytes, bytes.size);
		close_if_empty(stream);
	}
}

void
read_ahead_close(struct stream *stream)
{
	stop_observing(stream);
	spool_buffer_close(stream->ahead.bytes);
}
