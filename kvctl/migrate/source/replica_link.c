#include "kvctl/migrate/source/replica_link.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/source/redis_source.h"
#include "common/client/redis/retries.h"
#include "kvctl/migrate/spool/spool.h"
#include "kvctl/migrate/spool/spool_piece.h"

#define ANSWER_MS 10000
/* By default a source pings every 10 s. */
#define SILENCE_MS 60000
/* So often a link looks whether it is to stop. */
#define TURN_MS 100
#define ACKNOWLEDGE_MS 1000
/* Each full resync makes the source fork. */
#define FAILED_RESYNCS_MAX 5u
/* Behind "$EOF:", and again where a copy of unknown size ends. */
#define MARK_BYTES 40u
#define LINE_BYTES_MAX 200

struct replica_link {
	const struct redis_address *source;
	struct spool *spool;
	pthread_t thread;
	atomic_bool is_stopping;
	pthread_mutex_t mutex;
	struct replica_state state; /* under the mutex */
	/* The thread's: */
	struct redis_client *client;
	uint64_t heard_ms;
	uint64_t acknowledged_ms;
	struct redis_source control; /* a second connection, for INFO */
	struct retries retries; /* since the stream last flowed */
	bool has_getack; /* in the stream, since the last heartbeat */
	unsigned resyncs; /* begun since a snapshot last arrived whole */
};

void
replica_link_look(struct replica_link *link, struct replica_state *out)
{
	pthread_mutex_lock(&link->mutex);
	*out = link->state;
	pthread_mutex_unlock(&link->mutex);
}

static void
enter(struct replica_link *link, enum replica_phase phase,
    const struct error *failure)
{
	struct replica_state *state = &link->state;

	pthread_mutex_lock(&link->mutex);
	if (state->phase != phase)
		state->since_ms = moment_ms();
	state->phase = phase;
	if (failure != NULL)
		state->failure = *failure;
	pthread_mutex_unlock(&link->mutex);
}

static void
count_copy(struct replica_link *link, uint64_t bytes, uint64_t bytes_all)
{
	pthread_mutex_lock(&link->mutex);
	link->state.copy_bytes = bytes;
	link->state.copy_bytes_all = bytes_all;
	pthread_mutex_unlock(&link->mutex);
}

/* Waits for more input; SHUTDOWN when the link is to stop. */
static enum status
fill(struct replica_link *link, struct error *err)
{
	size_t before = redis_client_input(link->client).size;

	for (;;) {
		uint64_t end_ns = (moment_ms() + TURN_MS) * UINT64_C(1000000);
		enum status status =
		    redis_client_move(link->client, end_ns, err);

		if (atomic_load(&link->is_stopping))
			return error_set(err, STATUS_SHUTDOWN, "stopped");
		if (redis_client_input(link->client).size > before) {
			link->heard_ms = moment_ms();
			return STATUS_OK;
		}
		if (status != STATUS_OK && status != STATUS_TIMEOUT)
			return status;
		if (moment_ms() - link->heard_ms > SILENCE_MS)
			return error_set(err, STATUS_UNAVAILABLE,
			    "the source has been silent for %d s",
			    SILENCE_MS / 1000);
		if (status == STATUS_TIMEOUT)
			return STATUS_OK;
	}
}

/* Reads a line. The source sends empty ones as heartbeats. */
static enum status
take_line(
    struct replica_link *link, char out[LINE_BYTES_MAX], struct error *err)
{
	for (;;) {
		struct slice input = redis_client_input(link->client);
		struct slice rest = input;
		struct slice line;

		if (text_cut_line(&rest, &line)) {
			text_copy(out, LINE_BYTES_MAX, line);
			redis_client_take(link->client, input.size - rest.size);
			if (line.size > 0)
				return STATUS_OK;
		} else if (input.size > LINE_BYTES_MAX) {
			return error_set(err, STATUS_INVALID,
			    "the source sent a line that is too long");
		} else if (fill(link, err) != STATUS_OK) {
			return err->code;
		}
	}
}

/* -- The copy -- */

/* How much of the input is of the copy for certain. */
static size_t
whole_part(struct slice input, uint64_t left, const char *mark, bool *is_end)
{
	const uint8_t *found;

	if (mark == NULL) {
		*is_end = input.size >= left;
		return *is_end ? (size_t)left : input.size;
	}
	found = memmem(input.data, input.size, mark, MARK_BYTES);
	*is_end = found != NULL;
	if (*is_end)
		return (size_t)(found - input.data);
	/* The mark may have begun. */
	return input.size >= MARK_BYTES ? input.size - (MARK_BYTES - 1) : 0;
}

/* Receives it, as its size or the mark at its end was announced. */
static enum status
receive_copy(struct replica_link *link, uint64_t size, const char *mark,
    struct error *err)
{
	uint64_t got = 0;
	bool is_end = false;

	enter(link, REPLICA_COPYING, NULL);
	for (;;) {
		struct slice input = redis_client_input(link->client);
		size_t part = whole_part(input, size - got, mark, &is_end);

		if (part > 0 &&
		    spool_append_copy(link->spool, slice_of(input.data, part),
			err) != STATUS_OK)
			return err->code;
		redis_client_take(link->client, part);
		got += part;
		if (part > 0)
			count_copy(link, got, mark == NULL ? size : 0);
		if (is_end)
			break;
		if (fill(link, err) != STATUS_OK)
			return err->code;
	}
	if (mark != NULL)
		redis_client_take(link->client, MARK_BYTES);
	link->resyncs = 0;
	return spool_finish_copy(link->spool, err);
}

static enum status
take_copy(
    struct replica_link *link, const struct copy_name *copy, struct error *err)
{
	char line[LINE_BYTES_MAX];
	int64_t size;

	if (spool_begin_copy(link->spool, copy, err) != STATUS_OK)
		return err->code;
	link->resyncs++;
	count_copy(link, 0, 0);
	enter(link, REPLICA_WAITING, NULL);
	if (take_line(link, line, err) != STATUS_OK)
		return err->code;
	if (strncmp(line, "$EOF:", 5) == 0 && strlen(line) == 5 + MARK_BYTES)
		return receive_copy(link, UINT64_MAX, line + 5, err);
	if (line[0] == '$' && decimal_parse(slice_of_string(line + 1), &size) &&
	    size > 0)
		return receive_copy(link, (uint64_t)size, NULL, err);
	return error_set(err, STATUS_UNAVAILABLE,
	    "the source did not send a snapshot: \"%.100s\"", line);
}

/* -- The stream -- */

/*
 * The source needs REPLCONF ACK as a heartbeat. WAIT counts replicas whose
 * offset is at least that of a write, and FAILOVER chooses one whose offset
 * equals the source's. Offset 0 avoids both, unless the source is itself still
 * at 0. Then 1 does, because no command of the stream is that short.
 */
static void
acknowledge(struct replica_link *link, uint64_t position)
{
	link->acknowledged_ms = moment_ms();
	redis_client_send_line(link->client, "REPLCONF ACK %d", position == 0);
}

/*
 * SHUTDOWN pauses writes, sends REPLCONF GETACK, and waits up to 10 s for every
 * replica to acknowledge all data. This link never does, so it disconnects.
 * WAIT sends the same request; only INFO distinguishes the two.
 */
static bool
delays_shutdown(struct replica_link *link)
{
	struct source_replication source;
	struct error ignored;

	if (!link->has_getack)
		return false;
	link->has_getack = false;
	return redis_source_replication(&link->control, &source, &ignored) ==
	    STATUS_OK &&
	    source.is_shutting_down &&
	    source.offset <= spool_look(link->spool).end;
}

static enum status
follow(struct replica_link *link, struct error *err)
{
	enter(link, REPLICA_FOLLOWING, NULL);
	for (;;) {
		struct slice input = redis_client_input(link->client);

		if (input.size > SPOOL_PIECE_BYTES_MAX)
			input.size = SPOOL_PIECE_BYTES_MAX;
		if (input.size > 0 &&
		    spool_append(link->spool, clock_wall_ms(&clock_system),
			input, err) != STATUS_OK)
			return err->code;
		if (input.size > 0)
			link->retries = (struct retries){0};
		link->has_getack |= input.size > 0 &&
		    memmem(input.data, input.size, "GETACK", 6) != NULL;
		redis_client_take(link->client, input.size);
		if (moment_ms() >= link->acknowledged_ms + ACKNOWLEDGE_MS) {
			if (delays_shutdown(link))
				return error_set(err, STATUS_UNAVAILABLE,
				    "the source is shutting down");
			acknowledge(link, spool_look(link->spool).end);
		}
		if (fill(link, err) != STATUS_OK)
			return err->code;
	}
}

/* -- The link -- */

static enum status
refuse(const char *line, struct error *err)
{
	bool is_passing = redis_server_refuse(slice_of_string(line + 1), err) ==
		STATUS_UNAVAILABLE ||
	    strstr(line, "Can't SYNC while not connected") != NULL;

	return error_set(err, is_passing ? STATUS_UNAVAILABLE : STATUS_INVALID,
	    "the source refuses replication%s: %.150s",
	    is_passing ? "" : " (--scan works without it)", line + 1);
}

/*
 * Announces the link's capabilities. Valkey 9 sends field deadlines only to a
 * replica of its own version; other sources may refuse that option. Redis
 * before 2.8.22 does not recognize capabilities either.
 */
static enum status
introduce(struct replica_link *link, struct error *err)
{
	char line[LINE_BYTES_MAX];

	redis_client_send_line(link->client, "REPLCONF capa eof capa psync2");
	if (take_line(link, line, err) != STATUS_OK)
		return err->code;
	if (line[0] == '-' && strstr(line, "Unrecognized") == NULL)
		return refuse(line, err);
	redis_client_send_line(link->client, "REPLCONF version 9.0.0");
	return take_line(link, line, err);
}

/* Asks for what follows the spool, or for everything. */
static enum status
synchronize(struct replica_link *link, struct error *err)
{
	struct copy_name copy;
	struct spool_extent extent = spool_look(link->spool);
	char line[LINE_BYTES_MAX];
	char id[REPLICATION_ID_BYTES + 1];

	if (extent.id[0] != '\0')
		redis_client_send_line(link->client, "PSYNC %s %" PRIu64,
		    extent.id, extent.end + 1);
	else
		redis_client_send_line(link->client, "PSYNC ? -1");
	if (take_line(link, line, err) != STATUS_OK)
		return err->code;
	if (sscanf(line, "+FULLRESYNC %40s %" SCNu64, copy.id, &copy.offset) ==
	    2)
		return take_copy(link, &copy, err);
	if (strncmp(line, "+CONTINUE", 9) != 0)
		return refuse(line, err);
	if (sscanf(line, "+CONTINUE %40s", id) == 1 &&
	    strcmp(id, extent.id) != 0)
		return spool_rename(link->spool, id, err);
	return STATUS_OK;
}

static enum status
run_once(struct replica_link *link, struct error *err)
{
	if (redis_connect(link->source, ANSWER_MS, &link->client, err) !=
	    STATUS_OK)
		return err->code;
	link->heard_ms = moment_ms();
	link->acknowledged_ms = 0;
	if (introduce(link, err) == STATUS_OK &&
	    synchronize(link, err) == STATUS_OK)
		(void)follow(link, err);
	return err->code;
}

/*
 * The disk has room again when more of the stream was applied; for a copy it
 * would just be made again.
 */
static bool
is_worth_a_retry(struct replica_link *link, enum status status)
{
	return status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT ||
	    (status == STATUS_NO_SPACE &&
		spool_look(link->spool).id[0] != '\0');
}

static void *
run(void *context)
{
	struct replica_link *link = context;
	struct error err;

	while (!atomic_load(&link->is_stopping)) {
		enum status status = run_once(link, &err);

		redis_client_close(link->client);
		link->client = NULL;
		if (link->resyncs >= FAILED_RESYNCS_MAX)
			status = error_set(&err, STATUS_INVALID,
			    "%u full resyncs in a row broke off; see the "
			    "source's log and its client-output-buffer-limit "
			    "for replicas",
			    link->resyncs);
		if (!is_worth_a_retry(link, status) ||
		    !retries_next(
			&link->retries, moment_ms(), RETRIES_LONG_MS, &err)) {
			enter(link, REPLICA_FAILED, &err);
			break;
		}
		enter(link, REPLICA_CONNECTING, &err);
		for (uint32_t ms = 0; ms < link->retries.delay_ms &&
		     !atomic_load(&link->is_stopping);
		     ms += TURN_MS)
			sleep_ms(TURN_MS);
	}
	return NULL;
}

struct replica_link *
replica_link_start(const struct redis_address *source, struct spool *spool)
{
	struct replica_link *link = mem_new(sizeof(*link));

	link->source = source;
	link->control.address = source;
	link->spool = spool;
	link->state.since_ms = moment_ms();
	pthread_mutex_init(&link->mutex, NULL);
	CHECK(pthread_create(&link->thread, NULL, run, link) == 0);
	return link;
}

void
replica_link_stop(struct replica_link *link)
{
	if (link == NULL)
		return;
	atomic_store(&link->is_stopping, true);
	pthread_join(link->thread, NULL);
	redis_source_deinit(&link->control);
	pthread_mutex_destroy(&link->mutex);
	mem_free(link);
}
