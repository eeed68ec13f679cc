#include "common/net/stream_hold.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/sync_point.h"
#include "common/net/net_private.h"

/*
 * One timer serves all streams, and a release does not stop it. So it costs at
 * most one expiry in this interval, whatever the number of requests.
 */
#define TIMER_NS_MIN (STREAM_HOLD_NS / 4)

/* Returns true if nothing else depends on the output being sent now. */
static bool
may_hold(const struct stream *stream)
{
	return stream->state == STREAM_OPEN && !stream->is_write_awaited &&
	    !stream->is_blocked && !stream->tells_drained &&
	    !stream_has_sources(stream) && stream->spooled_output == NULL &&
	    buffer_size(&stream->sealed) == 0 &&
	    buffer_size(&stream->output) <= stream->output_limit;
}

void
stream_hold_output(struct stream *stream)
{
	size_t bytes = buffer_size(&stream->output);
	struct net *net = stream->net;

	CHECK(stream->is_inside);
	if (bytes == 0 || bytes > STREAM_HOLD_BYTES_MAX || stream->had_output ||
	    !may_hold(stream))
		return;
	hold_release(stream);
	stream->held_bytes = bytes;
	stream->held_until_ns = loop_now_ns(net->loop) + STREAM_HOLD_NS;
	TAILQ_INSERT_TAIL(&net->held, stream, held_link);
	if (!loop_timer_is_running(net->hold_timer) &&
	    !sync_point_skips("hold_timer"))
		loop_timer_start_ns(net->hold_timer, STREAM_HOLD_NS);
}

void
hold_release(struct stream *stream)
{
	if (stream->held_bytes == 0)
		return;
	stream->held_bytes = 0;
	TAILQ_REMOVE(&stream->net->held, stream, held_link);
}

bool
hold_continues(struct stream *stream)
{
	if (buffer_size(&stream->output) == stream->held_bytes &&
	    may_hold(stream))
		return true;
	hold_release(stream);
	return false;
}

void
hold_on_timer(void *context)
{
	struct net *net = context;
	uint64_t now_ns = loop_now_ns(net->loop);
	struct stream *stream;

	while ((stream = TAILQ_FIRST(&net->held)) != NULL &&
	    stream->held_until_ns <= now_ns) {
		hold_release(stream);
		net_queue(net, stream);
	}
	if (stream != NULL)
		loop_timer_start_ns(net->hold_timer,
		    u64_max(stream->held_until_ns - now_ns, TIMER_NS_MIN));
}
