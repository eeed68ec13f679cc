#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/loop/loop.h"
#include "common/net/stream.h"
#include "tests/support/suite.h"

#define TURNS 200U

/* The stream consumes one byte in each turn, and then pauses. */
struct fixture {
	struct loop *loop;
	struct stream *stream;
	int peer;
	unsigned turns;
};

static void
on_data(struct stream *stream, void *context)
{
	struct fixture *fixture = context;

	stream_consume(stream, 1);
	stream_pause(stream);
	if (++fixture->turns == TURNS)
		loop_stop(fixture->loop);
}

/* Resumes the stream in each iteration, as the results of its writes may. */
static void
send_and_resume(void *context, unsigned ready)
{
	static const char bytes[16384];
	const struct fixture *fixture = context;

	(void)!write(fixture->peer, bytes, sizeof(bytes));
	stream_resume(fixture->stream);
}

static void
input_is_not_read_faster_than_it_is_consumed(void)
{
	static const struct stream_handlers handlers = {.on_data = on_data};
	static const struct net_options options = {.connections_max = 1,
	    .input_bytes_max = 1000000,
	    .output_bytes_high = 100000,
	    .stall_ms = 60000};
	struct fixture fixture = {.loop = loop_create()};
	struct net *net = net_create(fixture.loop, &options);
	struct loop_watch *watch;
	int fds[2];

	CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
	fixture.stream = stream_create(net, fds[0], &handlers, &fixture);
	fixture.peer = fds[1];
	/* The peer never reads this byte, so its socket stays readable. */
	CHECK(write(fds[0], "x", 1) == 1);
	watch = loop_watch_create(
	    fixture.loop, fixture.peer, send_and_resume, &fixture);
	loop_watch_set(watch, LOOP_READ);
	loop_run(fixture.loop);
	CU_ASSERT_TRUE(stream_input(fixture.stream).size < 200000);
	loop_watch_close(watch);
	net_close(net);
	loop_close(fixture.loop);
	close(fixture.peer);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(input_is_not_read_faster_than_it_is_consumed),
	};

	return suite_run("stream_pause", cases, SUITE_COUNT(cases), argc, argv);
}
