#include "frontend/core/session/trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/cpu_time.h"
#include "frontend/core/session/session.h"
#include "frontend/core/trace/trace_sampler.h"
#include "frontend/core/trace/trace_words.h"
#include "frontend/write_client/write_client.h"

struct follower {
	struct trace *trace;
	struct stream *stream; /* NULL if the entry is unused */
	uint64_t since_ns;
	uint64_t lost;
	bool is_plain;
	bool is_sampled;
	struct buffer prefix;
	struct buffer client;
	uint64_t slower_us;
	struct trace_sampler sampler;
	/* The worker's totals at the start, which the first tick sends. */
	struct buffer baseline;
};

static void print_worker(const struct front *front, struct buffer *line);

/*
 * Size limit of the plain lines held for a write's result: its own and those
 * after it. Lines beyond the limit are sent at once.
 */
#define KEPT_BYTES_MAX (64u << 10)

/* Exists only while the worker has a follower. */
struct trace {
	struct front *front;
	unsigned count;
	unsigned places; /* one past the last entry in use */
	struct follower followers[TRACE_FOLLOWERS_MAX];
	uint64_t last_ns; /* up to when the worker was busy with others */
	uint64_t now_ns; /* when the current request finished */
	struct trace_words words;
	char peer[STREAM_PEER_BYTES_MAX + 2]; /* whose request it is */
	struct buffer line;
	struct buffer rest;
};

/* Per follower: how many requests the current one represents; 0: skip it. */
struct shares {
	uint32_t of[TRACE_FOLLOWERS_MAX];
};

/* A write whose result is due. */
struct traced_write {
	TAILQ_ENTRY(traced_write) link;
	struct shares shares;
	uint64_t wall_ms;
	uint64_t begun_ns;
	uint64_t bytes;
	struct buffer rest; /* of its line */
	bool is_shown; /* its detailed line was sent when the client blocked */
	/* Its plain line and later ones wait for the commands that it calls. */
	bool has_calls;
	bool is_behind_calls;
	uint64_t taken_ns;
	struct buffer plain; /* each sized, without its time; its own first */
};

/* The fields of a detailed line. */
struct event {
	enum metric_protocol protocol;
	uint64_t wall_ms;
	uint64_t elapsed_ns;
	uint64_t bytes;
	const char *result;
	struct slice rest;
};

static uint64_t
now_ns(void)
{
	return clock_monotonic_ns(&clock_system);
}

static const char *
name_of(enum metric_reason reason)
{
	return metric_label_word(METRIC_OPERATION_ERRORS, 0, reason);
}

/* Following */

/* Consumes the option at *index, and its value if it has one. */
static bool
take_option(struct follower *follower, const struct slice *words,
    uint32_t count, uint32_t *index)
{
	struct slice word = words[(*index)++];
	struct slice value;
	int64_t number;

	if (slice_equal(word, slice_of_string("sampled"))) {
		follower->is_sampled = true;
		return true;
	}
	if (*index == count)
		return false;
	value = words[(*index)++];
	if (slice_equal(word, slice_of_string("prefix")))
		buffer_append_slice(&follower->prefix, value);
	else if (slice_equal(word, slice_of_string("client")))
		buffer_append_slice(&follower->client, value);
	else if (slice_equal(word, slice_of_string("slower")) &&
	    decimal_parse(value, &number) && number >= 0)
		follower->slower_us = (uint64_t)number;
	else
		return false;
	return true;
}

static void
follower_deinit(struct follower *follower)
{
	buffer_deinit(&follower->prefix);
	buffer_deinit(&follower->client);
	buffer_deinit(&follower->baseline);
	follower->stream = NULL;
}

static struct trace *
trace_of(struct front *front)
{
	if (front->trace == NULL) {
		front->trace = mem_new(sizeof(*front->trace));
		front->trace->front = front;
	}
	return front->trace;
}

static void
trace_close(struct trace *trace)
{
	trace->front->trace = NULL;
	trace_words_deinit(&trace->words);
	buffer_deinit(&trace->line);
	buffer_deinit(&trace->rest);
	mem_free(trace);
}

enum status
trace_follow(struct front *front, struct stream *stream,
    const struct slice *words, uint32_t count, struct follower **out,
    struct error *err)
{
	struct trace *trace = trace_of(front);
	struct follower *follower = trace->followers;
	uint32_t index = 1;
	bool is_good =
	    count == 0 || slice_equal(words[0], slice_of_string("details"));

	*out = NULL;
	if (trace->count == TRACE_FOLLOWERS_MAX)
		return error_set(err, STATUS_BUSY,
		    "%u clients are already tracing this worker's requests",
		    trace->count);
	while (follower->stream != NULL)
		follower++;
	*follower = (struct follower){.trace = trace,
	    .stream = stream,
	    .since_ns = now_ns(),
	    .is_plain = count == 0};
	trace_sampler_init(&follower->sampler, follower->since_ns);
	trace->count++;
	if (follower == &trace->followers[trace->places])
		trace->places++;
	while (is_good && index < count)
		is_good = take_option(follower, words, count, &index);
	if (!is_good) {
		trace_leave(follower);
		return error_set(err, STATUS_INVALID,
		    "the trace options are 'details', then any of 'sampled', "
		    "'prefix P', 'client WHO' and 'slower MICROSECONDS'");
	}
	if (follower->is_sampled)
		print_worker(front, &follower->baseline);
	*out = follower;
	return STATUS_OK;
}

void
trace_leave(struct follower *follower)
{
	struct trace *trace;

	if (follower == NULL)
		return;
	trace = follower->trace;
	follower_deinit(follower);
	while (trace->places > 0 &&
	    trace->followers[trace->places - 1].stream == NULL)
		trace->places--;
	if (--trace->count == 0)
		trace_close(trace);
}

/* Returns the follower's output buffer, or NULL if too much is pending. */
static struct buffer *
output_of(struct follower *follower)
{
	struct stream *stream = follower->stream;
	struct buffer *out;
	char text[40];

	if (stream_output_waiting(stream) > TRACE_BYTES_MAX)
		return NULL;
	out = stream_output(stream);
	if (follower->lost > 0 && !follower->is_plain) {
		snprintf(text, sizeof(text), "+lost %" PRIu64 "\r\n",
		    follower->lost);
		sized_append(out, slice_of_string(text));
	}
	follower->lost = 0;
	return out;
}

static void
tell(struct follower *follower, struct slice line)
{
	struct buffer *out = output_of(follower);

	if (out != NULL)
		sized_append(out, line);
	else
		follower->lost++;
}

/* Lines */

static void
print_seconds(struct buffer *line, uint64_t wall_ms)
{
	buffer_printf(line, "%" PRIu64 ".%03" PRIu64 "000", wall_ms / 1000,
	    wall_ms % 1000);
}

static void
print_client(const struct trace *trace, const char *peer, struct buffer *line)
{
	buffer_printf(line, " [%u %s]", trace->words.database, peer);
}

/* A client on a UNIX socket has no port, and is shown with port 0. */
static void
peer_of(const struct session *session, char out[STREAM_PEER_BYTES_MAX + 2])
{
	size_t size;

	stream_peer(session->stream, out);
	size = strlen(out);
	if (strchr(out, ':') == NULL)
		memcpy(out + size, ":0", sizeof(":0"));
}

static void
show(struct trace *trace, const struct shares *shares, uint64_t begun_ns,
    const struct event *event)
{
	static const char *const protocols[] = {
	    [METRIC_PROTOCOL_HTTP] = "http",
	    [METRIC_PROTOCOL_RESP] = "redis",
	    [METRIC_PROTOCOL_BINARY] = "binary",
	};
	const char *worker =
	    settings_string(trace->front->settings, DERIVED_NAME);
	uint64_t elapsed_us = event->elapsed_ns / 1000;

	for (unsigned i = 0; i < trace->places; i++) {
		struct follower *follower = &trace->followers[i];
		struct buffer *line = &trace->line;

		/* The entry may have been reused by a newer follower. */
		if (shares->of[i] == 0 || follower->stream == NULL ||
		    follower->is_plain || follower->since_ns > begun_ns ||
		    elapsed_us < follower->slower_us)
			continue;
		buffer_clear(line, 4096);
		buffer_append(line, "+request ", 9);
		print_seconds(line, event->wall_ms);
		buffer_printf(line, " %s %s %" PRIu64 " %u %" PRIu64 " %s",
		    worker, protocols[event->protocol], elapsed_us,
		    shares->of[i], event->bytes, event->result);
		buffer_append_slice(line, event->rest);
		tell(follower, buffer_slice(line));
	}
}

/* Plain lines */

static bool
is_plain_share(
    const struct trace *trace, const struct shares *shares, unsigned place)
{
	return shares->of[place] > 0 && trace->followers[place].is_plain;
}

static void
print_time(struct buffer *line)
{
	buffer_append_byte(line, '+');
	print_seconds(line, clock_wall_ms(&clock_system));
}

/* Appends the part of a plain line after the timestamp. */
static void
print_words(const struct trace *trace, const char *client, struct buffer *line)
{
	print_client(trace, client, line);
	trace_words_print(&trace->words, line);
	buffer_append(line, "\r\n", 2);
}

/* Keeps the line for when the result of the write is there, if it has room. */
static bool
keep_plain(struct traced_write *write, struct slice line)
{
	bool fits;

	if (write == NULL || !write->has_calls)
		return false;
	fits = buffer_size(&write->plain) + line.size <= KEPT_BYTES_MAX;
	sized_append(&write->plain, fits ? line : SLICE_EMPTY);
	return fits;
}

/* Sends the current request's plain line, after that of the write `last`. */
static void
show_plain(
    struct trace *trace, const struct shares *shares, struct traced_write *last)
{
	struct buffer *line = &trace->line;
	size_t time_size = 0;
	bool is_kept = false;

	buffer_clear(line, 4096);
	for (unsigned i = 0; i < trace->places && !is_kept; i++) {
		if (!is_plain_share(trace, shares, i))
			continue;
		if (buffer_size(line) == 0) {
			print_time(line);
			time_size = buffer_size(line);
			print_words(trace, trace->peer, line);
			is_kept = keep_plain(last,
			    slice_of(line->data + line->start + time_size,
				buffer_size(line) - time_size));
		}
		if (!is_kept)
			tell(&trace->followers[i], buffer_slice(line));
	}
}

static void
print_calls(struct session *session, struct buffer *line)
{
	struct trace *trace = session->front->trace;

	trace_words_clear(&trace->words);
	while (session->protocol->describe_call(session, &trace->words)) {
		print_time(line);
		print_words(trace, "lua", line);
		trace_words_clear(&trace->words);
	}
}

/* Sends the lines of a completed write, of its calls, and those held for it. */
static void
show_kept(struct session *session, const struct traced_write *write)
{
	struct trace *trace = session->front->trace;
	struct slice rest = buffer_slice(&write->plain);
	struct buffer *line = &trace->line;
	struct slice text;

	buffer_clear(line, 4096);
	if (write->is_behind_calls)
		print_calls(session, line);
	for (bool is_own = true; sized_take(&rest, &text); is_own = false) {
		if (text.size > 0)
			print_time(line);
		buffer_append_slice(line, text);
		if (is_own && !write->is_behind_calls)
			print_calls(session, line);
	}
	for (unsigned i = 0; i < trace->places; i++)
		if (is_plain_share(trace, &write->shares, i) &&
		    trace->followers[i].stream != NULL &&
		    trace->followers[i].since_ns <= write->taken_ns &&
		    buffer_size(line) > 0)
			tell(&trace->followers[i], buffer_slice(line));
}

/* Requests */

/* Returns the offset of the current request in the client's byte stream. */
static uint64_t
place_of(const struct session *session)
{
	return stream_received_bytes(session->stream) -
	    stream_input(session->stream).size;
}

void
trace_held(struct session *session)
{
	uint64_t place = place_of(session);

	/* After BLPOP, for example, the next request may not have arrived. */
	if (stream_input(session->stream).size == 0 ||
	    (session->held_ns != 0 && session->held_place == place))
		return;
	session->held_place = place;
	session->held_ns = loop_now_ns(session->front->loop);
}

/* Returns when the request started to run or to wait. */
static uint64_t
begun_ns(const struct session *session, const struct request *request)
{
	const struct trace *trace = session->front->trace;
	uint64_t turn_ns = loop_now_ns(session->front->loop);

	if (request->is_long)
		return session->arrived_ns;
	if (session->held_ns != 0 && session->held_place == place_of(session))
		return session->held_ns;
	return trace->last_ns > turn_ns ? trace->last_ns : turn_ns;
}

/*
 * Selects the followers that see a request. Sampling always includes requests
 * that took several runs: they are rare, and they matter.
 */
static bool
draw(struct trace *trace, const struct request *request, struct shares *shares)
{
	uint64_t now_ms = loop_now_ms(trace->front->loop);
	bool is_next = false;
	bool is_any = false;

	for (unsigned i = 0; i < trace->places; i++) {
		struct follower *follower = &trace->followers[i];
		struct trace_sampler *sampler = &follower->sampler;

		shares->of[i] = follower->stream != NULL;
		if (follower->stream != NULL && follower->is_sampled) {
			shares->of[i] = trace_sampler_take(sampler, now_ms);
			if (shares->of[i] == 0 && request->is_long)
				shares->of[i] = trace_sampler_add(sampler);
			is_next |= sampler->left == 1;
		}
		is_any |= shares->of[i] > 0;
	}
	/* The time of the next one begins here. */
	if (is_next && !is_any)
		trace->last_ns = now_ns();
	return is_any;
}

/* Applies each follower's "slower" filter. Returns false if none is left. */
static bool
sift_by_time(
    const struct trace *trace, struct shares *shares, uint64_t elapsed_ns)
{
	bool is_any = false;

	for (unsigned i = 0; i < trace->places; i++) {
		if (elapsed_ns / 1000 < trace->followers[i].slower_us)
			shares->of[i] = 0;
		is_any |= shares->of[i] > 0;
	}
	return is_any;
}

/* "ADDRESS:PORT", the address, or the name of the user. */
static bool
is_client(const struct follower *follower, const struct session *session,
    const char *peer)
{
	struct slice wanted = buffer_slice(&follower->client);
	struct slice whole = slice_of_string(peer);
	struct slice host =
	    slice_of(whole.data, (size_t)(strrchr(peer, ':') - peer));

	return wanted.size == 0 || slice_equal(wanted, whole) ||
	    slice_equal(wanted, host) ||
	    slice_equal(
		wanted, slice_of_string(identity_name(&session->identity)));
}

/* Applies the "client" and "prefix" filters. Returns false if none is left. */
static bool
sift(struct trace *trace, struct shares *shares, const struct session *session,
    const char *peer)
{
	bool is_any = false;

	for (unsigned i = 0; i < trace->places; i++) {
		const struct follower *follower = &trace->followers[i];
		struct slice prefix = buffer_slice(&follower->prefix);

		if (shares->of[i] > 0 &&
		    (!is_client(follower, session, peer) ||
			(prefix.size > 0 &&
			    !trace_words_have_prefix(&trace->words, prefix))))
			shares->of[i] = 0;
		is_any |= shares->of[i] > 0;
	}
	return is_any;
}

/*
 * Selects the followers that see the request, and returns false if there are
 * none. Otherwise fills in trace->words, and trace->rest with the end of the
 * detailed line.
 */
static bool
take(struct session *session, const struct request *request, bool is_answered,
    struct shares *shares)
{
	struct trace *trace = session->front->trace;

	if (session->protocol->describe == NULL || session->stream == NULL ||
	    request->class == REQUEST_REFUSED || !draw(trace, request, shares))
		return false;
	trace->now_ns = now_ns();
	if (is_answered &&
	    !sift_by_time(
		trace, shares, trace->now_ns - begun_ns(session, request)))
		return false;
	trace_words_clear(&trace->words);
	if (!session->protocol->describe(session, request, &trace->words))
		return false;
	peer_of(session, trace->peer);
	if (!sift(trace, shares, session, trace->peer))
		return false;
	buffer_clear(&trace->rest, 4096);
	trace_quote(
	    &trace->rest, slice_of_string(identity_name(&session->identity)));
	print_client(trace, trace->peer, &trace->rest);
	trace_words_print_short(&trace->words, &trace->rest);
	buffer_append(&trace->rest, "\r\n", 2);
	return true;
}

void
trace_answered(struct session *session, const struct request *request)
{
	struct trace *trace = session->front->trace;
	struct event event;
	struct shares shares = {0};

	if (!take(session, request, true, &shares))
		return;
	if (!request->is_excess)
		show_plain(trace, &shares,
		    TAILQ_LAST(&session->traced, traced_writes));
	event = (struct event){
	    .protocol = session->protocol->metric,
	    .wall_ms = clock_wall_ms(&clock_system),
	    .elapsed_ns = trace->now_ns - begun_ns(session, request),
	    .bytes = trace_words_bytes(&trace->words) +
		buffer_size(request->out) - request->mark,
	    .result = request->is_error ? name_of(request->reason) : "ok",
	    .rest = buffer_slice(&trace->rest),
	};
	show(trace, &shares, trace->now_ns, &event);
	trace->last_ns = now_ns();
}

bool
trace_shows_calls(const struct trace *trace)
{
	for (unsigned i = 0; i < trace->places; i++)
		if (trace->followers[i].stream != NULL &&
		    trace->followers[i].is_plain)
			return true;
	return false;
}

bool
trace_written(
    struct session *session, const struct request *request, bool is_submitted)
{
	struct trace *trace = session->front->trace;
	struct traced_write *write;
	struct shares shares = {0};

	if (!take(session, request, false, &shares))
		return false;
	write = mem_new(sizeof(*write));
	write->shares = shares;
	write->wall_ms = clock_wall_ms(&clock_system);
	write->begun_ns = begun_ns(session, request);
	write->bytes = trace_words_bytes(&trace->words);
	buffer_append_slice(&write->rest, buffer_slice(&trace->rest));
	write->taken_ns = trace->now_ns;
	write->is_behind_calls = trace->words.is_behind_calls;
	write->has_calls = is_submitted && !trace->words.has_no_calls &&
	    trace_shows_calls(trace) &&
	    session->protocol->describe_call != NULL;
	show_plain(trace, &shares,
	    write->has_calls ? write
			     : TAILQ_LAST(&session->traced, traced_writes));
	TAILQ_INSERT_TAIL(&session->traced, write, link);
	trace->last_ns = now_ns();
	return true;
}

static struct traced_write *
pop(struct session *session)
{
	struct traced_write *write = TAILQ_FIRST(&session->traced);

	TAILQ_REMOVE(&session->traced, write, link);
	return write;
}

static void
traced_write_close(struct traced_write *write)
{
	buffer_deinit(&write->rest);
	buffer_deinit(&write->plain);
	mem_free(write);
}

static struct event
event_of(const struct session *session, const struct traced_write *write)
{
	return (struct event){
	    .protocol = session->protocol->metric,
	    .wall_ms = write->wall_ms,
	    .elapsed_ns = now_ns() - write->begun_ns,
	    .bytes = write->bytes,
	    .result = "ok",
	    .rest = buffer_slice(&write->rest),
	};
}

void
trace_blocked(struct session *session)
{
	struct trace *trace = session->front->trace;
	struct traced_write *write = TAILQ_FIRST(&session->traced);
	struct event event;

	if (trace == NULL || write == NULL)
		return;
	event = event_of(session, write);
	show(trace, &write->shares, write->begun_ns, &event);
	write->is_shown = true;
}

void
trace_result(struct session *session, const struct write_result *result)
{
	struct trace *trace = session->front->trace;
	struct traced_write *write = pop(session);
	struct event event = event_of(session, write);

	if (result->outcome != WRITE_EVALUATED)
		event.result = name_of(tally_reason(result->status));
	else if (result->worst > GROUP_CONDITION_FAILED)
		event.result = name_of(METRIC_REASON_INVALID);
	if (trace != NULL && write->has_calls)
		show_kept(session, write);
	if (trace != NULL && !write->is_shown)
		show(trace, &write->shares, write->begun_ns, &event);
	traced_write_close(write);
}

void
trace_forget(struct session *session)
{
	while (!TAILQ_EMPTY(&session->traced))
		traced_write_close(pop(session));
}

/* Workers */

/* Totals over all sessions of a worker. */
struct load {
	uint64_t clients; /* other workers and operators do not count */
	uint64_t writes; /* that are due */
	uint64_t oldest_ns; /* when the first of them came */
};

static struct load
measure_load(const struct front *front)
{
	struct load load = {.oldest_ns = loop_now_ns(front->loop)};
	const struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link) {
		const struct pending_writes *writes = &session->writes;

		load.clients += !session->identity.is_operator;
		/* A blocked client waits for elements, not for the store. */
		if (writes->count == 0 || session->is_parked)
			continue;
		load.writes += writes->count;
		if (writes->items[writes->first].arrived_ns < load.oldest_ns)
			load.oldest_ns =
			    writes->items[writes->first].arrived_ns;
	}
	return load;
}

static void
print_worker(const struct front *front, struct buffer *line)
{
	struct load load = measure_load(front);

	buffer_append(line, "+worker ", 8);
	print_seconds(line, clock_wall_ms(&clock_system));
	buffer_printf(line,
	    " %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
	    " %" PRIu64 "\r\n",
	    settings_string(front->settings, DERIVED_NAME), cpu_time_used_us(),
	    cpu_time_delayed_us(), front->tally.total, load.clients,
	    load.writes, (loop_now_ns(front->loop) - load.oldest_ns) / 1000);
}

void
trace_tick(struct front *front)
{
	struct trace *trace = front->trace;

	if (trace == NULL)
		return;
	buffer_clear(&trace->line, 4096);
	print_worker(front, &trace->line);
	for (unsigned i = 0; i < trace->places; i++) {
		struct follower *follower = &trace->followers[i];

		if (follower->stream == NULL)
			continue;
		if (buffer_size(&follower->baseline) > 0)
			tell(follower, buffer_slice(&follower->baseline));
		buffer_clear(&follower->baseline, 0);
		/* Either call also reports lost lines. */
		if (follower->is_sampled)
			tell(follower, buffer_slice(&trace->line));
		else
			(void)output_of(follower);
	}
}
