/*
 * bench_pipelines - repeats a sequence of Redis commands over many connections.
 * redis-benchmark can repeat only a single command.
 *
 *     bench_pipelines [-k KEYS] [-s SEED] [-r RATE] [-l]
 *         PORT CONNECTIONS DEPTH UNITS COMMANDS
 *
 * A unit is the contents of COMMANDS: words separated by blanks, commands by
 * ";". In a word, %k expands to a random one of KEYS keys, %d to its number, %t
 * to the time in microseconds, and %w to the time a second earlier. A
 * connection sends DEPTH units at once, then awaits their replies. Prints the
 * units per second. An error reply ends the program.
 *
 * With -l it also prints the 99.9th percentile of the pipelines' latency, in
 * milliseconds. With RATE, pipelines are due at that many a second. Latency
 * then counts from the due time, so it includes the wait for a free connection.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/os/clock.h"

#define KEYS 1000000
#define WORDS_MAX 32
#define COMMANDS_MAX 16
#define SECOND_NS 1000000000u
#define SECOND_US 1000000u

struct client {
	int fd;
	unsigned awaited; /* replies */
	unsigned nested; /* replies that are parts of one */
	size_t skip; /* bytes of a string that are still to come */
	char line[32]; /* the head of the next reply, so far */
	size_t line_size;
	uint64_t due_ns; /* of the pipeline in flight */
};

struct unit {
	char *words[COMMANDS_MAX][WORDS_MAX];
	unsigned word_counts[COMMANDS_MAX];
	unsigned count;
};

static struct unit
unit_parse(char *text)
{
	struct unit unit = {0};
	char *command;

	while ((command = strsep(&text, ";")) != NULL) {
		char *word;

		CHECK(unit.count < COMMANDS_MAX);
		while ((word = strsep(&command, " ")) != NULL) {
			unsigned *count = &unit.word_counts[unit.count];

			if (*word == '\0')
				continue;
			CHECK(*count < WORDS_MAX);
			unit.words[unit.count][(*count)++] = word;
		}
		unit.count++;
	}
	return unit;
}

static uint64_t
now_ns(void)
{
	return clock_monotonic_ns(&clock_system);
}

/* Returns the value of %d, %t or %w. */
static uint64_t
placeholder_value(char letter, unsigned key)
{
	if (letter == 'd')
		return key;
	return now_ns() / 1000 - (letter == 'w' ? SECOND_US : 0);
}

static void
write_word(struct buffer *out, const char *word, unsigned key)
{
	const char *mark = strchr(word, '%');
	struct buffer text = {0};

	if (mark == NULL)
		buffer_append(&text, word, strlen(word));
	else if (mark[1] == 'k')
		buffer_printf(&text, "%.*skey:%012u%s", (int)(mark - word),
		    word, key, mark + 2);
	else
		buffer_printf(&text, "%.*s%" PRIu64 "%s", (int)(mark - word),
		    word, placeholder_value(mark[1], key), mark + 2);
	buffer_printf(out, "$%zu\r\n", buffer_size(&text));
	buffer_append_slice(out, buffer_slice(&text));
	buffer_append(out, "\r\n", 2);
	buffer_deinit(&text);
}

static void
write_unit(struct buffer *out, const struct unit *unit, unsigned key)
{
	for (unsigned i = 0; i < unit->count; i++) {
		buffer_printf(out, "*%u\r\n", unit->word_counts[i]);
		for (unsigned w = 0; w < unit->word_counts[i]; w++)
			write_word(out, unit->words[i][w], key);
	}
}

/* A line is whole: it is a reply, or what begins one. */
static void
take_line(struct client *client)
{
	long number = strtol(client->line + 1, NULL, 10);

	if (client->line[0] == '-') {
		fprintf(stderr, "bench_pipelines: %s\n", client->line);
		exit(1);
	}
	if (client->nested > 0)
		client->nested--;
	else
		client->awaited--;
	if (client->line[0] == '*' && number > 0)
		client->nested += (unsigned)number;
	if (client->line[0] == '$' && number >= 0)
		client->skip = (size_t)number + 2;
	client->line_size = 0;
}

static void
take_bytes(struct client *client, const char *bytes, size_t size)
{
	while (size > 0) {
		if (client->skip > 0) {
			size_t skipped =
			    client->skip < size ? client->skip : size;

			client->skip -= skipped;
			bytes += skipped;
			size -= skipped;
			continue;
		}
		if (client->line_size < sizeof(client->line) - 1)
			client->line[client->line_size++] = *bytes;
		client->line[client->line_size] = '\0';
		if (*bytes == '\n')
			take_line(client);
		bytes++;
		size--;
	}
}

static void
send_all(int fd, struct slice bytes)
{
	while (bytes.size > 0) {
		ssize_t sent = send(fd, bytes.data, bytes.size, MSG_NOSIGNAL);

		CHECK(sent > 0);
		bytes.data += sent;
		bytes.size -= (size_t)sent;
	}
}

static int
connect_to(unsigned port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
	    .sin_port = htons((uint16_t)port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int on = 1;

	CHECK(connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
	CHECK(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0);
	return fd;
}

struct load {
	struct client *clients;
	struct pollfd *polled;
	unsigned connections;
	unsigned depth;
	unsigned long units_left;
	struct unit unit;
	unsigned keys;
	struct rng rng;
	struct buffer output;
	bool prints_latency;
	uint64_t *latencies_ns;
	size_t latency_count;
	/* At a fixed rate: */
	uint64_t interval_ns; /* 0: as fast as the server replies */
	uint64_t due_ns; /* of the next pipeline */
};

static bool
is_busy(const struct client *client)
{
	return client->awaited + client->nested + client->skip > 0;
}

/* Sends a client's next units once it has all replies; false if it waits. */
static bool
go_on(struct load *load, struct client *client)
{
	if (is_busy(client))
		return false;
	if (load->units_left == 0)
		return true;
	if (load->interval_ns > 0) {
		if (now_ns() < load->due_ns)
			return false;
		client->due_ns = load->due_ns;
		load->due_ns += load->interval_ns;
	} else if (load->prints_latency) {
		client->due_ns = now_ns();
	}
	buffer_clear(&load->output, SIZE_MAX);
	for (unsigned i = 0; i < load->depth; i++)
		write_unit(&load->output, &load->unit,
		    (unsigned)rng_below(&load->rng, load->keys));
	client->awaited = load->depth * load->unit.count;
	load->units_left -=
	    load->depth < load->units_left ? load->depth : load->units_left;
	send_all(client->fd, buffer_slice(&load->output));
	return false;
}

/* Waits for a reply, or until a free connection has a pipeline to send. */
static void
wait_for_work(struct load *load)
{
	struct timespec wait = {0};
	bool is_timed = false;
	uint64_t now;

	if (load->interval_ns > 0 && load->units_left > 0)
		for (unsigned i = 0; i < load->connections && !is_timed; i++)
			is_timed = !is_busy(&load->clients[i]);
	if (is_timed && (now = now_ns()) < load->due_ns)
		wait = (struct timespec){
		    (time_t)((load->due_ns - now) / SECOND_NS),
		    (long)((load->due_ns - now) % SECOND_NS)};
	CHECK(ppoll(load->polled, load->connections, is_timed ? &wait : NULL,
		  NULL) >= 0);
}

static void
run(struct load *load)
{
	static char input[1 << 16];

	for (;;) {
		unsigned idle = 0;

		for (unsigned i = 0; i < load->connections; i++)
			idle += go_on(load, &load->clients[i]);
		if (idle == load->connections)
			return;
		wait_for_work(load);
		for (unsigned i = 0; i < load->connections; i++) {
			struct client *client = &load->clients[i];
			ssize_t got;

			if (load->polled[i].revents == 0)
				continue;
			got = recv(client->fd, input, sizeof(input), 0);
			CHECK(got > 0);
			take_bytes(client, input, (size_t)got);
			if (load->prints_latency && !is_busy(client))
				load->latencies_ns[load->latency_count++] =
				    now_ns() - client->due_ns;
		}
	}
}

static unsigned
number_at(const char *text)
{
	return (unsigned)strtoul(text, NULL, 10);
}

static int
compare_latencies(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a;
	uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static double
p999_ms(struct load *load)
{
	size_t rank = load->latency_count * 999 / 1000;

	qsort(load->latencies_ns, load->latency_count,
	    sizeof(*load->latencies_ns), compare_latencies);
	return (double)load->latencies_ns[rank] / 1e6;
}

static void
parse_options(struct load *load, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "k:s:r:l")) != -1) {
		if (option == 'l') {
			load->prints_latency = true;
			continue;
		}
		CHECK(option != '?' && number_at(optarg) > 0);
		if (option == 'k')
			load->keys = number_at(optarg);
		else if (option == 's')
			load->rng = rng_seeded(number_at(optarg));
		else
			load->interval_ns = SECOND_NS / number_at(optarg);
	}
}

int
main(int argc, char **argv)
{
	struct load load = {.keys = KEYS, .rng = rng_seeded(1)};
	unsigned long units;
	uint64_t begun_ns;

	parse_options(&load, argc, argv);
	CHECK(argc - optind == 5);
	argv += optind - 1;
	load.connections = number_at(argv[2]);
	load.depth = number_at(argv[3]);
	units = load.units_left = number_at(argv[4]);
	load.unit = unit_parse(argv[5]);
	if (load.prints_latency)
		load.latencies_ns = mem_new_array(units, sizeof(uint64_t));
	load.clients = mem_new_array(load.connections, sizeof(struct client));
	load.polled = mem_new_array(load.connections, sizeof(struct pollfd));
	for (unsigned i = 0; i < load.connections; i++) {
		load.clients[i].fd = connect_to(number_at(argv[1]));
		load.polled[i] =
		    (struct pollfd){.fd = load.clients[i].fd, .events = POLLIN};
	}
	begun_ns = load.due_ns = now_ns();
	run(&load);
	printf("%.0f\n", (double)units * 1e9 / (double)(now_ns() - begun_ns));
	if (load.prints_latency)
		printf("%.3f\n", p999_ms(&load));
	for (unsigned i = 0; i < load.connections; i++)
		close(load.clients[i].fd);
	mem_free(load.clients);
	mem_free(load.polled);
	mem_free(load.latencies_ns);
	buffer_deinit(&load.output);
	return 0;
}
