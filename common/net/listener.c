#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/net/net_private.h"

/* So many at once, so that a flood of connections leaves the others a turn. */
#define ACCEPT_BATCH 32

/* How long a listener waits when the kernel has no descriptors left. */
#define PAUSE_MS 100

#define WARN_INTERVAL_MS 10000

struct listener {
	struct net *net;
	struct listener_options options;
	int fd;
	struct loop_watch *watch;
	struct loop_timer *pause_timer;
	bool was_left; /* the next connection: nobody has taken it */
	struct log_limiter limiter;
	struct log_limiter refusal_limiter;
};

static void on_acceptable(void *context, unsigned ready);
static void on_pause_over(void *context);

struct listener *
listener_open(struct net *net, int fd, const struct listener_options *options)
{
	struct listener *listener = mem_new(sizeof(*listener));
	int yes = 1;

	CHECK(options->on_accept != NULL && options->handlers != NULL);
	listener->net = net;
	listener->fd = fd;
	listener->options = *options;
	listener->limiter.interval_ms = WARN_INTERVAL_MS;
	listener->refusal_limiter.interval_ms = WARN_INTERVAL_MS;
	listener->watch =
	    loop_watch_create(net->loop, fd, on_acceptable, listener);
	listener->pause_timer =
	    loop_timer_create(net->loop, on_pause_over, listener);
	/*
	 * Accepted sockets inherit both, which saves two calls for each; a
	 * UNIX socket has neither and says so.
	 */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof(yes));
	if (!options->is_deferred)
		listener_start(listener);
	return listener;
}

void
listener_start(struct listener *listener)
{
	if (listener != NULL)
		loop_watch_set(listener->watch, LOOP_READ);
}

static void
pause_for(struct listener *listener, uint64_t ms)
{
	loop_watch_set(listener->watch, 0);
	loop_timer_start(listener->pause_timer, ms);
}

static void
accept_failed(struct listener *listener, int errnum)
{
	uint64_t suppressed;

	pause_for(listener, PAUSE_MS);
	if (log_limiter_pass(&listener->limiter,
		loop_now_ms(listener->net->loop), &suppressed))
		log_event(LOG_WARN, "accept_failed",
		    "reason=\"%s\" open=%u suppressed=%llu", strerror(errnum),
		    listener->net->stream_count,
		    (unsigned long long)suppressed);
}

static bool
is_full(const struct listener *listener)
{
	const struct net *net = listener->net;

	return !listener->options.is_exempt &&
	    net_client_count(net) >=
	    net->options.connections_max + listener->options.connections_kept;
}

/*
 * Why there is no room for the connection behind `fd`; NULL: there is. The
 * kernel gives the lowest number that is free, so that `fd` tells how many
 * descriptors are in use, whatever for.
 */
static const char *
no_room(const struct listener *listener, int fd)
{
	const struct net *net = listener->net;
	const struct listener_options *options = &listener->options;
	bool has_descriptor = fd < net->fd_end + (int)options->connections_kept;

	if (is_full(listener) &&
	    !(has_descriptor && options->make_room != NULL &&
		options->make_room(options->context)))
		return "limits.connections is reached";
	if (!has_descriptor)
		return "the remaining file descriptors are reserved for files; "
		       "raise ulimit -n";
	return NULL;
}

/* Says so, to the peer as well as that is possible without waiting. */
static void
refuse(struct listener *listener, int fd, const char *reason)
{
	struct slice refusal = listener->options.refusal;
	struct net *net = listener->net;
	uint64_t suppressed;

	net->refused_count++;
	if (log_limiter_pass(&listener->refusal_limiter, loop_now_ms(net->loop),
		&suppressed))
		log_event(LOG_WARN, "connection_refused",
		    "open=%u reason=\"%s\" suppressed=%llu", net->stream_count,
		    reason, (unsigned long long)suppressed);
	if (refusal.size > 0)
		(void)send(fd, refusal.data, refusal.size,
		    MSG_NOSIGNAL | MSG_DONTWAIT);
	close(fd);
}

/*
 * Returns true if the next connection is left to other processes. They get one
 * chance, unless this one is full and would refuse the client.
 */
static bool
leaves(struct listener *listener)
{
	const struct listener_options *options = &listener->options;
	unsigned ms = options->leave_ms != NULL &&
		(!listener->was_left || is_full(listener))
	    ? options->leave_ms(options->context)
	    : 0;

	listener->was_left = ms > 0;
	if (ms > 0)
		pause_for(listener, ms);
	return ms > 0;
}

static void
on_acceptable(void *context, unsigned ready)
{
	struct listener *listener = context;
	struct net *net = listener->net;

	for (int i = 0; i < ACCEPT_BATCH; i++) {
		struct stream *stream;
		const char *reason;
		int fd;

		if (leaves(listener))
			return;
		fd = accept4(
		    listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd < 0) {
			if (errno == EAGAIN)
				return;
			/* Connections that broke in the queue, and the like. */
			if (errno != EMFILE && errno != ENFILE &&
			    errno != ENOBUFS && errno != ENOMEM &&
			    errno != EINVAL && errno != EBADF)
				continue;
			accept_failed(listener, errno);
			return;
		}
		reason = no_room(listener, fd);
		if (reason != NULL) {
			refuse(listener, fd, reason);
			continue;
		}
		stream =
		    stream_create(net, fd, listener->options.handlers, NULL);
		stream->is_exempt = listener->options.is_exempt;
		net->exempt_count += stream->is_exempt;
		stream->context = listener->options.on_accept(
		    stream, listener->options.context);
	}
}

static void
on_pause_over(void *context)
{
	struct listener *listener = context;

	loop_watch_set(listener->watch, LOOP_READ);
	/* What was left is taken now, or never: the next one is another. */
	on_acceptable(listener, LOOP_READ);
}

void
listener_close(struct listener *listener)
{
	if (listener == NULL)
		return;
	loop_watch_close(listener->watch);
	loop_timer_close(listener->pause_timer);
	mem_free(listener);
}
