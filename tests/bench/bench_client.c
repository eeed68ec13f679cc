/*
 * bench_client - repeats a unit of requests over many loopback connections, at
 * a lower cost than any server has. peers/client.py prepares its input.
 *
 *     bench_client [OPTION]... PORT CONNECTIONS DEPTH UNITS REPLIES <TEMPLATE
 *
 * A connection sends DEPTH units at once, and awaits REPLIES replies for each.
 * client/template.h describes the template.
 *
 *     -p PROTOCOL  resp (the default), binary, http, or head
 *     -f FIRST     the number of the first unit; 0 by default
 *     -s SEED      for the random slots
 *     -t MICROS    sends no further pipeline after this time
 *     -r RATE      pipelines are due at this many a second. Latency then counts
 *                  from the due time, so it includes the wait for a connection
 *
 * Prints the completed units, the seconds that they took, its own CPU seconds,
 * the 99.9th percentile of the pipelines' latency in milliseconds, and the
 * fields of struct reply_counts.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/os/clock.h"
#include "tests/bench/client/replies.h"
#include "tests/bench/client/template.h"

#define SECOND_NS 1000000000u
#define SILENCE_SECONDS_MAX 60
#define HEADER_BYTES_MAX 2048
#define INPUT_BYTES (256 << 10)
#define EVENTS_MAX 256

struct connection {
	int fd;
	struct replies replies;
	uint64_t due_ns; /* of the pipeline in flight */
	size_t header_bytes;
	uint8_t header[HEADER_BYTES_MAX]; /* received in part */
};

struct load {
	struct template *template;
	enum protocol protocol;
	uint64_t seed;
	unsigned depth;
	uint64_t replies_per_unit;
	uint64_t first_unit;
	uint64_t units_max;
	uint64_t units_sent;
	uint64_t duration_ns_max;
	uint64_t start_ns;
	uint64_t interval_ns; /* 0: as fast as the server replies */
	uint64_t due_ns; /* of the next pipeline, at a fixed rate */

	int epoll_fd;
	struct connection *connections;
	unsigned connection_count;
	unsigned *idle; /* a stack of indexes of connections */
	unsigned idle_count;

	struct reply_counts counts;
	struct buffer latencies_ns; /* of uint64_t */
};

static uint64_t
now_ns(void)
{
	return clock_monotonic_ns(&clock_system);
}

static _Noreturn void
fail(const char *cause)
{
	fprintf(stderr, "%s\n", cause);
	exit(1);
}

static void
open_connections(struct load *load, uint16_t port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
	    .sin_port = htons(port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	unsigned count = load->connection_count;
	int on = 1;

	load->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	load->connections = mem_new_array(count, sizeof(struct connection));
	load->idle = mem_new_array(count, sizeof(*load->idle));
	for (unsigned i = 0; i < count; i++) {
		struct epoll_event event = {.events = EPOLLIN, .data.u32 = i};
		int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd < 0 ||
		    connect(fd, (struct sockaddr *)&address, sizeof(address)))
			fail("cannot connect");
		CHECK(setsockopt(
			  fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
		CHECK(
		    epoll_ctl(load->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0);
		load->connections[i].fd = fd;
		load->connections[i].replies = (struct replies){
		    .protocol = load->protocol, .counts = &load->counts};
		load->idle[load->idle_count++] = i;
	}
}

static void
send_pipeline(struct load *load, struct connection *connection, uint64_t now)
{
	uint64_t left = load->units_max - load->units_sent;
	unsigned count = left < load->depth ? (unsigned)left : load->depth;
	struct slice bytes = template_fill(load->template,
	    load->first_unit + load->units_sent, count, now / 1000);

	connection->replies.awaited = count * load->replies_per_unit;
	connection->due_ns = load->interval_ns > 0 ? load->due_ns : now;
	load->due_ns += load->interval_ns;
	load->units_sent += count;
	while (bytes.size > 0) {
		ssize_t sent =
		    send(connection->fd, bytes.data, bytes.size, MSG_NOSIGNAL);

		if (sent <= 0)
			fail("the server has closed a connection");
		bytes.data += sent;
		bytes.size -= (size_t)sent;
	}
}

/* Returns the time until an idle connection can send; 0 if none will. */
static uint64_t
send_due_pipelines(struct load *load)
{
	while (load->idle_count > 0 && load->units_sent < load->units_max) {
		uint64_t now = now_ns();

		if (load->units_sent > 0 &&
		    now - load->start_ns > load->duration_ns_max)
			load->units_max = load->units_sent;
		else if (now < load->due_ns)
			return load->due_ns - now;
		else
			send_pipeline(load,
			    &load->connections[load->idle[--load->idle_count]],
			    now);
	}
	return 0;
}

static void
receive(struct load *load, unsigned index)
{
	static uint8_t input[INPUT_BYTES];
	struct connection *connection = &load->connections[index];
	size_t size = connection->header_bytes;
	ssize_t received =
	    recv(connection->fd, input + size, sizeof(input) - size, 0);
	size_t consumed;

	if (received <= 0)
		fail("the server has closed a connection");
	memcpy(input, connection->header, size);
	size += (size_t)received;
	consumed = replies_consume(&connection->replies, slice_of(input, size));
	connection->header_bytes = size - consumed;
	CHECK(connection->header_bytes <= HEADER_BYTES_MAX);
	memcpy(connection->header, input + consumed, size - consumed);
	if (consumed > 0 && !replies_are_pending(&connection->replies)) {
		uint64_t latency = now_ns() - connection->due_ns;

		buffer_append(&load->latencies_ns, &latency, sizeof(latency));
		load->idle[load->idle_count++] = index;
	}
}

/* Returns false after the timeout. epoll_wait() has only milliseconds. */
static bool
wait_for_input(const struct load *load, uint64_t timeout_ns)
{
	struct pollfd polled = {.fd = load->epoll_fd, .events = POLLIN};
	struct timespec timeout = {
	    (time_t)(timeout_ns / SECOND_NS), (long)(timeout_ns % SECOND_NS)};

	return ppoll(&polled, 1, &timeout, NULL) > 0;
}

static void
run(struct load *load)
{
	load->start_ns = load->due_ns = now_ns();
	for (;;) {
		struct epoll_event events[EVENTS_MAX];
		uint64_t wait_ns = send_due_pipelines(load);
		int count;

		if (wait_ns == 0 && load->idle_count == load->connection_count)
			return;
		if (wait_ns > 0 && !wait_for_input(load, wait_ns))
			continue;
		count = epoll_wait(load->epoll_fd, events, EVENTS_MAX,
		    SILENCE_SECONDS_MAX * 1000);
		if (count == 0)
			fail("replies are missing");
		for (int i = 0; i < count; i++)
			receive(load, events[i].data.u32);
	}
}

static int
compare_latencies(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a;
	uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static double
p999_ms(struct buffer *latencies_ns)
{
	uint64_t *latencies = (void *)latencies_ns->data;
	size_t count = buffer_size(latencies_ns) / sizeof(*latencies);
	size_t rank = count * 999 / 1000;

	qsort(latencies, count, sizeof(*latencies), compare_latencies);
	return (double)latencies[rank] / 1e6;
}

static uint64_t
parse_number(const char *text)
{
	return strtoull(text, NULL, 10);
}

static enum protocol
parse_protocol(const char *text)
{
	if (strcmp(text, "binary") == 0)
		return PROTOCOL_BINARY;
	if (strcmp(text, "http") == 0)
		return PROTOCOL_HTTP;
	if (strcmp(text, "head") == 0)
		return PROTOCOL_HTTP_HEAD;
	CHECK(strcmp(text, "resp") == 0);
	return PROTOCOL_RESP;
}

static void
parse_options(struct load *load, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "p:f:s:t:r:")) != -1) {
		CHECK(option != '?');
		if (option == 'p')
			load->protocol = parse_protocol(optarg);
		else if (option == 'f')
			load->first_unit = parse_number(optarg);
		else if (option == 's')
			load->seed = parse_number(optarg);
		else if (option == 't')
			load->duration_ns_max = parse_number(optarg) * 1000;
		else if (parse_number(optarg) > 0)
			load->interval_ns = SECOND_NS / parse_number(optarg);
	}
	CHECK(argc - optind == 5);
	for (int i = optind; i < argc; i++)
		CHECK(parse_number(argv[i]) > 0);
	load->connection_count = (unsigned)parse_number(argv[optind + 1]);
	load->depth = (unsigned)parse_number(argv[optind + 2]);
	load->units_max = parse_number(argv[optind + 3]);
	load->replies_per_unit = parse_number(argv[optind + 4]);
}

int
main(int argc, char **argv)
{
	struct load load = {.seed = 1, .duration_ns_max = UINT64_MAX};
	clock_t cpu;
	double seconds;

	parse_options(&load, argc, argv);
	load.template = template_read(stdin, load.depth, load.seed);
	open_connections(&load, (uint16_t)parse_number(argv[optind]));
	cpu = clock();
	run(&load);
	cpu = clock() - cpu;
	seconds = (double)(now_ns() - load.start_ns) / SECOND_NS;
	printf("%" PRIu64 " %.6f %.6f %.3f %" PRIu64 " %" PRIu64 " %" PRIu64
	       "\n",
	    load.units_sent, seconds, (double)cpu / CLOCKS_PER_SEC,
	    p999_ms(&load.latencies_ns), load.counts.values, load.counts.zeros,
	    load.counts.misses);
	for (unsigned i = 0; i < load.connection_count; i++)
		close(load.connections[i].fd);
	close(load.epoll_fd);
	mem_free(load.connections);
	mem_free(load.idle);
	buffer_deinit(&load.latencies_ns);
	template_close(load.template);
	return 0;
}
