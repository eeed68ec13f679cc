/*
 * bench_coordination - the client of bench_coordination.py, for both stores.
 *
 *     bench_coordination STORE WORKLOAD CLIENTS MILLISECONDS LEADER PORT...
 *
 * STORE is kvstore or etcd. The CLIENTS, each with a connection, are spread
 * over the loopback PORTs. Writes go to the port LEADER. The workloads are:
 *
 *     latency   one write at a time, until every client has its event
 *     events    concurrent writes, each of which every client receives
 *     lock      the clients pass one lock around
 *
 * Prints one JSON object: the count of writes, events or handovers, the seconds
 * that they took, this program's CPU seconds, and the workload's own figures.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/client/moment.h"
#include "common/os/random.h"
#include "tests/bench/coordination/store.h"

#define SILENCE_MS_MAX 30000
#define READ_BYTES (64u << 10)
#define READY_MAX 256
#define KEYS 100
#define VALUE_BYTES 100

/* The writer of `events` stays this close to its replies and its watchers. */
#define WRITES_IN_FLIGHT_MAX 64
#define BACKLOG_MAX 1000

struct run {
	const struct store *store;
	int epoll_fd;
	char name[32]; /* of the lock, or the prefix of the keys */
	uint64_t last_number;
	struct store_client writer;
	struct store_client *clients;
	size_t count;
	uint64_t duration_ns;
	uint64_t began_ns;
	clock_t began_cpu;
	uint64_t sent; /* writes */
	uint64_t events; /* of all clients */
	struct store_client *holder; /* has just got the lock; or NULL */
};

/* -- Connections -- */

static void
flush_client(struct store_client *client)
{
	struct slice output = buffer_slice(&client->output);

	if (output.size > 0 &&
	    send(client->fd, output.data, output.size, MSG_NOSIGNAL) !=
		(ssize_t)output.size)
		err(1, "cannot send");
	buffer_clear(&client->output, SIZE_MAX);
}

static void
connect_client(struct run *run, struct store_client *client, const char *port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
	    .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int on = 1;

	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)))
		err(1, "cannot connect to port %s", port);
	CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
	CHECK(epoll_ctl(run->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0);
	client->fd = fd;
	client->epoll_fd = run->epoll_fd;
	client->number = ++run->last_number;
	run->store->open(client);
	flush_client(client);
}

static void
close_client(struct run *run, struct store_client *client)
{
	run->store->close(client);
	close(client->fd);
	buffer_deinit(&client->input);
	buffer_deinit(&client->output);
}

static void
read_client(struct run *run, struct store_client *client)
{
	uint64_t events = client->events;
	ssize_t size =
	    recv(client->fd, buffer_reserve(&client->input, READ_BYTES),
		READ_BYTES, MSG_DONTWAIT);

	if (size == 0 || (size < 0 && errno != EAGAIN))
		errx(1, "the server has closed a connection");
	buffer_commit(&client->input, size > 0 ? (size_t)size : 0);
	run->store->receive(client);
	flush_client(client);
	run->events += client->events - events;
	if (client->token == 0 || run->holder == client)
		return;
	if (run->holder != NULL)
		errx(1, "two clients hold the lock");
	run->holder = client;
}

/* Waits for input, and takes it. */
static void
read_ready_clients(struct run *run)
{
	struct epoll_event ready[READY_MAX];
	int count = epoll_wait(run->epoll_fd, ready, READY_MAX, SILENCE_MS_MAX);

	if (count <= 0)
		errx(1, "the servers have stopped replying");
	for (int i = 0; i < count; i++)
		read_client(run, ready[i].data.ptr);
}

/* -- Workloads -- */

/* Prepares each client by `prepare`, and then starts the clocks. */
static void
begin_run(struct run *run, void (*prepare)(struct store_client *, struct slice))
{
	for (size_t i = 0; i < run->count; i++) {
		prepare(&run->clients[i], slice_of_string(run->name));
		flush_client(&run->clients[i]);
	}
	for (size_t i = 0; i < run->count; i++)
		while (!run->clients[i].is_ready)
			read_ready_clients(run);
	run->began_ns = moment_ns();
	run->began_cpu = clock();
}

static bool
is_over(const struct run *run)
{
	return moment_ns() - run->began_ns >= run->duration_ns;
}

/* Begins the result, which the workload completes. */
static void
print_totals(const struct run *run, uint64_t count)
{
	printf("{\"count\": %" PRIu64 ", \"seconds\": %f, \"cpu_seconds\": %f",
	    count, (double)(moment_ns() - run->began_ns) / 1e9,
	    (double)(clock() - run->began_cpu) / CLOCKS_PER_SEC);
}

static void
queue_write(struct run *run)
{
	char value[VALUE_BYTES + 1];
	char key[64];

	snprintf(key, sizeof(key), "%s%02" PRIu64, run->name, run->sent % KEYS);
	snprintf(value, sizeof(value), "%0*" PRIu64, VALUE_BYTES, run->sent++);
	run->store->put(
	    &run->writer, slice_of_string(key), slice_of_string(value));
}

static void
await_events(struct run *run)
{
	while (run->events < run->sent * run->count)
		read_ready_clients(run);
	for (size_t i = 0; i < run->count; i++)
		if (run->clients[i].events != run->sent)
			errx(1,
			    "a watcher has %" PRIu64 " of %" PRIu64 " events",
			    run->clients[i].events, run->sent);
}

static void
measure_latency(struct run *run)
{
	struct buffer times = {0};

	begin_run(run, run->store->watch);
	do {
		uint64_t sent_ns = moment_ns();

		queue_write(run);
		flush_client(&run->writer);
		await_events(run);
		buffer_printf(&times, "%s%" PRIu64, run->sent > 1 ? "," : "",
		    moment_ns() - sent_ns);
		while (run->writer.writes < run->sent)
			read_ready_clients(run);
	} while (!is_over(run));
	print_totals(run, run->sent);
	printf(", \"latencies_ns\": [%.*s]}\n", (int)buffer_size(&times),
	    (const char *)buffer_slice(&times).data);
	buffer_deinit(&times);
}

static void
measure_events(struct run *run)
{
	begin_run(run, run->store->watch);
	do {
		while (run->sent <
		    u64_min(run->writer.writes + WRITES_IN_FLIGHT_MAX,
			run->events / run->count + BACKLOG_MAX))
			queue_write(run);
		flush_client(&run->writer);
		read_ready_clients(run);
	} while (!is_over(run));
	await_events(run);
	print_totals(run, run->events);
	printf("}\n");
}

/* Returns the next holder, after checking its token. */
static struct store_client *
await_holder(struct run *run, uint64_t *token)
{
	struct store_client *holder;

	while (run->holder == NULL)
		read_ready_clients(run);
	holder = run->holder;
	if (holder->token <= *token)
		errx(1, "the token has not risen");
	*token = holder->token;
	holder->token = 0;
	run->holder = NULL;
	return holder;
}

static void
measure_lock(struct run *run)
{
	uint64_t *turns = mem_new_array(run->count, sizeof(*turns));
	struct store_client *holder;
	uint64_t handovers = 0;
	uint64_t token = 0;

	begin_run(run, run->store->contend);
	for (size_t i = 0; i < run->count; i++) {
		run->store->lock(&run->clients[i]);
		flush_client(&run->clients[i]);
	}
	holder = await_holder(run, &token);
	do {
		const struct store_client *previous = holder;

		run->store->pass_lock(holder);
		flush_client(holder);
		holder = await_holder(run, &token);
		turns[holder - run->clients]++;
		handovers += holder != previous;
	} while (!is_over(run));
	print_totals(run, handovers);
	for (size_t i = 0; i < run->count; i++)
		printf("%s%" PRIu64, i == 0 ? ", \"turns\": [" : ",", turns[i]);
	printf("]}\n");
	mem_free(turns);
}

int
main(int argc, char **argv)
{
	struct run run = {.epoll_fd = epoll_create1(EPOLL_CLOEXEC)};

	if (argc < 7)
		errx(64,
		    "usage: STORE WORKLOAD CLIENTS MILLISECONDS LEADER "
		    "PORT...");
	run.store = strcmp(argv[1], store_etcd.name) == 0 ? &store_etcd
							  : &store_kvstore;
	run.count = strtoul(argv[3], NULL, 10);
	run.duration_ns = strtoull(argv[4], NULL, 10) * 1000000;
	/* Each run leaves its lock held, and its leases granted. */
	random_fill(&run.last_number, sizeof(run.last_number));
	run.last_number >>= 2;
	snprintf(
	    run.name, sizeof(run.name), "%016" PRIx64 "/", run.last_number);
	run.clients = mem_new_array(run.count, sizeof(*run.clients));
	connect_client(&run, &run.writer, argv[5]);
	for (size_t i = 0; i < run.count; i++)
		connect_client(
		    &run, &run.clients[i], argv[6 + i % (size_t)(argc - 6)]);
	if (strcmp(argv[2], "latency") == 0)
		measure_latency(&run);
	else if (strcmp(argv[2], "events") == 0)
		measure_events(&run);
	else
		measure_lock(&run);
	close_client(&run, &run.writer);
	for (size_t i = 0; i < run.count; i++)
		close_client(&run, &run.clients[i]);
	mem_free(run.clients);
	return 0;
}
