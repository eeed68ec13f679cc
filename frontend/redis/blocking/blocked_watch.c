#include "frontend/redis/blocking/blocked_watch.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/types/json/value_json.h"
#include "common/loop/loop.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/watch/watch_poll.h"
#include "frontend/redis/blocking/waiters.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/server/client_memory.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

#define PREFIX_ARGUMENT 1u
#define CURSOR_ARGUMENT 2u

/* Memory charged for the command, in addition to its arguments. */
#define WATCH_BYTES 2048u

/* About 30 years. A longer timeout counts as none. */
#define BLOCK_MS_MAX INT64_C(1000000000000)

struct watch_request {
	struct watcher_options options;
	struct watch_cursor after;
	struct buffer after_key;
	uint64_t wait_ms;
	int64_t count;
};

struct blocked_watch {
	struct resp *resp;
	struct watch_poll poll;
	struct loop_task abort;
	bool may_block;
	bool is_aborted;
	uint32_t reply_number;
	unsigned protocol;
	uint64_t since_ms;
	size_t charged_bytes;
	/* For a handover: the encoded command, before and after its cursor. */
	struct buffer head;
	struct buffer cursor;
	struct buffer tail;
	struct buffer fields; /* of the event that is being encoded */
	unsigned field_count;
};

/* Arguments. Each function returns false after writing the error. */

static bool
parse_block(struct resp_call *call, uint32_t index, uint64_t *wait_ms)
{
	int64_t ms;

	if (!resp_take_integer(call, index, &ms))
		return false;
	*wait_ms =
	    ms == 0 || ms > BLOCK_MS_MAX ? WATCH_POLL_FOREVER : (uint64_t)ms;
	return ms >= 0 || resp_reject(call, "ERR timeout is negative");
}

static bool
parse_count(struct resp_call *call, uint32_t index, int64_t *count)
{
	if (!resp_take_integer(call, index, count))
		return false;
	return (*count >= 1 && *count <= WATCH_POLL_COUNT_MAX) ||
	    resp_reject(
		call, "ERR COUNT must be 1 to %u", WATCH_POLL_COUNT_MAX);
}

static bool
parse_cursor(struct resp_call *call, struct watch_request *out)
{
	struct slice text = call->arguments[CURSOR_ARGUMENT];

	if (resp_is_word(text, "$"))
		return true;
	out->options.after = &out->after;
	return watch_cursor_parse(text, &out->after, &out->after_key) ||
	    resp_reject(call,
		"ERR invalid cursor; use $ for new changes, 0 to begin with "
		"the present keys, or the cursor of an earlier reply");
}

static bool
parse_request(struct resp_call *call, struct watch_request *out)
{
	struct watcher_options *options = &out->options;
	bool is_valid = parse_cursor(call, out);

	options->prefix = call->arguments[PREFIX_ARGUMENT];
	for (uint32_t i = CURSOR_ARGUMENT + 1; is_valid && i < call->count;
	     i++) {
		struct slice word = call->arguments[i];
		bool has_value = i + 1 < call->count;

		if (resp_is_word(word, "key"))
			options->is_key = true;
		else if (resp_is_word(word, "local"))
			options->is_local = call->database == 0;
		else if (has_value && resp_is_word(word, "block"))
			is_valid = parse_block(call, ++i, &out->wait_ms);
		else if (has_value && resp_is_word(word, "count"))
			is_valid = parse_count(call, ++i, &out->count);
		else
			is_valid = resp_reject(call, RESP_ERROR_SYNTAX);
	}
	if (is_valid && options->is_key && options->prefix.size == 0)
		return resp_reject(call, "ERR the key is empty");
	return is_valid &&
	    (options->prefix.size == 0 ||
		resp_check_key(call, PREFIX_ARGUMENT));
}

/* Events */

static struct buffer *
begin_field(struct blocked_watch *watch, const char *name)
{
	watch->field_count++;
	resp_write_bulk_string(&watch->fields, name);
	return &watch->fields;
}

static void
add_value(struct blocked_watch *watch, const struct change *change)
{
	struct buffer json = {0};

	resp_write_integer(
	    begin_field(watch, "sequence"), (int64_t)change->sequence);
	if (value_type_is_string(change->type)) {
		resp_write_bulk(begin_field(watch, "value"), change->value);
		return;
	}
	buffer_append_byte(&json, '{');
	value_json_append(&json, change->type, change->value);
	buffer_append_byte(&json, '}');
	resp_write_bulk(begin_field(watch, "json"), buffer_slice(&json));
	buffer_deinit(&json);
}

static void
add_put(struct blocked_watch *watch, const struct change *change)
{
	resp_write_bulk_string(
	    begin_field(watch, "type"), value_type_name(change->type));
	if (change->has_value)
		add_value(watch, change);
	else
		resp_write_integer(begin_field(watch, "omitted"), 1);
	if (change->deadline_ms != 0)
		resp_write_integer(begin_field(watch, "ttl"),
		    (int64_t)watch_ttl_ms(watch->resp->session->front, change));
}

static void
add_change(struct blocked_watch *watch, const struct change *change)
{
	if (change->kind == CHANGE_DELETE_RANGE) {
		resp_write_bulk(begin_field(watch, "from"), change->key);
		resp_write_bulk(begin_field(watch, "to"), change->value);
	} else {
		resp_write_bulk(begin_field(watch, "key"), change->key);
	}
	if (change->kind == CHANGE_PUT)
		add_put(watch, change);
	resp_write_bulk_string(
	    begin_field(watch, "cause"), watch_cause(change));
}

static void
append_event(void *context, const struct watch_event *event, struct buffer *out)
{
	struct blocked_watch *watch = context;

	if (event->kind == WATCH_CURSOR)
		return;
	buffer_clear(&watch->fields, SIZE_MAX);
	watch->field_count = 0;
	resp_write_bulk_string(
	    begin_field(watch, "event"), watch_event_name(event));
	if (event->kind == WATCH_CHANGE)
		add_change(watch, &event->change);
	resp_write_map(out, watch->protocol, watch->field_count);
	buffer_append_slice(out, buffer_slice(&watch->fields));
}

/* Replies */

/* Frees the watch and the reply, and may free the session. */
static void
send_reply(struct blocked_watch *watch, struct buffer *reply)
{
	static const struct write_result done = {.outcome = WRITE_EVALUATED};
	struct resp *resp = watch->resp;
	uint32_t reply_number = watch->reply_number;
	struct session *session = resp->session;

	waiters_exclude_idle_time(session, loop_now_ns(session->front->loop));
	blocked_watch_close(watch);
	resp->waited = reply;
	session_fill_reply(session, reply_number, &done);
	buffer_deinit(reply);
}

static void
on_done(void *context)
{
	static const char *const codes[] = {
	    [WATCH_END_FORBIDDEN] = "NOPERM",
	    [WATCH_END_FOREIGN] = "TRYAGAIN",
	    [WATCH_END_STALE] = "CLUSTERDOWN",
	    [WATCH_END_OVERDUE] = "CLUSTERDOWN",
	    [WATCH_END_NO_HISTORY] = "LOADING",
	    [WATCH_END_UNREADABLE] = "ERR",
	};
	struct blocked_watch *watch = context;
	const struct watch_poll *poll = &watch->poll;
	struct buffer reply = {0};

	if (poll->count == 0 && poll->end != WATCH_END_NONE) {
		resp_write_error(&reply, "%s %s", codes[poll->end],
		    watch_end_text(poll->end));
	} else {
		resp_write_array(&reply, 2);
		resp_write_bulk(&reply, buffer_slice(&poll->cursor));
		resp_write_array(&reply, poll->count);
		buffer_append_slice(&reply, buffer_slice(&poll->body));
	}
	send_reply(watch, &reply);
}

static void
on_abort(void *context)
{
	struct buffer reply = {0};

	resp_write_error(&reply, WAITERS_UNBLOCKED_TEXT);
	send_reply(context, &reply);
}

static void
on_event(void *context)
{
	struct blocked_watch *watch = context;
	struct session *session = watch->resp->session;

	session->front->is_fresh = false;
	if (watch_poll_continue(&watch->poll))
		return;
	/* A client that has half-closed still gets a reply that is ready. */
	if (watch->may_block && session->stream != NULL &&
	    !stream_is_ending(session->stream) &&
	    buffer_size(&watch->poll.cursor) > 0 && !watch->poll.is_loading)
		stream_end_with_peer(session->stream);
}

/* Blocking and unblocking */

static void
copy_request(struct blocked_watch *watch, const struct resp_call *call)
{
	resp_write_array(&watch->head, call->count);
	for (uint32_t i = 0; i < call->count; i++)
		if (i != CURSOR_ARGUMENT)
			resp_write_bulk(
			    i < CURSOR_ARGUMENT ? &watch->head : &watch->tail,
			    call->arguments[i]);
	buffer_append_slice(&watch->cursor, call->arguments[CURSOR_ARGUMENT]);
}

/* A command that the previous worker has blocked keeps its deadline. */
static void
start_poll(struct blocked_watch *watch, struct watch_request *request)
{
	struct session *session = watch->resp->session;
	struct loop *loop = session->front->loop;
	uint64_t now_ms = loop_now_ms(loop);

	watch->since_ms =
	    session_is_replaying(session) ? watch->resp->blocked_ms : now_ms;
	request->options.on_event = on_event;
	request->options.context = watch;
	watch->poll = (struct watch_poll){
	    .watcher = watcher_create(session, &request->options),
	    .count_max = (unsigned)request->count,
	    .client_sequence = request->after.sequence,
	    .append = append_event,
	    .on_done = on_done,
	    .context = watch};
	watch_poll_start(&watch->poll, loop,
	    request->wait_ms == WATCH_POLL_FOREVER
		? WATCH_POLL_FOREVER
		: u64_excess(request->wait_ms, now_ms - watch->since_ms));
}

static enum answer
block_client(struct resp_call *call, struct watch_request *request)
{
	struct resp *resp = resp_of(call);
	struct blocked_watch *watch;
	size_t bytes = WATCH_BYTES;

	for (uint32_t i = 1; i < call->count; i++)
		bytes += client_memory_of_name(call->arguments[i].size);
	if (!client_memory_admit(call, bytes))
		return ANSWER_REPLIED;
	client_memory_add(resp, bytes);
	session_unclaim(resp->session);
	watch = resp->blocked_watch = mem_new(sizeof(*watch));
	watch->resp = resp;
	watch->abort = (struct loop_task){.run = on_abort, .context = watch};
	watch->reply_number = session_next_reply(resp->session);
	watch->protocol = resp_protocol(call);
	watch->may_block = request->wait_ms > 0;
	watch->charged_bytes = bytes;
	copy_request(watch, call);
	start_poll(watch, request);
	resp->session->is_parked = true;
	front_count_blocked(resp->session->front, 1);
	*call->pending = (struct resp_pending){.form = PENDING_WAITED};
	return ANSWER_SUBMITTED;
}

enum answer
resp_run_kv_watch(struct resp_call *call)
{
	struct watch_request request = {.count = WATCH_POLL_COUNT_MAX,
	    .options = {.database = call->database,
		.follows_read = true,
		.command = call->command->name}};
	enum answer answer = ANSWER_REPLIED;

	if (resp_of(call)->session->writes.count > 0)
		return ANSWER_WAITS;
	if (parse_request(call, &request))
		answer = block_client(call, &request);
	buffer_deinit(&request.after_key);
	return answer;
}

void
blocked_watch_unblock(struct blocked_watch *watch, bool is_error)
{
	watch->is_aborted |= is_error;
	if (is_error)
		loop_defer(watch->resp->session->front->loop, &watch->abort);
	else
		watch_poll_time_out(&watch->poll);
}

bool
blocked_watch_is_parked(const struct blocked_watch *watch)
{
	return watch->poll.count == 0 && !watch->is_aborted;
}

uint64_t
blocked_watch_write_request(struct blocked_watch *watch, struct buffer *out)
{
	struct watch_cursor place;

	if (watcher_place(watch->poll.watcher, &place) || place.history != 0) {
		buffer_clear(&watch->cursor, 0);
		watch_cursor_append(&watch->cursor, &place);
	}
	buffer_append_slice(out, buffer_slice(&watch->head));
	resp_write_bulk(out, buffer_slice(&watch->cursor));
	buffer_append_slice(out, buffer_slice(&watch->tail));
	return watch->since_ms;
}

void
blocked_watch_close(struct blocked_watch *watch)
{
	struct session *session;

	if (watch == NULL)
		return;
	session = watch->resp->session;
	session->is_parked = false;
	watch->resp->blocked_watch = NULL;
	front_count_blocked(session->front, -1);
	client_memory_remove(watch->resp, watch->charged_bytes);
	loop_task_cancel(session->front->loop, &watch->abort);
	watcher_close(watch->poll.watcher);
	watch_poll_deinit(&watch->poll);
	buffer_deinit(&watch->head);
	buffer_deinit(&watch->cursor);
	buffer_deinit(&watch->tail);
	buffer_deinit(&watch->fields);
	mem_free(watch);
}
