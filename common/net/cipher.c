/*
 * Encrypted streams: the counterpart of the plaintext code in stream.c.
 * Received bytes pass through the stream's TLS session before its owner sees
 * them, and output passes through it before it is sent.
 */
#include "common/base/check.h"
#include "common/net/net_private.h"
#include "common/os/clock.h"

/* The most output that is encrypted at a time, before it is sent. */
#define SEAL_BYTES_MAX (64u << 10)

#define SLICE_NS 1000000U

/*
 * Queues the TLS handshakes that are due together. Each takes about a
 * millisecond, and connected clients are served between them.
 */

static bool
is_in_handshake(struct stream *stream)
{
	uint8_t first;

	if (!stream->has_begun && recv(stream->fd, &first, 1, MSG_PEEK) == 1)
		cipher_begin(stream, first);
	return stream->cipher != NULL;
}

bool
handshake_must_wait(struct stream *stream)
{
	struct net *net = stream->net;
	uint64_t turn_ns = loop_now_ns(net->loop);

	if (!is_in_handshake(stream))
		return false;
	if (TAILQ_EMPTY(&net->handshakes) &&
	    net->handshake_turn_ns != turn_ns) {
		net->handshake_turn_ns = turn_ns;
		return false;
	}
	stream->awaits_handshake = true;
	TAILQ_INSERT_TAIL(&net->handshakes, stream, handshake_link);
	if (!loop_timer_is_running(net->handshake_timer))
		loop_timer_start(net->handshake_timer, 0);
	return true;
}

void
handshake_dequeue(struct stream *stream)
{
	if (stream->awaits_handshake)
		TAILQ_REMOVE(&stream->net->handshakes, stream, handshake_link);
	stream->awaits_handshake = false;
}

void
handshake_on_timer(void *context)
{
	struct net *net = context;
	uint64_t end_ns = clock_monotonic_ns(&clock_system) + SLICE_NS;
	struct stream *stream;

	while ((stream = TAILQ_FIRST(&net->handshakes)) != NULL) {
		handshake_dequeue(stream);
		/* That visit watches the socket again. */
		net_queue(net, stream);
		if (stream->state == STREAM_OPEN && !stream->is_paused)
			stream_receive(stream);
		if (clock_monotonic_ns(&clock_system) >= end_ns)
			break;
	}
	if (!TAILQ_EMPTY(&net->handshakes))
		loop_timer_start(net->handshake_timer, 0);
}

/* Records */

void
cipher_begin(struct stream *stream, uint8_t first)
{
	const struct net_options *options = &stream->net->options;

	stream->has_begun = true;
	if (options->cipher == NULL)
		return;
	stream->cipher = options->cipher->begin(options->cipher_context, first);
	if (stream->cipher == NULL)
		return;
	stream->net->encrypted_count++;
	/* Agreeing has the time of a request. */
	stream->phase_before = stream->phase;
	stream_await(stream, STREAM_AWAITS_REST);
}

bool
cipher_take(struct stream *stream, struct slice bytes)
{
	struct net *net = stream->net;
	const struct stream_cipher *cipher = net->options.cipher;
	bool goes_on;

	buffer_clear(&net->plain, 2 * NET_READ_BYTES);
	goes_on = cipher->decrypt(
	    stream->cipher, bytes, &net->plain, &stream->sealed);
	if (!stream->is_ready && cipher->is_ready(stream->cipher)) {
		stream->is_ready = true;
		stream_await(stream, stream->phase_before);
	}
	/* It ends as if the connection had, whose other half may stay open. */
	stream->has_ended |= cipher->has_ended(stream->cipher);
	stream->received_bytes += buffer_size(&net->plain);
	if (buffer_size(&stream->kept) > 0)
		buffer_append_slice(&stream->kept, buffer_slice(&net->plain));
	else
		stream->fresh = buffer_slice(&net->plain);
	if (goes_on)
		return buffer_size(&net->plain) > 0;
	/* Why it ends is said to the other side, if that is still there. */
	stream->fresh = SLICE_EMPTY;
	stream->has_finished = true;
	stream_finish(stream);
	return false;
}

bool
stream_awaits_encrypted(const struct stream *stream)
{
	return stream->cipher != NULL &&
	    (!stream->is_ready ||
		stream->net->options.cipher->is_in_record(stream->cipher));
}

struct buffer *
cipher_output(struct stream *stream)
{
	const struct stream_cipher *cipher = stream->net->options.cipher;
	struct buffer *plain = UNLIKELY(stream_has_sources(stream))
	    ? sources_output(stream)
	    : &stream->output;
	struct slice next = buffer_slice(plain);

	if (LIKELY(stream->cipher == NULL))
		return plain;
	if (buffer_size(&stream->sealed) > 0)
		return &stream->sealed;
	buffer_deinit(&stream->sealed);
	if (next.size > SEAL_BYTES_MAX)
		next.size = SEAL_BYTES_MAX;
	if (next.size > 0) {
		if (!cipher->encrypt(stream->cipher, next, &stream->sealed)) {
			buffer_deinit(&stream->sealed);
			stream_end(stream, STREAM_END_PEER);
		}
		buffer_consume(plain, next.size);
	} else if (stream->state == STREAM_FINISHING && !stream->has_finished &&
	    !stream_has_sources(stream)) {
		stream->has_finished = true;
		cipher->finish(stream->cipher, &stream->sealed);
	}
	return &stream->sealed;
}

void
cipher_end(struct stream *stream)
{
	if (!stream->is_ready || stream->has_finished ||
	    buffer_size(&stream->output) > 0 || stream_has_sources(stream) ||
	    stream->spooled_output != NULL)
		return;
	stream->has_finished = true;
	stream->net->options.cipher->finish(stream->cipher, &stream->sealed);
	(void)!send(stream->fd, stream->sealed.data + stream->sealed.start,
	    buffer_size(&stream->sealed), MSG_NOSIGNAL | MSG_DONTWAIT);
}
