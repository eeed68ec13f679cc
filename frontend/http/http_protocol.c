#include "frontend/http/http_protocol.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/handover/state_coder.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/reservations.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/trace/trace_words.h"
#include "frontend/http/http_access.h"
#include "frontend/http/message/http_assembler.h"
#include "frontend/http/http_bridged.h"
#include "frontend/http/http_call.h"
#include "frontend/http/message/http_date.h"
#include "frontend/http/http_describe.h"
#include "frontend/http/writes/http_edit.h"
#include "frontend/http/message/http_hosts.h"
#include "frontend/http/reads/http_index_routes.h"
#include "frontend/http/writes/http_pending.h"
#include "frontend/http/message/http_redirect.h"
#include "frontend/http/http_route.h"
#include "frontend/http/writes/http_staged.h"
#include "frontend/http/writes/http_sweep.h"
#include "frontend/http/http_trace.h"
#include "frontend/http/reads/http_watch.h"
#include "frontend/write_client/write_client.h"

/* Replies that a client has not read yet, above which it has to. */
#define OUTPUT_BYTES_HIGH (1u << 20)

/* Requests are taken from the input as they come: this is never reached. */
#define INPUT_BYTES_MAX (8u << 20)

/*
 * Beside the time that a request may be silent, it may take a millisecond for
 * each so many bytes.
 */
#define SLOWEST_BYTES_PER_MS 16u

/* Above this size of the kept targets, a write waits for earlier results. */
#define TARGETS_BYTES_MAX (64u << 10)

_Static_assert(sizeof(struct http_pending) <= WRITE_NOTE_BYTES,
    "a note holds what the response to a write needs");

/* What all sessions share. */
struct http_shared {
	struct front *front;
	struct http_tools tools;
	struct http_hosts *hosts; /* NULL: any name will do */
	struct http_date date;
	uint64_t dated_ms; /* on the loop's clock */
};

/* What is kept of a session. */
struct http {
	struct http_call call; /* first, for http_trace.c */
	struct http_shared *shared;
	struct http_assembler *assembler;
	enum http_assembled assembled; /* last, of so many bytes of the input */
	size_t size;
	bool has_had_request;
	bool is_held; /* it had to wait, and is still in the input */
	bool invites; /* the client waits for a word before it sends the rest */
	bool is_head_routed; /* it was tried to redirect before the body */
	bool routes_head; /* the current run is that attempt */
	uint64_t began_ms; /* when the request began to come; 0: none has */
	struct buffer credentials; /* by which the user at hand came */
	/* Of the pending writes of a shard, which the store may redirect. */
	struct buffer targets;
	size_t attempt_bytes; /* at its end: of a write that is not sent yet */
};

static void *
http_open(struct session *session)
{
	struct http *http = mem_new(sizeof(*http));

	http->shared = session->front->context;
	http->call.tools = &http->shared->tools;
	http->call.session = session;
	http->assembler = http_assembler_create(&http->shared->tools.limits);
	http->call.http = http_assembler_request(http->assembler);
	return http;
}

static void
http_close(void *state)
{
	struct http *http = state;

	buffer_forget(&http->credentials);
	buffer_deinit(&http->targets);
	http_call_deinit(&http->call);
	http_assembler_close(http->assembler);
	mem_free(http);
}

/* The line is made again when it may be another one. */
static const struct http_date *
date_of(struct http_shared *shared, struct loop *loop)
{
	uint64_t now_ms = loop_now_ms(loop);

	if (shared->dated_ms != now_ms)
		http_date_update(&shared->date, clock_wall_ms(&clock_system));
	shared->dated_ms = now_ms;
	return &shared->date;
}

/*
 * A request that comes too slowly, however little it is silent. What waits for
 * us does not count.
 */
static bool
is_late(struct session *session, struct http *http)
{
	uint64_t now_ms = loop_now_ms(session->front->loop);
	size_t bytes = http_assembler_pending_bytes(http->assembler);

	if (http->began_ms == 0 || session->writes.count > 0)
		http->began_ms = now_ms;
	return now_ms - http->began_ms >
	    session->front->limits.request_ms + bytes / SLOWEST_BYTES_PER_MS;
}

/* The whole request is parsed; its response is the last if that is so. */
static void
prepare(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	const struct front *front = session->front;
	const struct http_request *parsed = http->call.http;

	/* After STOP, what was asked already is the last that is answered. */
	request->is_last = !parsed->keeps_alive ||
	    (front->stage != FRONT_SERVES &&
		request->input.size == request->size &&
		!session_is_passable(session));
	http->began_ms = 0; /* the next one has its own time */
	http->call.reply = (struct http_reply){
	    .out = request->out,
	    .date = date_of(http->shared, front->loop),
	    .is_head = parsed->verb == HTTP_VERB_HEAD,
	    .is_old = parsed->is_old,
	    .closes = request->is_last,
	};
}

static void
on_taken(struct session *session)
{
	struct http *http = session->protocol_state;

	http_assembler_drop_body(http->assembler);
	http->has_had_request = true;
	http->call.ops = NULL;
	http->attempt_bytes = 0;
}

/*
 * Returns true if the client waits for "100 Continue" before it sends the value
 * of a foreign key. The head then runs as a request of its own: answer_head().
 */
static bool
prepare_head(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;

	if (http->is_head_routed || !session->front->is_sharded ||
	    !http_route_is_foreign_put(&http->call))
		return false;
	prepare(session, request);
	http->routes_head = true;
	http->call.reply.closes = true;
	request->is_last = false;
	request->class = REQUEST_LOCAL;
	request->operation = METRIC_OPERATION_COUNT;
	return true;
}

static bool
http_parse(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	struct http_call *call = &http->call;
	bool is_found = false;

	/* The next request has its turn when the last response is over. */
	if (UNLIKELY(session->rest == SESSION_LISTENING))
		return false;
	if (!http->is_held) {
		http->assembled = http_assembler_next(
		    http->assembler, request->input, &http->size);
		http->invites = http_assembler_takes_continue(http->assembler);
		http->is_head_routed = false;
	}
	call->is_repeated = http->is_held;
	http->is_held = http->routes_head = false;
	call->problem.redirect = NULL;
	request->size = http->size;
	session->has_part = http->assembled == HTTP_ASSEMBLED_MORE;
	if (session->has_part && !is_late(session, http)) {
		if (http->invites && prepare_head(session, request))
			return true;
		request->memory_bytes =
		    http_assembler_body_bytes(http->assembler);
		if (http->invites)
			request->invite = http_reply_continue;
		return false;
	}
	prepare(session, request);
	if (session->has_part) {
		call->reply.closes = request->is_last = true;
		http_problem_set(
		    &call->problem, 408, "timed out waiting for the request");
	} else if (http->assembled != HTTP_ASSEMBLED_REQUEST) {
		call->problem = *http_assembler_problem(http->assembler);
	} else {
		is_found = http_call_find(call, request);
	}
	if (call->http->body.size > 0 || !http->has_had_request)
		request->on_taken = on_taken;
	if (!is_found) {
		request->class = REQUEST_REFUSED;
		(void)http_call_refuse(call, request);
	} else if (UNLIKELY(session->front->is_sharded)) {
		http_route_prepare(call, request);
	}
	return true;
}

static void
keep_target(struct http *http, struct request *request)
{
	size_t before = buffer_size(&http->targets);
	struct http_pending pending;

	sized_append(&http->targets, http->call.http->target);
	http->attempt_bytes = buffer_size(&http->targets) - before;
	memcpy(&pending, request->write.note, sizeof(pending));
	pending.has_target = true;
	memcpy(request->write.note, &pending, sizeof(pending));
	request->on_taken = on_taken;
}

static __attribute__((noinline)) enum answer
run_sharded(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	enum answer answer = ANSWER_DONE;

	if (buffer_size(&http->targets) > TARGETS_BYTES_MAX)
		return ANSWER_WAITS;
	if (request->class != REQUEST_LOCAL)
		answer = http_route_check(&http->call, request);
	if (answer == ANSWER_DONE)
		answer = http_call_run(&http->call, session, request);
	if (answer == ANSWER_QUEUED)
		keep_target(http, request);
	return answer;
}

static inline enum answer
run_permitted(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;

	return UNLIKELY(session->front->is_sharded)
	    ? run_sharded(session, request)
	    : http_call_run(&http->call, session, request);
}

static inline bool
needs_access_check(const struct session *session, const struct http *http)
{
	struct slice field = http->call.http->fields[HTTP_FIELD_AUTHORIZATION];

	return identity_is_limited(&session->identity) ||
	    (field.size > 0 &&
		http_access_names_user(&session->identity, field));
}

/* Runs the request of a client that needs access checks. */
static enum answer
answer_limited(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	struct http_call *call = &http->call;
	enum answer answer = http_access_check(
	    &session->identity, &http->credentials, call, request);

	if (answer == ANSWER_DONE) {
		answer = run_permitted(session, request);
		if (answer == ANSWER_DENIED)
			http_access_refuse_type(&session->identity, call);
	}
	if (answer == ANSWER_DENIED)
		(void)http_call_refuse(call, request);
	call->types = (struct type_filter){0};
	return answer;
}

/* Frees what an attempt has left that a quota held or refused. */
static void
drop_attempt(struct http *http)
{
	if (LIKELY(http->call.ops == NULL && http->attempt_bytes == 0))
		return;
	mem_free(http->call.ops);
	http->call.ops = NULL;
	http->targets.end -= http->attempt_bytes;
	http->attempt_bytes = 0;
}

static void
http_keep(struct session *session)
{
	struct http *http = session->protocol_state;

	http_assembler_keep(http->assembler);
	http->is_held = true;
	http->began_ms = 0;
}

/*
 * Redirects a PUT by its head, and closes the connection. If the permission may
 * depend on the body, or the key is not foreign after all, the head stays in
 * the input and is parsed again as an incomplete request.
 */
static __attribute__((noinline)) enum answer
answer_head(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	struct http_call *call = &http->call;
	const struct command put = {.op = COMMAND_PUT,
	    .database = call->target.database,
	    .key = call->target.key};
	const struct user *user = NULL;
	enum answer answer = ANSWER_DONE;

	if (needs_access_check(session, http))
		answer = http_access_log_in(&session->identity,
		    &http->credentials, call->http, &user, &call->problem);
	if (answer == ANSWER_DENIED) {
		request->is_last = true;
		(void)http_call_refuse(call, request);
	}
	if (answer != ANSWER_DONE)
		return answer;
	if (user == NULL || rights_write(user, &put) == ACCESS_GRANTED)
		answer = http_route_check(call, request);
	if (answer != ANSWER_DONE)
		return answer == ANSWER_REPLIED ? ANSWER_CLOSE : answer;
	http_keep(session);
	http->is_head_routed = true;
	request->size = 0;
	return ANSWER_DONE;
}

static enum answer
http_answer(struct session *session, struct request *request)
{
	struct http *http = session->protocol_state;
	struct http_reply *reply = &http->call.reply;

	drop_attempt(http);
	reply->out = request->out;
	reply->has_lag = request->class == REQUEST_READ &&
	    session->permit.consistency == CONSISTENCY_LOCAL;
	if (reply->has_lag)
		reply->lag_ms = view_reader_lag_ms(session->front->reader);
	if (UNLIKELY(http->routes_head))
		return answer_head(session, request);
	if (UNLIKELY(needs_access_check(session, http)))
		return answer_limited(session, request);
	return run_permitted(session, request);
}

static void
http_fail(
    struct session *session, struct request *request, const struct error *err)
{
	struct http *http = session->protocol_state;

	drop_attempt(http);
	http->call.reply.out = request->out;
	(void)http_call_fail(&http->call, request, err);
}

static __attribute__((noinline)) void
reply_staged(struct http_call *call, const struct pending_write *write,
    const struct write_result *result, const struct http_reply *reply)
{
	struct http_pending pending;

	memcpy(&pending, write->note, sizeof(pending));
	http_staged_reply(call->staged, pending, write->operation, result,
	    &call->tools->aside, reply);
	http_staged_close(call->staged);
	call->staged = NULL;
}

static void
http_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	struct http_shared *shared = session->front->context;
	struct http *http = session->protocol_state;
	struct slice targets = buffer_slice(&http->targets);
	struct slice target = SLICE_EMPTY;
	struct http_pending pending;
	struct http_reply reply = {
	    .out = out, .date = date_of(shared, session->front->loop)};

	memcpy(&pending, write->note, sizeof(pending));
	reply.is_old = pending.is_old;
	reply.is_raw = pending.is_raw;
	reply.is_doubtful = pending.is_doubtful;
	reply.closes = pending.closes || session_ends(session);
	if (UNLIKELY(pending.has_target))
		CHECK(sized_take(&targets, &target));
	if (write->operation == METRIC_OPERATION_DELETE_RANGE)
		http_sweep_reply(http->call.sweep, result, &reply);
	else if (UNLIKELY(write->is_submitted) &&
	    http_call_is_bridged(&http->call))
		http_bridged_routes->reply(http->call.bridged, result, &reply);
	else if (UNLIKELY(write->is_submitted) && http->call.staged != NULL)
		reply_staged(&http->call, write, result, &reply);
	else if (UNLIKELY(pending.is_edit))
		http_edit_reply(http->call.edit, &pending, result,
		    &shared->tools.aside, &reply);
	else if (UNLIKELY(pending.has_target) &&
	    result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_MOVED)
		http_redirect_write(session, target, result->reason, &reply);
	else
		http_pending_reply(&pending, write->operation, result,
		    &shared->tools.aside, &reply);
	mem_free(pending.ops);
	if (UNLIKELY(pending.has_target))
		buffer_consume(
		    &http->targets, buffer_size(&http->targets) - targets.size);
}

static void
http_refuse(struct session *session, enum status status, const char *why,
    struct buffer *out)
{
	struct http_shared *shared = session->front->context;
	struct http_reply reply = {.out = out,
	    .date = date_of(shared, session->front->loop),
	    .closes = true};
	struct http_problem problem;

	http_problem_set(
	    &problem, status == STATUS_LIMITED ? 429 : 403, "%s", why);
	http_reply_problem(&reply, &problem);
}

static bool
http_describe(struct session *session, const struct request *request,
    struct trace_words *words)
{
	const struct http *http = session->protocol_state;

	/* The shard or the worker that serves the request shows it. */
	if (request->is_denied || http->routes_head ||
	    http_call_is_bridged(&http->call) ||
	    http->call.problem.redirect != NULL)
		return false;
	if (request->class == REQUEST_WRITE && !request->is_error &&
	    http->call.staged == NULL &&
	    http->call.target.resource != HTTP_RESOURCE_KEYS &&
	    http->call.target.resource != HTTP_RESOURCE_EDIT) {
		trace_words_add_written(words, request);
		return true;
	}
	return http_describe_call(&http->call, words);
}

static void
http_on_room(struct session *session)
{
	struct http *http = session->protocol_state;

	http_watch_on_room(http->call.watch);
	http_trace_on_room(http->call.trace);
	if (http->call.subscription != NULL)
		http_bridged_routes->subscription.on_room(
		    http->call.subscription);
}

static void
http_on_finish(struct session *session)
{
	struct http *http = session->protocol_state;

	http_watch_finish(http->call.watch);
	if (http->call.subscription != NULL)
		http_bridged_routes->subscription.finish(
		    http->call.subscription);
}

static bool
http_spool_request(struct session *session, size_t expected_bytes)
{
	struct http *http = session->protocol_state;

	return http_assembler_spool(
	    http->assembler, session->front->spool, expected_bytes);
}

static struct spool_buffer *
http_spooled_request(const struct session *session)
{
	const struct http *http = session->protocol_state;

	return http_assembler_spooled_body(http->assembler);
}

static bool
http_adopt_request(struct session *session, struct spool_buffer *request)
{
	struct http *http = session->protocol_state;

	return http_assembler_adopt_body(http->assembler, request);
}

static bool
http_is_new(const struct session *session)
{
	const struct http *http = session->protocol_state;

	return !http->has_had_request;
}

static struct session_progress
http_progress(const struct session *session)
{
	const struct http *http = session->protocol_state;

	return (struct session_progress){
	    .is_in_request = http->is_held ||
		(session->has_part &&
		    !http_assembler_can_replay(http->assembler)),
	    .is_slow = http->call.sweep != NULL && session->writes.count > 0,
	    .is_in_event = http_watch_is_in_group(http->call.watch) ||
		(http->call.subscription != NULL &&
		    http_bridged_routes->subscription.is_in_event(
			http->call.subscription)),
	};
}

/* Passes the part of a request that the assembler has taken from the input. */
static void
code_partial_request(struct session *session, struct state_coder *coder)
{
	struct http *http = session->protocol_state;
	struct buffer replay = {0};
	struct slice part;
	size_t consumed;

	if (session->has_part)
		http_assembler_replay(http->assembler, &replay);
	part = state_bytes(coder, buffer_slice(&replay), SIZE_MAX);
	if (coder->is_decoding && part.size > 0) {
		session->has_part = state_require(coder,
		    http_assembler_next(http->assembler, part, &consumed) ==
			HTTP_ASSEMBLED_MORE);
		/* The previous worker has sent "100 Continue". */
		(void)http_assembler_takes_continue(http->assembler);
	}
	buffer_deinit(&replay);
}

/*
 * Passes a trace or a subscription. Release 0.7.0 has a flag for the trace
 * here, so after a rollback it closes only the subscribers.
 */
static void
code_feed(struct http_call *call, struct state_coder *coder)
{
	enum {
		NONE,
		TRACE,
		SUBSCRIPTION
	} feed = NONE;

	if (call->trace != NULL)
		feed = TRACE;
	else if (call->subscription != NULL)
		feed = SUBSCRIPTION;
	STATE_NUMBER(coder, feed, SUBSCRIPTION);
	if (feed == TRACE)
		http_trace_code(call, coder);
	else if (feed == SUBSCRIPTION)
		http_bridged_routes->subscription.code(call, coder);
}

/*
 * Not passed, of struct http:
 *   set up again         shared
 *   as its input, above  assembler
 *   of a single request  assembled size is_held invites is_head_routed
 *                        routes_head began_ms targets attempt_bytes
 */
static void
http_code(struct session *session, struct state_coder *coder)
{
	struct http *http = session->protocol_state;

	http->has_had_request = state_flag(coder, http->has_had_request);
	state_buffer(coder, &http->credentials, HTTP_FIELDS_BYTES_MAX);
	code_partial_request(session, coder);
	http_watch_code(session, &http->call.watch, coder);
	code_feed(&http->call, coder);
}

static const struct session_protocol http_protocol = {
    .metric = METRIC_PROTOCOL_HTTP,
    .keeps_pace = true,
    .open = http_open,
    .close = http_close,
    .parse = http_parse,
    .answer = http_answer,
    .fail = http_fail,
    .reply = http_reply,
    .refuse = http_refuse,
    .keep = http_keep,
    .spool_request = http_spool_request,
    .spooled_request = http_spooled_request,
    .adopt_request = http_adopt_request,
    .describe = http_describe,
    .is_new = http_is_new,
    .progress = http_progress,
    .code = http_code,
    .on_room = http_on_room,
    .on_finish = http_on_finish,
};

static void
on_message(void *context, const struct message *message)
{
	struct front *front = context;

	if (message->loss == MESSAGE_NOT_LOST)
		(void)reservations_on_message(front->reservations, message);
}

static void
on_keys_free(void *context)
{
	session_on_room(context);
}

static void
apply_settings(struct http_shared *shared)
{
	const struct front_limits *limits = &shared->front->limits;

	http_hosts_close(shared->hosts);
	shared->hosts = http_hosts_open(shared->front->settings);
	shared->tools.limits = (struct http_limits){.hosts = shared->hosts,
	    .databases = limits->databases,
	    .key_bytes_max = limits->key_bytes_max,
	    .value_bytes_max = limits->value_bytes_max,
	    .batch_bytes_max = limits->batch_bytes_max};
}

static void
role_reconfigure(struct front *front, struct net_options *options)
{
	apply_settings(front->context);
}

static void *
role_open(struct front *front, struct net_options *options)
{
	struct http_shared *shared = mem_new(sizeof(*shared));

	shared->front = front;
	front->messages = messages_create(front, on_message, front);
	front->reservations = reservations_create(front, on_keys_free, front);
	shared->tools = (struct http_tools){
	    .keys = {.view = front->reader},
	    .store = tcp_reader_store(&shared->tools.keys),
	    .tags = {.reader = front->reader},
	    .lookups = &front->tally.lookups,
	    .indexer = http_index_routes->open(front),
	    .bridge = http_bridged_routes->open(front),
	};
	apply_settings(shared);
	options->input_bytes_max = INPUT_BYTES_MAX;
	options->output_bytes_high = OUTPUT_BYTES_HIGH;
	return shared;
}

static void
role_close(void *context)
{
	struct http_shared *shared = context;

	reservations_close(shared->front->reservations);
	messages_close(shared->front->messages);
	http_hosts_close(shared->hosts);
	http_index_routes->close(shared->tools.indexer);
	http_bridged_routes->close(shared->tools.bridge);
	key_reader_deinit(&shared->tools.keys);
	entity_tags_deinit(&shared->tools.tags);
	buffer_deinit(&shared->tools.scratch);
	buffer_deinit(&shared->tools.aside);
	buffer_deinit(&shared->tools.whole);
	arena_deinit(&shared->tools.arena);
	mem_free(shared);
}

#define REFUSAL                                              \
	"HTTP/1.1 503 Service Unavailable\r\n"               \
	"Connection: close\r\n"                              \
	"Retry-After: 1\r\n"                                 \
	"Cache-Control: no-store\r\n"                        \
	"Content-Type: application/problem+json\r\n"         \
	"Content-Length: 95\r\n"                             \
	"\r\n"                                               \
	"{\"title\":\"Service Unavailable\",\"status\":503," \
	"\"detail\":\"there are too many connections already\"}\n"

const struct front_role http_role = {
    .name = "http",
    .protocol = &http_protocol,
    .refusal = {(const uint8_t *)REFUSAL, sizeof(REFUSAL) - 1},
    .host_refusal = FRONT_REFUSAL,
    .late_ms = 100,
    .open = role_open,
    .reconfigure = role_reconfigure,
    .close = role_close,
};
