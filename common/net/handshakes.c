/*
 * Queues the TLS handshakes that are due together. Each takes about a
 * millisecond, and connected clients are served between them.
 */
#include "common/net/net_private.h"
#include "common/os/clock.h"

#define SLICE_NS 1000000U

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
