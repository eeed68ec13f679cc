/* The binary protocol on a session. */
#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "frontend/binary/frame_access.h"
#include "frontend/binary/frame_backup.h"
#include "frontend/binary/frame_call.h"
#include "frontend/binary/frame_fence.h"
#include "frontend/binary/frame_pending.h"
#include "frontend/binary/frame_queued_reads.h"
#include "frontend/binary/frame_route.h"
#include "frontend/binary/frame_shard.h"
#include "frontend/binary/frame_snapshot.h"
#include "frontend/binary/frame_watch.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/store/entity_tags.h"
#include "frontend/core/trace/trace_words.h"
#include "common/protocols/binary/frame.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "frontend/core/call/task_snapshot.h"
#include "frontend/core/call/tcp_ahead.h"
#include "frontend/core/call/tcp_shared.h"
#include "frontend/write_client/write_client.h"

/* When a client that was turned away may try again. */
#define RETRY_AFTER_MS 100

_Static_assert(sizeof(struct frame_pending) <= WRITE_NOTE_BYTES,
    "a note holds what the reply to a write needs");

/* What is kept of a session. */
struct frames {
	struct tcp_shared *tcp;
	struct frame_request request; /* at hand */
	struct tcp_task task; /* of it, if it takes several runs */
	struct entity_tags tags;
	struct type_filter types; /* of the last trial */
	uint32_t ahead;
	struct frame_watch *watch; /* NULL: he follows nothing */
	struct frame_backup *backup; /* NULL: no such request is pending */
};

static void *
frame_open(struct session *session)
{
	struct frames *frames = mem_new(sizeof(*frames));

	frames->tcp = session->front->context;
	frames->tags = (struct entity_tags){.reader = session->front->reader};
	return frames;
}

static void
frame_close(void *state)
{
	struct frames *frames = state;

	frame_watch_close(frames->watch);
	frame_backup_close(&frames->backup);
	tcp_task_deinit(&frames->task);
	entity_tags_deinit(&frames->tags);
	mem_free(frames);
}

/* As what each request is counted. */
static const uint8_t operations[] = {
    [FRAME_OPCODE_PING] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_INFO] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_AUTH] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_SHARD] = METRIC_OPERATION_COUNT,
    [FRAME_OPCODE_PUBLISH] = METRIC_OPERATION_COUNT,
    [FRAME_OPCODE_MOVE] = METRIC_OPERATION_COUNT,
    [FRAME_OPCODE_SIZES] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_BACKUP] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_FENCES] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_IMPORT_SOURCE] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_LOG_DELETION] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_GET] = METRIC_OPERATION_GET,
    [FRAME_OPCODE_STAT] = METRIC_OPERATION_GET,
    [FRAME_OPCODE_MULTI_GET] = METRIC_OPERATION_GET,
    [FRAME_OPCODE_SCAN] = METRIC_OPERATION_SCAN,
    [FRAME_OPCODE_LIST] = METRIC_OPERATION_SCAN,
    [FRAME_OPCODE_WATCH] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_EXPORT] = METRIC_OPERATION_SCAN,
    [FRAME_OPCODE_PUT] = METRIC_OPERATION_PUT,
    [FRAME_OPCODE_DELETE] = METRIC_OPERATION_DELETE,
    [FRAME_OPCODE_INCREMENT] = METRIC_OPERATION_INCREMENT,
    [FRAME_OPCODE_EXPIRE] = METRIC_OPERATION_EXPIRE,
    [FRAME_OPCODE_PERSIST] = METRIC_OPERATION_EXPIRE,
    [FRAME_OPCODE_DELETE_RANGE] = METRIC_OPERATION_DELETE_RANGE,
    [FRAME_OPCODE_SLOTS] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_STEP] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_FENCE] = METRIC_OPERATION_OTHER,
    [FRAME_OPCODE_BATCH] = METRIC_OPERATION_BATCH,
};

static bool
frame_parse(struct session *session, struct request *request)
{
	struct frames *frames = session->protocol_state;
	const struct tcp_shared *tcp = frames->tcp;
	struct slice rest = request->input;
	struct frame_failure failure = {0};
	struct frame frame;
	struct error err;

	switch (frame_take(&rest, FRAME_MAGIC_REQUEST,
	    tcp->server.payload_bytes_max, &frame, &request->memory_bytes,
	    &err)) {
	case FRAME_PARTIAL:
		return false;
	case FRAME_TAKEN:
		request->size = request->input.size - rest.size;
		failure.status = frame_request_decode(&frame,
		    &tcp->frame_limits, &frames->request, &failure.index, &err);
		break;
	case FRAME_BROKEN:
		/* What stands behind it cannot be understood. */
		request->is_last = true;
		failure.status = frame.version == 0 ? FRAME_STATUS_INVALID
						    : FRAME_STATUS_TOO_LARGE;
	}
	if (LIKELY(failure.status == FRAME_STATUS_OK)) {
		request->class = frame_call_class(&frames->request);
		request->consistency =
		    frame_request_consistency(&frames->request);
		request->operation = operations[frames->request.opcode];
		if (UNLIKELY(session->front->is_sharded))
			frame_route_prepare(
			    session->front, &frames->request, request);
		return true;
	}
	tcp_task_deinit(&frames->task);
	failure.text = slice_of_string(err.text);
	frame_reply_failure(request->out, frame.opcode, frame.id, &failure);
	request->class = REQUEST_REFUSED;
	request->operation = METRIC_OPERATION_OTHER;
	request_set_error(request, METRIC_REASON_INVALID);
	return true;
}

static inline uint8_t
reply_status(const struct request *request)
{
	const struct buffer *out = request->out;

	return out->data[out->start + request->mark + FRAME_CODE_OFFSET];
}

/* Marks the request as failed if its reply is an error. A redirect is not. */
static inline void
note_failure(struct tcp_shared *tcp, struct request *request)
{
	uint8_t status = reply_status(request);

	if (LIKELY(status == FRAME_STATUS_OK) ||
	    status == FRAME_STATUS_NOT_FOUND)
		return;
	tcp_set_error(tcp, request);
	request->is_error = status != FRAME_STATUS_MOVED;
}

/* Drops what a finished call has kept between its runs. */
static inline void
end_call(struct frames *frames)
{
	if (UNLIKELY(tcp_task_has_begun(&frames->task))) {
		tcp_task_deinit(&frames->task);
		cold_reads_pass(frames->tcp->front->cold);
	}
}

/* Other shards and backups send many of these, and they change no data. */
static bool
is_between_shards(enum frame_opcode opcode)
{
	return opcode == FRAME_OPCODE_SHARD || opcode == FRAME_OPCODE_PUBLISH ||
	    opcode == FRAME_OPCODE_MOVE || opcode == FRAME_OPCODE_BACKUP;
}

/* Returns ANSWER_DONE if the request is still to be answered. */
static enum answer
check_access(struct session *session, struct frame_call *call)
{
	enum answer answer = frame_access_check(&session->identity, call);
	struct frames *frames = session->protocol_state;

	frames->types = call->types;
	if (answer == ANSWER_DONE &&
	    call->request->opcode == FRAME_OPCODE_BACKUP)
		return frame_backup_answer(session, call, &frames->backup);
	/* The user may have lost its rights while such a request waited. */
	frame_backup_close(&frames->backup);
	if (answer != ANSWER_DONE || call->request->database != SYSTEM_DATABASE)
		return answer;
	return frame_shard_intercept(session, call);
}

/* Returns ANSWER_DONE if this shard serves the request. */
static __attribute__((noinline)) enum answer
route_call(struct session *session, struct request *request)
{
	struct frames *frames = session->protocol_state;
	enum answer answer;

	/* Its first run has routed all keys, and each lookup checks its key. */
	if (request->is_long &&
	    frames->request.opcode == FRAME_OPCODE_MULTI_GET)
		return ANSWER_DONE;
	answer = frame_route_check(session, &frames->request, request);
	if (answer == ANSWER_REPLIED)
		end_call(frames);
	return answer;
}

static __attribute__((noinline)) enum answer
run_multi_get(struct frame_call *call)
{
	enum answer answer;

	call->tags->reader = task_snapshot_enter(call->task, call->front);
	answer = frame_call_run(call);
	call->tags->reader = call->front->reader;
	return task_snapshot_leave(
	    call->task, call->front, SNAPSHOT_READ, answer);
}

static inline enum answer
run_call(struct session *session, struct frame_call *call)
{
	struct frames *frames = session->protocol_state;

	switch (frames->request.opcode) {
	case FRAME_OPCODE_MULTI_GET:
		return run_multi_get(call);
	case FRAME_OPCODE_WATCH:
		return frame_watch_begin(
		    session, &frames->request, &frames->watch, call->out);
	case FRAME_OPCODE_FENCES:
	case FRAME_OPCODE_FENCE:
	case FRAME_OPCODE_IMPORT_SOURCE:
		return frame_fence_run(session, call);
	case FRAME_OPCODE_LOG_DELETION:
		admin_log_prefix_deletion(&session->identity,
		    frames->request.database, frames->request.start);
		return frame_call_run(call);
	default:
		return frame_call_run(call);
	}
}

static enum answer
frame_answer(struct session *session, struct request *request)
{
	struct frames *frames = session->protocol_state;
	struct tcp_shared *tcp = frames->tcp;
	struct frame_pending pending = {0};
	struct frame_call call = {
	    .request = &frames->request,
	    .front = session->front,
	    .server = &tcp->server,
	    .user = identity_name(&session->identity),
	    .usage = tcp->front->usage.page,
	    .tags = &frames->tags,
	    .store = &tcp->store,
	    .task = &frames->task,
	    .batch = request->batch,
	    .pending = &pending,
	    .out = request->out,
	};
	enum answer answer = ANSWER_DONE;

	tcp_forget_failure(tcp);
	if (UNLIKELY(
		session_is_paused(session, request->class == REQUEST_WRITE)) &&
	    !is_between_shards(frames->request.opcode) &&
	    frames->request.opcode != FRAME_OPCODE_FENCE)
		return ANSWER_WAITS;
	if (UNLIKELY(identity_is_limited(&session->identity) ||
		frames->request.opcode == FRAME_OPCODE_AUTH ||
		frames->request.database == SYSTEM_DATABASE))
		answer = check_access(session, &call);
	if (UNLIKELY(answer != ANSWER_DONE)) {
		if (answer == ANSWER_WAITS || answer == ANSWER_AGAIN)
			return answer;
		end_call(frames);
		note_failure(tcp, request);
		return answer;
	}
	if (UNLIKELY(session->front->is_sharded) &&
	    (answer = route_call(session, request)) != ANSWER_DONE)
		return answer;
	if (frames->request.opcode == FRAME_OPCODE_GET)
		tcp_look_ahead(tcp, frames->request.database, &frames->ahead,
		    request, tcp_ahead_frame);
	else if (UNLIKELY(frames->request.opcode == FRAME_OPCODE_PUBLISH))
		return frame_shard_publish(session, &call);
	else if (request->class == REQUEST_LOCAL)
		tcp_update(tcp);
	else if (UNLIKELY(frames->request.opcode == FRAME_OPCODE_EXPORT))
		return frame_snapshot_send(session, &frames->request, request);
	answer = run_call(session, &call);
	if (answer == ANSWER_QUEUED) {
		memcpy(request->write.note, &pending, sizeof(pending));
		if (UNLIKELY(pending.returns_old))
			request->old_bytes =
			    tcp_estimate(tcp, request).returned;
	} else if (answer == ANSWER_REPLIED) {
		note_failure(tcp, request);
	} else if (UNLIKELY(answer == ANSWER_DENIED)) {
		frame_access_refuse_type(&session->identity, &call);
		tcp_set_error(tcp, request);
	}
	if (LIKELY(answer <= ANSWER_SUBMITTED))
		end_call(frames);
	return answer;
}

/* Whether what its key has matters for the reply. */
static bool
reads_key(const struct frame_request *request)
{
	struct command command;

	if (is_between_shards(request->opcode))
		return false;
	if (request->key.size == 0 ||
	    frame_call_class(request) != REQUEST_WRITE)
		return frame_call_class(request) == REQUEST_READ;
	command = frame_call_command(request, request->database);
	return command_reads(&command);
}

static void
frame_ask_ahead(struct session *session, const struct request *request)
{
	const struct frames *frames = session->protocol_state;
	const struct tcp_shared *tcp = frames->tcp;
	struct slice rest = slice_of(request->input.data + request->size,
	    request->input.size - request->size);
	struct frame_request behind;
	struct error ignored;
	struct frame frame;
	uint32_t index;
	size_t wanted;

	for (unsigned i = 0; i < TCP_PREFETCH_MAX &&
	     frame_take(&rest, FRAME_MAGIC_REQUEST,
		 tcp->server.payload_bytes_max, &frame, &wanted,
		 &ignored) == FRAME_TAKEN;
	     i++)
		if (frame_request_decode(&frame, &tcp->frame_limits, &behind,
			&index, &ignored) == FRAME_STATUS_OK &&
		    reads_key(&behind))
			(void)tcp_store_has(
			    &tcp->store, behind.database, behind.key);
}

static void
frame_fail(
    struct session *session, struct request *request, const struct error *err)
{
	struct frames *frames = session->protocol_state;
	struct frame_pending failed = {.id = frames->request.id,
	    .opcode = (uint8_t)frames->request.opcode};

	tcp_task_deinit(&frames->task);
	frame_backup_close(&frames->backup);
	request_set_error(request, tally_reason(err->code));
	if (request->class == REQUEST_WRITE)
		frame_pending_fail(
		    &failed, err, false, RETRY_AFTER_MS, request->out);
	else
		frame_read_fail(&frames->request, err, request->out);
}

static void
frame_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	struct reply_cursor cursor = result->commands;
	bool is_unknown = result->outcome == WRITE_UNKNOWN;
	struct frame_pending pending;
	struct error err;

	memcpy(&pending, write->note, sizeof(pending));
	if (LIKELY(result->outcome == WRITE_EVALUATED)) {
		frame_pending_reply(&pending, &result->group, &cursor, out);
		return;
	}
	if (result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_MOVED) {
		(void)frame_route_redirect(session->front, pending.opcode,
		    pending.id, result->reason, out);
		return;
	}
	error_set(&err, result->status, "%s", result->reason);
	frame_pending_fail(
	    &pending, &err, is_unknown, is_unknown ? 0 : RETRY_AFTER_MS, out);
}

static void
frame_refuse(struct session *session, enum status status, const char *why,
    struct buffer *out)
{
	struct slice input = stream_input(session->stream);
	struct frame_failure failure = {.status = status == STATUS_LIMITED
		? FRAME_STATUS_BUSY
		: FRAME_STATUS_FORBIDDEN,
	    .text = slice_of_string(why)};
	struct frame frame = {0};
	struct error err;
	size_t wanted;

	if (front_misses_tls(session->front, session->stream))
		failure.detail = FRAME_DETAIL_TLS_REQUIRED;
	/* Only its header matters: the reply names the request if it can. */
	(void)frame_take(
	    &input, FRAME_MAGIC_REQUEST, SIZE_MAX, &frame, &wanted, &err);
	frame_reply_failure(out, frame.opcode, frame.id, &failure);
}

static void
describe_read(const struct frame_request *read, struct trace_words *words)
{
	struct slice list = read->list;
	struct slice key;

	words->database = read->database;
	switch (read->opcode) {
	case FRAME_OPCODE_AUTH:
		trace_words_add_string(words, "auth");
		trace_words_add(words, read->key);
		trace_words_add_string(words, TRACE_REDACTED);
		break;
	case FRAME_OPCODE_MULTI_GET:
		trace_words_add_string(words, "mget");
		while (frame_list_next_key(&list, &key))
			trace_words_add_key(words, key);
		break;
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
	case FRAME_OPCODE_EXPORT:
		trace_words_add_string(words, frame_opcode_name(read->opcode));
		trace_words_add(words, read->start);
		trace_words_add(words, read->end);
		if ((read->flags & FRAME_REVERSE) != 0)
			trace_words_add_string(words, "reverse");
		break;
	case FRAME_OPCODE_WATCH:
		trace_words_add_string(words, "watch");
		trace_words_add(words, read->start);
		break;
	default:
		trace_words_add_string(words, frame_opcode_name(read->opcode));
		if (read->key.size > 0)
			trace_words_add_key(words, read->key);
	}
}

static bool
frame_describe(struct session *session, const struct request *request,
    struct trace_words *words)
{
	const struct frames *frames = session->protocol_state;
	const struct frame_request *asked = &frames->request;

	if (request->is_denied && asked->opcode != FRAME_OPCODE_AUTH)
		return false;
	/* The shard that serves a redirected request shows it. */
	if (buffer_size(request->out) > request->mark &&
	    reply_status(request) == FRAME_STATUS_MOVED)
		return false;
	if (is_between_shards(asked->opcode) ||
	    asked->opcode == FRAME_OPCODE_STEP)
		return false;
	if (request->class == REQUEST_WRITE && !request->is_error)
		trace_words_add_written(words, request);
	else
		describe_read(asked, words);
	return true;
}

static void
frame_on_room(struct session *session)
{
	const struct frames *frames = session->protocol_state;

	frame_watch_resume(frames->watch);
}

static bool
frame_is_new(const struct session *session)
{
	const struct frames *frames = session->protocol_state;

	/* The opcode is 0 until a request has been decoded. */
	return frames->request.opcode == 0 ||
	    frames->request.opcode == FRAME_OPCODE_AUTH;
}

static struct session_progress
frame_progress(const struct session *session)
{
	const struct frames *frames = session->protocol_state;

	return (struct session_progress){
	    .is_in_request = tcp_task_has_begun(&frames->task),
	    .is_in_event = frame_watch_is_in_group(frames->watch),
	};
}

/* Not passed, of struct frames: tcp request task tags types ahead backup */
static void
frame_code(struct session *session, struct state_coder *coder)
{
	struct frames *frames = session->protocol_state;

	frame_watch_code(session, &frames->watch, coder);
}

static bool
frame_is_eligible(const struct session *session)
{
	const struct frames *frames = session->protocol_state;

	return frame_queued_is_eligible(&frames->request);
}

static bool
frame_try_out(struct session *session, struct request *request,
    struct logged_query *query)
{
	struct frames *frames = session->protocol_state;

	frames->types = (struct type_filter){0};
	if (frame_answer(session, request) == ANSWER_REPLIED)
		return !request->is_error &&
		    reply_status(request) != FRAME_STATUS_MOVED;
	tcp_task_deinit(&frames->task);
	return false;
}

static void
frame_encode_read(
    struct session *session, struct request *request, struct buffer *out)
{
	const struct frames *frames = session->protocol_state;
	const struct frame_queued_header header = {
	    frames->tcp->frame_limits, frames->types};

	buffer_append(out, &header, sizeof(header));
	buffer_append(out, request->input.data, request->size);
}

static const struct queued_read_protocol queued_reads = {
    .is_eligible = frame_is_eligible,
    .find_write = frame_queued_find_write,
    .try_out = frame_try_out,
    .encode = frame_encode_read,
    .run = frame_queued_run,
};

const struct session_protocol binary_protocol = {
    .metric = METRIC_PROTOCOL_BINARY,
    .logs_in_once = true,
    .open = frame_open,
    .close = frame_close,
    .parse = frame_parse,
    .answer = frame_answer,
    .fail = frame_fail,
    .reply = frame_reply,
    .queued_reads = &queued_reads,
    .refuse = frame_refuse,
    .ask_ahead = frame_ask_ahead,
    .describe = frame_describe,
    .is_new = frame_is_new,
    .progress = frame_progress,
    .code = frame_code,
    .on_room = frame_on_room,
};
