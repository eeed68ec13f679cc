#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/loop/loop.h"
#include "common/net/connection_share.h"
#include "common/net/stream.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define CONNECTIONS 64
#define PROCESSES 8
#define SPARE_COUNT 16

/* Each with a net of its own, as the workers of a port. */
struct process {
	struct net *net;
	struct listener *listener; /* NULL: it hangs */
	struct connection_share *share;
};

struct port {
	struct loop *loop;
	struct loop_timer *timer;
	struct process processes[PROCESSES];
	unsigned spares; /* of the processes, the last ones */
	int fd;
	struct sockaddr_in address;
	unsigned accepted;
	struct scratch scratch;
};

static struct port port;

static void
on_data(struct stream *stream, void *context)
{
}

static void *
on_accept(struct stream *stream, void *context)
{
	port.accepted++;
	return context;
}

static void
on_time(void *context)
{
	loop_stop(port.loop);
}

static unsigned
leave_ms(void *context)
{
	struct process *process = context;

	return connection_share_leave_ms(
	    process->share, net_stream_count(process->net));
}

static void
process_start(struct process *process, bool hangs)
{
	static const struct stream_handlers handlers = {.on_data = on_data};
	struct listener_options listening = {.on_accept = on_accept,
	    .context = process,
	    .handlers = &handlers,
	    .leave_ms = leave_ms};
	struct net_options options = {.connections_max = 1000,
	    .input_bytes_max = 1000,
	    .output_bytes_high = 1000,
	    .stall_ms = 600000};
	unsigned number = (unsigned)(process - port.processes);
	struct error err;

	CHECK(connection_share_open(scratch_path(&port.scratch, "connections"),
		  number, PROCESSES,
		  number < PROCESSES - port.spares ? 0 : SPARE_COUNT,
		  &process->share, &err) == STATUS_OK);
	process->net = net_create(port.loop, &options);
	if (!hangs)
		process->listener =
		    listener_open(process->net, port.fd, &listening);
}

static void
process_end(struct process *process)
{
	listener_close(process->listener);
	connection_share_close(process->share);
	net_close(process->net);
	*process = (struct process){0};
}

static void
port_open(unsigned hanging, unsigned spares)
{
	socklen_t size = sizeof(port.address);

	port = (struct port){.loop = loop_create(), .spares = spares};
	scratch_init(&port.scratch);
	port.timer = loop_timer_create(port.loop, on_time, NULL);
	port.fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	port.address.sin_family = AF_INET;
	port.address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	CHECK(bind(port.fd, (struct sockaddr *)&port.address, size) == 0);
	CHECK(listen(port.fd, 4096) == 0);
	CHECK(
	    getsockname(port.fd, (struct sockaddr *)&port.address, &size) == 0);
	for (unsigned i = 0; i < PROCESSES; i++)
		process_start(&port.processes[i], i < hanging);
}

static void
port_close(void)
{
	for (unsigned i = 0; i < PROCESSES; i++)
		process_end(&port.processes[i]);
	loop_timer_close(port.timer);
	loop_close(port.loop);
	close(port.fd);
	scratch_deinit(&port.scratch);
}

/* Connects `count` clients at once, and waits until all are accepted. */
static void
connect_all(int *clients, unsigned count)
{
	unsigned before = port.accepted;

	for (unsigned i = 0; i < count; i++) {
		clients[i] = socket(AF_INET, SOCK_STREAM, 0);
		CHECK(connect(clients[i], (struct sockaddr *)&port.address,
			  sizeof(port.address)) == 0);
	}
	/* Time is virtual, so no deadline would leave the kernel any time. */
	while (port.accepted < before + count) {
		loop_timer_start(port.timer, 10);
		loop_run(port.loop);
	}
	CU_ASSERT_EQUAL(port.accepted, before + count);
}

/* One may be a little too late to find a connection that was left to it. */
static void
assert_has_share(const struct process *process)
{
	unsigned count = net_stream_count(process->net);

	CU_ASSERT_TRUE(count + 2 >= CONNECTIONS / PROCESSES);
	CU_ASSERT_TRUE(count <= CONNECTIONS / PROCESSES + 2);
}

static void
each_has_its_share_of_those_that_come_at_once(void)
{
	int clients[CONNECTIONS];

	port_open(0, 0);
	connect_all(clients, CONNECTIONS);
	for (unsigned i = 0; i < PROCESSES; i++)
		assert_has_share(&port.processes[i]);
	for (unsigned i = 0; i < CONNECTIONS; i++)
		close(clients[i]);
	port_close();
}

static void
nobody_waits_for_one_that_hangs(void)
{
	int clients[CONNECTIONS];

	port_open(1, 0);
	connect_all(clients, CONNECTIONS);
	CU_ASSERT_EQUAL(net_stream_count(port.processes[0].net), 0);
	for (unsigned i = 0; i < CONNECTIONS; i++)
		close(clients[i]);
	port_close();
}

static void
one_that_comes_back_gets_the_next_ones(void)
{
	int clients[CONNECTIONS];
	int more[CONNECTIONS / PROCESSES];

	port_open(0, 0);
	connect_all(clients, CONNECTIONS);
	process_end(&port.processes[3]);
	process_start(&port.processes[3], false);
	connect_all(more, CONNECTIONS / PROCESSES);
	assert_has_share(&port.processes[3]);
	for (unsigned i = 0; i < CONNECTIONS; i++)
		close(clients[i]);
	for (unsigned i = 0; i < CONNECTIONS / PROCESSES; i++)
		close(more[i]);
	port_close();
}

static void
spares_get_what_comes_when_the_others_have_enough(void)
{
	int clients[CONNECTIONS];
	int more[CONNECTIONS];
	unsigned spared = 0;

	port_open(0, PROCESSES / 2);
	connect_all(clients, CONNECTIONS);
	for (unsigned i = PROCESSES / 2; i < PROCESSES; i++)
		spared += net_stream_count(port.processes[i].net);
	/* All but those for which the others are a little late. */
	CU_ASSERT_TRUE(spared <= PROCESSES / 2);
	/* Few at a time: a spare that has left one sleeps for a moment. */
	for (unsigned i = 0; i < CONNECTIONS; i += 4) {
		connect_all(more + i, 4);
		loop_timer_start(port.timer, CONNECTION_SHARE_LEAVE_MS_MAX + 1);
		loop_run(port.loop);
	}
	/* One after the other: the last has not all that it counts as. */
	for (unsigned i = 0; i < PROCESSES; i++)
		CU_ASSERT_TRUE(
		    net_stream_count(port.processes[i].net) >= SPARE_COUNT / 2);
	for (unsigned i = 0; i < CONNECTIONS; i++) {
		close(clients[i]);
		close(more[i]);
	}
	port_close();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_has_its_share_of_those_that_come_at_once),
	    SUITE_CASE(nobody_waits_for_one_that_hangs),
	    SUITE_CASE(one_that_comes_back_gets_the_next_ones),
	    SUITE_CASE(spares_get_what_comes_when_the_others_have_enough),
	};

	return suite_run(
	    "connection_share", cases, SUITE_COUNT(cases), argc, argv);
}
