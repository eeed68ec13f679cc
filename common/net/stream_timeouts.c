/* Detects the streams that are idle or stalled, or have finished lingering. */
#include <poll.h>
#include <sys/ioctl.h>

#include "common/base/sync_point.h"
#include "common/net/net_private.h"
#include "common/net/stream_read_ahead.h"

void
stream_mark_rest(struct stream *stream, uint64_t now_ms)
{
	stream->rest.since_ms = now_ms;
	stream->rest.received_bytes = stream->received_bytes;
	stream->rest.taken_bytes =
	    stream->received_bytes - stream_input(stream).size;
}

/*
 * A client that trickles bytes is never idle, but never finishes a request.
 * So progress means a complete request, or a substantial part of one.
 */
static bool
rest_is_late(struct stream *stream, uint64_t now_ms)
{
	uint64_t taken_bytes =
	    stream->received_bytes - stream_input(stream).size;

	if (taken_bytes != stream->rest.taken_bytes ||
	    stream->received_bytes - stream->rest.received_bytes >=
		STREAM_REST_BYTES_MIN)
		stream_mark_rest(stream, now_ms);
	return now_ms - stream->rest.since_ms >= stream->net->options.stall_ms;
}

void
stream_sweep(struct stream *stream, uint64_t now_ms)
{
	const struct net_options *options = &stream->net->options;
	uint64_t silent_ms = now_ms - stream->active_ms;

	if (stream->state == STREAM_CLOSED)
		return;
	/* Bytes that have come hide the end from the watch. */
	if (stream->ends_with_peer &&
	    (stream->is_unwatched || stream->ahead.is_observed ||
		read_ahead_replaces_socket(stream)) &&
	    stream_seek_peer_end(stream)) {
		stream_end(stream, STREAM_END_PEER);
		return;
	}
	if (stream->state == STREAM_LINGERING) {
		sync_point("linger_check");
		if (!stream_is_delivering(stream) &&
		    stream_silence_ms(stream) >= LINGER_MS)
			stream_end(stream, STREAM_END_OURS);
		return;
	}
	/*
	 * A subscriber may read a large message much later, as Celery's client
	 * does. The owner of the stream limits the memory of such messages.
	 */
	if (stream->state == STREAM_OPEN && stream->shared_bytes > 0 &&
	    sources_are_shared(stream))
		return;
	if (stream_has_sources(stream)) {
		if (stream_output_is_stalled(stream, options->stall_ms))
			stream_end(stream, STREAM_END_STALLED);
		return;
	}
	if (stream->is_write_awaited) {
		if (silent_ms >= options->stall_ms)
			stream_end(stream, STREAM_END_STALLED);
		return;
	}
	if (stream->phase == STREAM_AWAITS_REST &&
	    (silent_ms >= options->stall_ms || rest_is_late(stream, now_ms)))
		stream_end(stream, STREAM_END_STALLED);
	else if (stream->phase == STREAM_AWAITS_REQUEST &&
	    options->idle_ms != 0 && silent_ms >= options->idle_ms)
		stream_end(stream, STREAM_END_IDLE);
}

bool
stream_input_is_stalled(const struct stream *stream, uint64_t ms)
{
	struct pollfd input = {.fd = stream->fd, .events = POLLIN};

	/* Bytes may have arrived while this process was not running. */
	return stream->state == STREAM_OPEN && stream->ahead.bytes == NULL &&
	    stream_silence_ms(stream) >= ms && poll(&input, 1, 0) == 0;
}

bool
stream_is_delivering(struct stream *stream)
{
	int queued_bytes;

	if (stream->state == STREAM_CLOSED ||
	    ioctl(stream->fd, TIOCOUTQ, &queued_bytes) != 0)
		return false;
	if (queued_bytes != stream->queued_bytes)
		stream->active_ms = loop_now_ms(stream->net->loop);
	stream->queued_bytes = queued_bytes;
	return stream->is_write_awaited || stream_output_waiting(stream) > 0 ||
	    (queued_bytes > 0 && stream_silence_ms(stream) < LINGER_MS);
}
