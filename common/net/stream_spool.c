#include "common/net/stream_spool.h"

#include "common/net/net_private.h"
#include "common/net/spool_file.h"

/* An older measurement of the pace is not about the current request. */
#define PACE_STALE_MS 2000u

bool
stream_is_slow(struct stream *stream)
{
	uint64_t now_ms = loop_now_ms(stream->net->loop);
	uint64_t elapsed_ms = now_ms - stream->pace.since_ms;
	uint64_t bytes = stream->sent_bytes + stream->received_bytes;

	if (elapsed_ms >= STREAM_PACE_MS) {
		stream->pace.is_slow = elapsed_ms < PACE_STALE_MS &&
		    bytes - stream->pace.bytes <
			elapsed_ms * STREAM_PACE_BYTES_MIN;
		stream->pace.since_ms = now_ms;
		stream->pace.bytes = bytes;
	}
	return stream->pace.is_slow;
}

/* Output */

static void
close_output_if_empty(struct stream *stream)
{
	if (spool_buffer_size(stream->spooled_output) > 0)
		return;
	spool_buffer_close(stream->spooled_output);
	stream->spooled_output = NULL;
}

/* Returns true if all bytes that are ready to be sent are in the spool. */
static bool
move_output(struct stream *stream)
{
	struct net *net = stream->net;
	struct buffer *bytes;

	if (stream->spooled_output == NULL)
		stream->spooled_output =
		    spool_buffer_create(net->options.spool);
	if (stream->spooled_output == NULL)
		return false;
	while (buffer_size(bytes = cipher_output(stream)) > 0 &&
	    spool_buffer_append(stream->spooled_output, buffer_slice(bytes))) {
		net->spooled_output_bytes += buffer_size(bytes);
		buffer_consume(bytes, buffer_size(bytes));
	}
	close_output_if_empty(stream);
	return buffer_size(bytes) == 0 && stream->state != STREAM_CLOSED;
}

bool
stream_spool_output(struct stream *stream)
{
	if (stream->state == STREAM_CLOSED || !stream->is_write_awaited ||
	    !move_output(stream))
		return false;
	buffer_deinit(&stream->chunk);
	/* The output after a source remains, in a buffer of its own size. */
	if (stream->output.capacity > 2 * buffer_size(&stream->output))
		stream_drop_output(stream, buffer_size(&stream->output));
	return true;
}

void
stream_spool_sources(struct stream *stream)
{
	stream->spools_sources = stream_has_sources(stream);
	net_queue(stream->net, stream);
}

bool
spooled_make_room(struct stream *stream)
{
	stream->spools_sources =
	    move_output(stream) && stream_has_sources(stream);
	return stream->spools_sources;
}

bool
spooled_send(struct stream *stream)
{
	while (stream->spooled_output != NULL) {
		struct slice bytes = spool_buffer_read(stream->spooled_output);
		size_t sent;

		if (bytes.size == 0) {
			stream_end(stream, STREAM_END_OURS);
			return false;
		}
		sent = stream_send_bytes(stream, bytes);
		spool_buffer_consume(stream->spooled_output, sent);
		stream->net->spooled_output_bytes -= sent;
		if (sent < bytes.size)
			return false;
		close_output_if_empty(stream);
	}
	return true;
}

size_t
stream_output_spooled(const struct stream *stream)
{
	return spool_buffer_size(stream->spooled_output);
}

uint64_t
net_output_spooled(const struct net *net)
{
	return net->spooled_output_bytes;
}

/* Input */

bool
stream_spool_input(struct stream *stream, size_t expected_bytes)
{
	const struct net_options *options = &stream->net->options;

	if (stream->state != STREAM_OPEN || buffer_size(&stream->kept) == 0)
		return false;
	/* The last read may exceed the limit, and a TLS record with it. */
	stream->spooled_input = spool_buffer_create_mapped(options->spool,
	    buffer_slice(&stream->kept), expected_bytes,
	    options->input_bytes_max + 2 * NET_READ_BYTES);
	if (stream->spooled_input == NULL)
		return false;
	stream->spooled_input_offset =
	    stream->received_bytes - buffer_size(&stream->kept);
	buffer_deinit(&stream->kept);
	return true;
}

bool
stream_input_is_spooled(const struct stream *stream)
{
	return stream->spooled_input != NULL &&
	    stream->received_bytes - spool_buffer_size(stream->spooled_input) ==
	    stream->spooled_input_offset;
}

bool
spooled_receive(struct stream *stream)
{
	bool is_appended =
	    spool_buffer_append(stream->spooled_input, stream->fresh);

	stream->fresh = SLICE_EMPTY;
	if (!is_appended)
		stream_end(stream, STREAM_END_OURS);
	return is_appended;
}

void
spooled_settle_input(struct stream *stream)
{
	if (stream_input_is_spooled(stream))
		return;
	buffer_append_slice(
	    &stream->kept, spool_buffer_slice(stream->spooled_input));
	spool_buffer_close(stream->spooled_input);
	stream->spooled_input = NULL;
}

void
spooled_close(struct stream *stream)
{
	stream->net->spooled_output_bytes -= stream_output_spooled(stream);
	spool_buffer_close(stream->spooled_output);
	spool_buffer_close(stream->spooled_input);
}
