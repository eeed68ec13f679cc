#include <limits.h>
#include <sys/resource.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/net/net_private.h"

/* Silence is noticed up to a quarter late, and not more finely than this. */
#define SWEEP_MS_MIN 5
#define SWEEP_MS_MAX 1000

void
net_work(struct net *net)
{
	struct stream_list work = TAILQ_HEAD_INITIALIZER(work);
	struct stream *stream;

	net->unsent_count = 0;
	while ((stream = TAILQ_FIRST(&net->first)) != NULL) {
		TAILQ_REMOVE(&net->first, stream, first_link);
		stream->is_first = false;
		stream_take_due_turn(stream);
	}
	/* What is queued meanwhile has its turn in the next round. */
	TAILQ_CONCAT(&work, &net->work, work_link);
	while ((stream = TAILQ_FIRST(&work)) != NULL) {
		TAILQ_REMOVE(&work, stream, work_link);
		stream->is_queued = false;
		stream_work(stream);
	}
}

static void
work_run(void *context)
{
	net_work(context);
}

static uint64_t
sweep_interval_ms(const struct net *net)
{
	uint64_t least = SWEEP_MS_MAX * 4;

	if (net->options.idle_ms != 0 && net->options.idle_ms < least)
		least = net->options.idle_ms;
	if (net->options.stall_ms < least)
		least = net->options.stall_ms;
	return least / 4 < SWEEP_MS_MIN ? SWEEP_MS_MIN : least / 4;
}

static void
on_sweep(void *context)
{
	struct net *net = context;
	uint64_t now_ms = loop_now_ms(net->loop);
	struct stream *stream;

	/* Ending one queues it, and leaves the list as it is. */
	TAILQ_FOREACH(stream, &net->streams, link)
		stream_sweep(stream, now_ms);
	if (net->stream_count > 0)
		loop_timer_start(net->sweep_timer, sweep_interval_ms(net));
}

static int
find_fd_end(void)
{
	struct rlimit limit;

	CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
	return limit.rlim_cur > INT_MAX ? INT_MAX
					: (int)limit.rlim_cur - NET_FDS_KEPT;
}

unsigned
net_connections_max(unsigned wanted)
{
	int end = find_fd_end();

	if (end < 1)
		return 1;
	return wanted < (unsigned)end ? wanted : (unsigned)end;
}

struct net *
net_create(struct loop *loop, const struct net_options *options)
{
	struct net *net = mem_new(sizeof(*net));

	CHECK(options->connections_max > 0 && options->input_bytes_max > 0);
	CHECK(options->stall_ms > 0);
	net->loop = loop;
	net->options = *options;
	net->fd_end = find_fd_end();
	net->work_task.run = work_run;
	net->work_task.context = net;
	net->sweep_timer = loop_timer_create(loop, on_sweep, net);
	net->hold_timer = loop_timer_create(loop, hold_on_timer, net);
	net->handshake_timer = loop_timer_create(loop, handshake_on_timer, net);
	net->read_ahead_timer =
	    loop_timer_create(loop, read_ahead_on_timer, net);
	net->read_bytes = mem_new(NET_READ_BYTES);
	TAILQ_INIT(&net->streams);
	TAILQ_INIT(&net->work);
	TAILQ_INIT(&net->first);
	TAILQ_INIT(&net->held);
	TAILQ_INIT(&net->observed);
	TAILQ_INIT(&net->handshakes);
	return net;
}

const struct net_options *
net_get_options(const struct net *net)
{
	return &net->options;
}

void
net_set_options(struct net *net, const struct net_options *options)
{
	net->options = *options;
	loop_timer_start(net->sweep_timer, sweep_interval_ms(net));
}

unsigned
net_stream_count(const struct net *net)
{
	return net->stream_count;
}

unsigned
net_client_count(const struct net *net)
{
	return net->stream_count - net->exempt_count;
}

unsigned
net_encrypted_count(const struct net *net)
{
	return net->encrypted_count;
}

uint64_t
net_refused_count(const struct net *net)
{
	return net->refused_count;
}

uint64_t
net_received_bytes(const struct net *net)
{
	return net->received_bytes;
}

uint64_t
net_sent_bytes(const struct net *net)
{
	return net->sent_bytes;
}

void
net_queue(struct net *net, struct stream *stream)
{
	if (!loop_timer_is_running(net->sweep_timer))
		loop_timer_start(net->sweep_timer, sweep_interval_ms(net));
	if (stream->is_queued)
		return;
	stream->is_queued = true;
	TAILQ_INSERT_TAIL(&net->work, stream, work_link);
	loop_defer(net->loop, &net->work_task);
}

void
stream_take_turn_first(struct stream *stream)
{
	if (stream->is_first)
		return;
	stream->is_first = true;
	TAILQ_INSERT_TAIL(&stream->net->first, stream, first_link);
	net_queue(stream->net, stream);
}

void
net_close(struct net *net)
{
	struct stream *stream;

	if (net == NULL)
		return;
	TAILQ_FOREACH(stream, &net->streams, link)
		stream_close(stream);
	while (net->stream_count > 0)
		net_work(net);
	loop_task_cancel(net->loop, &net->work_task);
	loop_timer_close(net->sweep_timer);
	loop_timer_close(net->hold_timer);
	loop_timer_close(net->read_ahead_timer);
	loop_timer_close(net->handshake_timer);
	while (net->spare_count > 0)
		buffer_deinit(&net->spare_outputs[--net->spare_count]);
	buffer_deinit(&net->plain);
	mem_free(net->read_bytes);
	mem_free(net);
}
