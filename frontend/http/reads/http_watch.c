#include "frontend/http/reads/http_watch.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/limits.h"
#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/engine/types/json/value_json.h"
#include "frontend/core/session/session.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/watch/watch_poll.h"
#include "frontend/http/message/http_consistency.h"
#include "frontend/http/message/http_date.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"

/* "000003f8\r\n": the size of a chunk, which is known last. */
#define CHUNK_HEAD_BYTES 10u

struct http_watch {
	struct session *session; /* NULL: the response has not begun */
	struct watcher *watcher;
	struct buffer prefix;
	bool has_prefix;
	bool is_key;
	bool has_initial_keys;
	uint8_t database;
	bool is_local;
	enum consistency consistency;
	bool has_place;
	struct watch_cursor after;
	struct buffer after_key;
	bool is_event_stream;
	bool is_adopted; /* from the previous worker */
	bool has_begun; /* an event has been sent */
	struct http_reply reply;
	struct http_date date;
	uint64_t started_ms;
	/* An ordinary response: */
	unsigned wait_s; /* 0: it is none */
	struct watch_poll poll;
};

/* Request parameters */

static bool
after_take(
    struct http_watch *watch, struct slice text, struct http_problem *problem)
{
	/* Accept an empty value, so the first request needs no special form. */
	if (text.size == 0)
		return true;
	watch->has_place =
	    watch_cursor_parse(text, &watch->after, &watch->after_key);
	return watch->has_place ||
	    http_problem_set_field(problem, 400, "after",
		"after must be the place of an earlier event, as in "
		"after=5f0c9e3b2a77d4c1-18447");
}

static bool
parse_keys(struct http_watch *watch, struct slice text, bool is_key,
    struct http_problem *problem)
{
	const char *name = is_key ? "key" : "prefix";

	watch->is_key |= is_key;
	watch->has_prefix |= !is_key;
	if (watch->is_key && watch->has_prefix)
		return http_problem_set_field(
		    problem, 400, name, "give either key or prefix");
	if (is_key && text.size == 0)
		return http_problem_set_field(
		    problem, 400, name, "the key is empty");
	if (text.size > KEY_BYTES_MAX)
		return http_problem_set_field(problem, 400, name,
		    "the %s has over %u bytes", name, (unsigned)KEY_BYTES_MAX);
	buffer_replace(&watch->prefix, text);
	return true;
}

static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_watch *watch = context;

	if (slice_is_word(parameter->name, "prefix"))
		return parse_keys(watch, parameter->value, false, problem);
	if (slice_is_word(parameter->name, "key"))
		return parse_keys(watch, parameter->value, true, problem);
	if (slice_is_word(parameter->name, "initial"))
		return http_switch_take(parameter->value, "initial",
		    &watch->has_initial_keys, problem);
	if (slice_is_word(parameter->name, "after"))
		return after_take(watch, parameter->value, problem);
	if (slice_is_word(parameter->name, "wait"))
		return http_count_take(parameter->value, "wait",
		    "a number of seconds", HTTP_WATCH_SECONDS_MAX,
		    &watch->wait_s, problem);
	if (slice_is_word(parameter->name, "consistency"))
		return http_consistency_parse(
		    parameter->value, &watch->consistency, problem);
	return http_problem_set_field(problem, 400, "query",
	    "the parameters are prefix, key, initial, after, wait, "
	    "consistency, local and db");
}

/*
 * A browser reconnects to the same URL, with its cursor in Last-Event-ID. An
 * invalid cursor is treated as an unknown position.
 */
static void
take_last_event(struct http_watch *watch, struct slice text)
{
	if (text.size == 0)
		return;
	watch->has_place = true;
	if (!watch_cursor_parse(text, &watch->after, &watch->after_key))
		watch->after = (struct watch_cursor){0};
}

struct http_watch *
http_watch_create(const struct http_request *request,
    const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem)
{
	struct http_watch *watch = mem_new(sizeof(*watch));

	watch->database = target->database;
	watch->is_local = target->is_local;
	watch->is_event_stream = http_request_wants_events(request);
	if (!http_query_take(
		target->query, scratch, parameter_take, watch, problem)) {
		http_watch_close(watch);
		return NULL;
	}
	take_last_event(watch, request->fields[HTTP_FIELD_LAST_EVENT_ID]);
	*consistency = watch->consistency;
	return watch;
}

void
http_watch_close(struct http_watch *watch)
{
	if (watch == NULL)
		return;
	watcher_close(watch->watcher);
	watch_poll_deinit(&watch->poll);
	buffer_deinit(&watch->prefix);
	buffer_deinit(&watch->after_key);
	mem_free(watch);
}

struct slice
http_watch_prefix(const struct http_watch *watch)
{
	return buffer_slice(&watch->prefix);
}

bool
http_watch_is_key(const struct http_watch *watch)
{
	return watch->is_key;
}

/* Returns true if the response is under way. NULL is allowed. */
static bool
is_responding(const struct http_watch *watch)
{
	return watch != NULL && watch->session != NULL;
}

/* Events */

/* Not by a format: there may be a million of them in a second. */
static inline void
add(struct buffer *out, const char *text)
{
	buffer_append(out, text, strlen(text));
}

static void
print_value(struct buffer *out, const struct change *change)
{
	uint8_t *to;

	if (!change->has_value) {
		if (!value_type_is_string(change->type)) {
			add(out, ",\"type\":\"");
			add(out, value_type_name(change->type));
			buffer_append_byte(out, '"');
		}
		add(out, ",\"omitted\":true");
		return;
	}
	add(out, ",\"etag\":\"");
	to = buffer_reserve(out, DECIMAL_BYTES_MAX);
	buffer_commit(
	    out, decimal_format((int64_t)change->sequence, (char *)to));
	add(out, "\",");
	value_json_append(out, change->type, change->value);
}

static void
print_put(const struct http_watch *watch, const struct change *change,
    struct buffer *out)
{
	buffer_append_byte(out, ',');
	value_json_append_text(out, "key", change->key);
	print_value(out, change);
	if (change->deadline_ms != 0)
		http_reply_ttl(
		    out, watch_ttl_ms(watch->session->front, change));
}

static void
print_bound(struct buffer *out, const char *name, struct slice key)
{
	if (key.size == 0)
		return;
	buffer_append_byte(out, ',');
	value_json_append_text(out, name, key);
}

static void
print_change(const struct http_watch *watch, const struct change *change,
    struct buffer *out)
{
	switch (change->kind) {
	case CHANGE_PUT:
		print_put(watch, change, out);
		break;
	case CHANGE_DELETE:
	case CHANGE_EXPIRED:
		print_bound(out, "key", change->key);
		break;
	case CHANGE_DELETE_RANGE:
		print_bound(out, "from", change->key);
		print_bound(out, "to", change->value);
		break;
	}
	add(out, ",\"cause\":\"");
	add(out, watch_cause(change));
	buffer_append_byte(out, '"');
}

static void
print_json(const struct http_watch *watch, const struct watch_event *event,
    struct buffer *out)
{
	add(out, "{\"event\":\"");
	add(out, watch_event_name(event));
	buffer_append_byte(out, '"');
	if (event->kind == WATCH_CHANGE)
		print_change(watch, &event->change, out);
	if (event->kind == WATCH_END)
		print_bound(
		    out, "detail", slice_of_string(watch_end_text(event->end)));
	if (event->has_place) {
		add(out, ",\"place\":\"");
		watch_cursor_append(out, &event->place);
		buffer_append_byte(out, '"');
	}
	add(out, "}\n");
}

static void
print(void *context, const struct watch_event *event, struct buffer *out)
{
	struct http_watch *watch = context;
	bool is_first = !watch->has_begun;

	watch->has_begun = true;
	if (!watch->is_event_stream) {
		print_json(watch, event, out);
		return;
	}
	if (event->has_place) {
		add(out, "id: ");
		watch_cursor_append(out, &event->place);
		buffer_append_byte(out, '\n');
	}
	/* An event without data is not dispatched, but its id is noted. */
	if (event->kind == WATCH_CURSOR && !is_first) {
		add(out, ":\n\n");
		return;
	}
	add(out, "data: ");
	print_json(watch, event, out);
	buffer_append_byte(out, '\n');
}

/* Common to both kinds of response */

/* Gives the reply the time, and the place where it goes. */
static void
prepare(struct http_watch *watch)
{
	watch->reply.out = stream_output(watch->session->stream);
	http_date_update(&watch->date, clock_wall_ms(&clock_system));
}

/* There is no event to begin with: no answer at all, or why. */
static void
refuse(struct http_watch *watch, enum watch_end end)
{
	unsigned status = end == WATCH_END_FORBIDDEN ? 403 : 503;
	struct http_problem problem;

	/* A browser comes again, unless it gets an answer. */
	if (watch->is_event_stream && status == 503) {
		watch->reply.closes = true;
		return;
	}
	http_problem_set(&problem, status, "%s", watch_end_text(end));
	http_reply_problem(&watch->reply, &problem);
}

/* The connection takes the next request, unless it ends. */
static void
conclude(struct http_watch *watch)
{
	struct session *session = watch->session;

	watcher_close(watch->watcher);
	watch->watcher = NULL;
	watch_poll_deinit(&watch->poll);
	watch->session = NULL;
	if (watch->reply.closes)
		stream_finish(session->stream);
	else
		session_listen_no_more(session);
}

/* Responses without an end: in chunks, unless the client is too old */

static void
end_chunk(struct buffer *out, size_t start)
{
	size_t size = buffer_size(out) - start - CHUNK_HEAD_BYTES;
	char head[CHUNK_HEAD_BYTES + 1];

	snprintf(head, sizeof(head), "%08x\r\n", (unsigned)size);
	memcpy(out->data + out->start + start, head, CHUNK_HEAD_BYTES);
	buffer_append(out, "\r\n", 2);
}

static void
end_stream(struct http_watch *watch, enum watch_end end)
{
	prepare(watch);
	if (!watch->has_begun)
		refuse(watch, end);
	else if (!watch->reply.is_old)
		add(watch->reply.out, "0\r\n\r\n");
}

/* A client learns of the other reasons when it resumes. */
static bool
is_printed(const struct http_watch *watch, const struct watch_event *event)
{
	return event->kind != WATCH_END ||
	    (watch->has_begun &&
		(event->end == WATCH_END_STALE ||
		    event->end == WATCH_END_OVERDUE));
}

/* Returns true if there is room; if not, the watch resumes on drain. */
static bool
has_room(struct http_watch *watch)
{
	struct stream *stream = watch->session->stream;

	if (stream_output_waiting(stream) < HTTP_WATCH_BYTES_MAX)
		return true;
	stream_tell_drained(stream);
	return false;
}

/* Sends one chunk that begins with *event, and leaves the last event there. */
static void
send_chunk(struct http_watch *watch, struct watch_event *event)
{
	struct buffer *out;
	size_t start;

	prepare(watch);
	out = watch->reply.out;
	if (!watch->has_begun)
		http_reply_events(&watch->reply, watch->is_event_stream, NULL);
	start = buffer_size(out);
	if (!watch->reply.is_old) {
		(void)buffer_reserve(out, CHUNK_HEAD_BYTES);
		buffer_commit(out, CHUNK_HEAD_BYTES);
	}
	do
		print(watch, event, out);
	while (event->kind != WATCH_END && has_room(watch) &&
	    watcher_next(watch->watcher, event) && is_printed(watch, event));
	if (!watch->reply.is_old)
		end_chunk(out, start);
}

/* Touches the output only if there is an event; most changes do not match. */
static void
send_events(struct http_watch *watch)
{
	struct watch_event event;

	if (!has_room(watch) || !watcher_next(watch->watcher, &event))
		return;
	if (is_printed(watch, &event))
		send_chunk(watch, &event);
	if (event.kind != WATCH_END)
		return;
	end_stream(watch, event.end);
	conclude(watch);
}

/* Ordinary responses */

/* Writes the response as it is now: without a change, how far it got. */
static void
respond(struct http_watch *watch)
{
	struct watch_event event = {.kind = WATCH_CURSOR, .has_place = true};
	struct watch_poll *poll = &watch->poll;
	struct slice body;

	prepare(watch);
	if (poll->count == 0 && poll->end != WATCH_END_NONE) {
		refuse(watch, poll->end);
		return;
	}
	if (poll->count == 0) {
		/* A decoded watch has its cursor before the feed is open. */
		if (!watcher_place(watch->watcher, &event.place) &&
		    !(watch->is_adopted && event.place.history != 0)) {
			refuse(watch, WATCH_END_NO_HISTORY);
			return;
		}
		print(watch, &event, &poll->body);
	}
	body = buffer_slice(&poll->body);
	http_reply_events(&watch->reply, watch->is_event_stream, &body);
}

static bool
is_connected(const struct http_watch *watch)
{
	const struct stream *stream = watch->session->stream;

	return stream != NULL && !stream_is_ending(stream);
}

static void
on_poll_done(void *context)
{
	struct http_watch *watch = context;

	if (!is_connected(watch))
		return;
	respond(watch);
	conclude(watch);
}

/* Both again */

static void
on_event(void *context)
{
	struct http_watch *watch = context;

	if (!is_connected(watch))
		return;
	if (watch->wait_s == 0)
		send_events(watch);
	else
		(void)watch_poll_continue(&watch->poll);
}

void
http_watch_on_room(struct http_watch *watch)
{
	if (is_responding(watch) && watch->wait_s == 0)
		on_event(watch);
}

static void
start_response(struct http_watch *watch, struct session *session)
{
	struct loop *loop = session->front->loop;
	uint64_t end_ms = watch->started_ms + watch->wait_s * UINT64_C(1000);

	watch->session = session;
	watch->reply.date = &watch->date;
	session_listen(session, true);
	if (watch->wait_s == 0)
		return;
	watch->poll = (struct watch_poll){.watcher = watch->watcher,
	    .count_max = WATCH_POLL_COUNT_MAX,
	    .client_sequence = watch->after.sequence,
	    .append = print,
	    .on_done = on_poll_done,
	    .context = watch};
	watch_poll_start(
	    &watch->poll, loop, u64_excess(end_ms, loop_now_ms(loop)));
}

void
http_watch_start(struct http_watch *watch, struct session *session,
    const struct http_reply *reply)
{
	const struct watcher_options options = {
	    .database = watch->database,
	    .is_local = watch->is_local,
	    .prefix = buffer_slice(&watch->prefix),
	    .is_key = watch->is_key,
	    .has_initial_keys = watch->has_initial_keys,
	    .follows_read = true,
	    .after = watch->has_place ? &watch->after : NULL,
	    .on_event = on_event,
	    .context = watch,
	};

	watch->reply = *reply;
	watch->reply.closes |= watch->wait_s == 0;
	watch->started_ms = loop_now_ms(session->front->loop);
	watch->watcher = watcher_create(session, &options);
	start_response(watch, session);
}

void
http_watch_finish(struct http_watch *watch)
{
	if (!is_responding(watch))
		return;
	watch->reply.closes = true;
	if (watch->wait_s > 0)
		respond(watch);
	else
		end_stream(watch, WATCH_END_NO_HISTORY);
}

bool
http_watch_is_in_group(const struct http_watch *watch)
{
	return is_responding(watch) &&
	    (watch->poll.count > 0 || watcher_is_in_group(watch->watcher));
}

/*
 * Not passed, of struct http_watch:
 *   the watcher has them  prefix has_prefix is_key has_initial_keys database
 *                         is_local consistency has_place after after_key
 *   set up again          session date
 *   empty between groups  poll
 */
void
http_watch_code(struct session *session, struct http_watch **place,
    struct state_coder *coder)
{
	struct watcher_options callbacks = {.on_event = on_event};
	struct http_watch *watch;

	if (!state_flag(coder, is_responding(*place)))
		return;
	if (coder->is_decoding)
		*place = mem_new(sizeof(*watch));
	callbacks.context = watch = *place;
	watch->is_event_stream = state_flag(coder, watch->is_event_stream);
	watch->has_begun = state_flag(coder, watch->has_begun);
	STATE_NUMBER(coder, watch->wait_s, HTTP_WATCH_SECONDS_MAX);
	watch->started_ms = state_past(coder, watch->started_ms);
	watch->reply.is_head = state_flag(coder, watch->reply.is_head);
	watch->reply.is_old = state_flag(coder, watch->reply.is_old);
	watch->reply.closes = state_flag(coder, watch->reply.closes);
	watch->reply.has_lag = state_flag(coder, watch->reply.has_lag);
	STATE_NUMBER(coder, watch->reply.lag_ms, UINT64_MAX);
	watch->watcher =
	    watcher_code(watch->watcher, session, &callbacks, coder);
	if (!coder->is_decoding)
		return;
	watch->is_adopted = true;
	start_response(watch, session);
}
