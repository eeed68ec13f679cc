#include "frontend/http/http_call.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/types/json/value_json.h"
#include "frontend/core/store/value_view.h"
#include "frontend/core/worker/tally.h"
#include "frontend/http/http_browse.h"
#include "frontend/http/http_conditions.h"
#include "frontend/http/http_consistency.h"
#include "frontend/http/http_console.h"
#include "frontend/http/http_list.h"
#include "frontend/http/http_pending.h"
#include "frontend/http/http_redirect.h"
#include "frontend/http/http_sweep.h"
#include "frontend/http/http_trace.h"
#include "frontend/http/http_value.h"
#include "frontend/http/http_watch.h"
#include "frontend/http/openapi.h"
#include "frontend/write_client/write_client.h"

/* Values that one reply to many reads may carry. */
#define VALUES_BYTES_MAX (16u << 20)
/* Does not count toward that limit, so the longest string can be read. */
#define RESULTS_START "{\"results\":["

/* Responds with the call's problem. */
static enum answer
reply_problem(struct http_call *call, struct request *request)
{
	unsigned status = call->problem.status;
	bool is_too_large = status == 413 || status == 414 || status == 431;

	/* An absent key and a condition that is not met are no errors. */
	if (status != 404 && status != 412)
		request_set_error(request,
		    is_too_large ? METRIC_REASON_TOO_LARGE
				 : METRIC_REASON_INVALID);
	/* A browser gives events up for any answer, but not for none. */
	if (call->target.resource == HTTP_RESOURCE_WATCH &&
	    call->problem.retry_after_s > 0 &&
	    http_request_wants_events(call->http))
		request->is_last = true;
	else
		http_reply_problem(&call->reply, &call->problem);
	return ANSWER_REPLIED;
}

enum answer
http_call_refuse(struct http_call *call, struct request *request)
{
	request->operation = METRIC_OPERATION_COUNT;
	return reply_problem(call, request);
}

enum answer
http_call_fail(
    struct http_call *call, struct request *request, const struct error *err)
{
	http_problem_set_error(&call->problem, err);
	if (err->code == STATUS_MOVED)
		http_redirect_set(call->session, call->http, err->text,
		    &call->tools->redirect, &call->problem);
	if (request->class == REQUEST_WRITE)
		call->problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
	(void)http_call_refuse(call, request);
	request_set_error(request, tally_reason(err->code));
	request->is_error = call->problem.redirect == NULL;
	return ANSWER_REPLIED;
}

void
http_call_deinit(struct http_call *call)
{
	http_browse_close(call->browse);
	http_list_close(call->list);
	http_sweep_close(call->sweep);
	http_watch_close(call->watch);
	http_trace_close(call->trace);
	http_batch_deinit(&call->batch);
	mem_free(call->ops);
}

/* Finding */

/* Beside OPTIONS, which all targets have. */
static const char *const methods[HTTP_RESOURCE_COUNT] = {
    [HTTP_RESOURCE_KEY] = "GET, HEAD, PUT, DELETE",
    [HTTP_RESOURCE_KEYS] = "GET, HEAD, DELETE",
    [HTTP_RESOURCE_BATCH] = "POST",
    [HTTP_RESOURCE_WATCH] = "GET",
    [HTTP_RESOURCE_OPENAPI] = "GET, HEAD",
    [HTTP_RESOURCE_ROOT] = "GET, HEAD",
    [HTTP_RESOURCE_TRACE] = "GET",
    [HTTP_RESOURCE_CONSOLE] = "GET, HEAD",
    [HTTP_RESOURCE_BROWSE] = "GET, HEAD",
};

static bool
refuse_method(struct http_call *call)
{
	const char *allow = methods[call->target.resource];

	http_problem_set(&call->problem, 405,
	    "the allowed methods for this target are %s", allow);
	call->problem.allow = allow;
	return false;
}

static bool
is_read(const struct http_request *http)
{
	return http->verb == HTTP_VERB_GET || http->verb == HTTP_VERB_HEAD;
}

/* Of a request that reads and takes no other parameter. */
static bool
take_consistency(struct http_call *call, struct request *request)
{
	return call->target.query.size == 0 ||
	    http_consistency_take(call->target.query, &call->tools->scratch,
		&request->consistency, &call->problem);
}

/* False, and the problem is set, if there is a query. */
static bool
check_no_query(struct http_call *call)
{
	return call->target.query.size == 0 ||
	    http_problem_set_field(&call->problem, 400, "query",
		"this request takes no parameters");
}

/* A page of another site must not write here through somebody's browser. */
static bool
check_origin(struct http_call *call)
{
	return !http_request_is_foreign(call->http) ||
	    http_problem_set_field(&call->problem, 403, "Origin",
		"cross-origin writes are not allowed");
}

/* A part of a body, or one that is compressed, is not what it would store. */
static bool
check_body(struct http_call *call)
{
	struct slice encoding = call->http->fields[HTTP_FIELD_CONTENT_ENCODING];

	if (call->http->fields[HTTP_FIELD_CONTENT_RANGE].data != NULL)
		return http_problem_set_field(&call->problem, 400,
		    "Content-Range",
		    "partial writes are not supported: send the whole value, "
		    "without Content-Range");
	return encoding.size == 0 || slice_is_word(encoding, "identity") ||
	    http_problem_set_field(&call->problem, 415, "Content-Encoding",
		"the body would be stored compressed: send it uncompressed, "
		"without Content-Encoding");
}

/* What a PUT or DELETE of a key, or of a field, comes to. */
static bool
find_write(struct http_call *call)
{
	struct http_tools *tools = call->tools;
	struct command *command = &call->put.command;

	/* What a write had that never ran. */
	arena_deinit(&tools->arena);
	*command = (struct command){.op = COMMAND_DELETE,
	    .database = call->target.database,
	    .key = call->target.key};
	if (!check_origin(call) || !check_body(call) ||
	    !http_conditions_take(call->http, command, &call->problem))
		return false;
	if (call->http->verb == HTTP_VERB_PUT
		? !http_put_parse(call->http, call->target.query,
		      &tools->limits, &tools->scratch, &tools->arena,
		      &call->put, &call->problem)
		: !check_no_query(call))
		return false;
	return call->target.field.data == NULL ||
	    http_field_take(
		call->target.field, &tools->arena, command, &call->problem);
}

static bool
find_key(struct http_call *call, struct request *request)
{
	switch (call->http->verb) {
	case HTTP_VERB_GET:
	case HTTP_VERB_HEAD:
		request->class = REQUEST_READ;
		request->operation = METRIC_OPERATION_GET;
		return take_consistency(call, request);
	case HTTP_VERB_PUT:
		request->operation = METRIC_OPERATION_PUT;
		break;
	case HTTP_VERB_DELETE:
		request->operation = METRIC_OPERATION_DELETE;
		break;
	default:
		return refuse_method(call);
	}
	request->class = REQUEST_WRITE;
	return find_write(call);
}

/* Keys that begin alike have no entity tag in common. */
static bool
check_unconditional(struct http_call *call)
{
	struct command command = {.op = COMMAND_DELETE};

	if (!http_conditions_take(call->http, &command, &call->problem))
		return false;
	return command.flags == 0 ||
	    http_problem_set_field(&call->problem, 400, "If-Match",
		"a condition applies to one key, not to a prefix");
}

/* First it is found out what there is, of all that was acknowledged. */
static bool
find_sweep(struct http_call *call, struct request *request)
{
	request->class = REQUEST_READ;
	request->consistency = CONSISTENCY_QUORUM;
	request->operation = METRIC_OPERATION_DELETE_RANGE;
	if (request->is_long)
		return true;
	http_sweep_close(call->sweep);
	call->sweep =
	    check_origin(call) && check_body(call) && check_unconditional(call)
	    ? http_sweep_create(
		  &call->target, &call->tools->scratch, &call->problem)
	    : NULL;
	return call->sweep != NULL;
}

static bool
find_keys(struct http_call *call, struct request *request)
{
	if (call->http->verb == HTTP_VERB_DELETE)
		return find_sweep(call, request);
	if (!is_read(call->http))
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->operation = METRIC_OPERATION_SCAN;
	/* It goes on with the list that it has begun. */
	if (request->is_long)
		return true;
	http_list_close(call->list);
	call->list = http_list_create(&call->target, &call->tools->scratch,
	    &request->consistency, &call->problem);
	return call->list != NULL;
}

static bool
find_batch(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_POST)
		return refuse_method(call);
	request->operation = METRIC_OPERATION_BATCH;
	http_batch_deinit(&call->batch);
	if (!check_origin(call) || !check_body(call) ||
	    !take_consistency(call, request) ||
	    !http_batch_parse(call->http->body, call->target.database,
		&call->tools->limits, &call->batch, &call->problem))
		return false;
	if (call->batch.commands == NULL) {
		request->class = REQUEST_READ;
		return true;
	}
	request->class = REQUEST_WRITE;
	return check_no_query(call);
}

static bool
find_watch(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_GET)
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->operation = METRIC_OPERATION_OTHER;
	http_watch_close(call->watch);
	call->watch = http_watch_create(call->http, &call->target,
	    &call->tools->scratch, &request->consistency, &call->problem);
	return call->watch != NULL;
}

/* Any response ends the connection, so a call has at most one trace. */
static bool
find_trace(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_GET)
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->consistency = CONSISTENCY_LOCAL;
	request->operation = METRIC_OPERATION_OTHER;
	request->is_last = call->reply.closes = true;
	if (call->trace == NULL)
		call->trace = http_trace_create(call);
	return call->trace != NULL;
}

/* What the store is not needed for. */
static bool
find_local(struct http_call *call, struct request *request)
{
	request->class = REQUEST_LOCAL;
	request->operation = METRIC_OPERATION_OTHER;
	if (call->http->verb == HTTP_VERB_OPTIONS)
		return true;
	return is_read(call->http) ? check_no_query(call) : refuse_method(call);
}

/*
 * A key that is empty by mistake ends up here, and so does the query of a
 * listing's next page, put behind the address of the node.
 */
static bool
find_root(struct http_call *call, struct request *request)
{
	if (call->http->verb == HTTP_VERB_PUT ||
	    call->http->verb == HTTP_VERB_DELETE)
		return http_problem_set_field(&call->problem, 400, "key",
		    "the key is empty: a key follows the slash, as in /mykey "
		    "(/-/openapi.json describes everything)");
	if (!is_read(call->http) || call->target.query.size == 0)
		return find_local(call, request);
	call->target.resource = HTTP_RESOURCE_KEYS;
	return find_keys(call, request);
}

bool
http_call_find(struct http_call *call, struct request *request)
{
	struct http_tools *tools = call->tools;
	struct slice target = call->http->target;
	bool is_options = call->http->verb == HTTP_VERB_OPTIONS;

	/* It asks for the node as a whole. */
	if (is_options && slice_equal(target, slice_of("*", 1)))
		target = slice_of("/", 1);
	buffer_clear(&tools->scratch, KEY_BYTES_MAX);
	if (!http_target_parse(target, tools->limits.key_bytes_max,
		&tools->scratch, &call->target, &call->problem) ||
	    !http_target_take_place(&call->target, tools->limits.databases,
		&tools->scratch, &call->problem))
		return false;
	if (is_options)
		return find_local(call, request);
	switch (call->target.resource) {
	case HTTP_RESOURCE_KEY:
		return find_key(call, request);
	case HTTP_RESOURCE_KEYS:
		return find_keys(call, request);
	case HTTP_RESOURCE_BATCH:
		return find_batch(call, request);
	case HTTP_RESOURCE_WATCH:
		return find_watch(call, request);
	case HTTP_RESOURCE_TRACE:
		return find_trace(call, request);
	case HTTP_RESOURCE_BROWSE:
		return is_read(call->http) ? http_browse_find(call, request)
					   : refuse_method(call);
	case HTTP_RESOURCE_ROOT:
		return find_root(call, request);
	default:
		return find_local(call, request);
	}
}

/* Running */

static enum status
look_up(struct http_call *call, struct slice key, struct tcp_entry *out,
    bool *found, struct error *err)
{
	if (call->tools->store.ask(&call->tools->keys, call->target.database,
		key, out, found, err) != STATUS_OK)
		return err->code;
	if (*found && UNLIKELY(out->type == VALUE_HASH) &&
	    entity_tags_read(&call->tools->tags, &out->value, &out->sequence,
		err) != STATUS_OK)
		return err->code;
	LOOKUPS_ADD(call->tools->lookups, call->target.database,
	    http_request_only_inspects(call->http) ? SLICE_EMPTY : key, *found);
	return STATUS_OK;
}

/* It is denied, fails, or runs again when the disk has read what it needs. */
static enum answer
unread(struct http_call *call, struct request *request, const struct error *err)
{
	if (call->types.missing != NULL)
		return ANSWER_DENIED;
	return err->code == STATUS_COLD ? ANSWER_WAITS
					: http_call_fail(call, request, err);
}

/*
 * Puts the value of the field that is asked for in the place of the hash. DONE,
 * or there is none, or none yet.
 */
static enum answer
find_field(
    struct http_call *call, struct request *request, struct tcp_entry *entry)
{
	struct value_view hash;
	struct element field;
	struct error err;
	bool found;

	if (entry->type != VALUE_HASH) {
		http_problem_set_field(&call->problem, 409, "key",
		    "the value is a %s, and only a hash has fields",
		    value_type_name(entry->type));
		return reply_problem(call, request);
	}
	if (!value_view_open(&call->tools->store, entry, &hash)) {
		(void)error_set(&err, STATUS_CORRUPT,
		    "the hash is damaged, or written by a later release");
		return unread(call, request, &err);
	}
	if (value_view_find(&hash, call->target.field, &field, &found, &err) !=
	    STATUS_OK)
		return unread(call, request, &err);
	if (!found) {
		http_problem_set_field(
		    &call->problem, 404, "field", "the hash has no such field");
		return reply_problem(call, request);
	}
	entry->type = VALUE_STRING;
	entry->value = field.value;
	return ANSWER_DONE;
}

/* Responds with a hash or set, all of which may not be here yet. */
static enum answer
reply_elements(
    struct http_call *call, struct request *request, struct tcp_entry *entry)
{
	struct http_tools *tools = call->tools;
	struct error err;

	if (value_complete(&tools->store, entry, HTTP_ELEMENTS_BYTES_MAX, true,
		&tools->whole, &err) == STATUS_OK) {
		http_reply_entry(&call->reply, entry);
		buffer_clear(&tools->whole, HTTP_LIST_BYTES_MAX);
		return ANSWER_REPLIED;
	}
	if (err.code != STATUS_LIMITED)
		return unread(call, request, &err);
	http_problem_set_field(&call->problem, 409, "key", "%s", err.text);
	call->problem.limit = HTTP_ELEMENTS_BYTES_MAX;
	return reply_problem(call, request);
}

static enum answer
run_get(struct http_call *call, struct request *request)
{
	enum answer answer = ANSWER_DONE;
	struct value_view view;
	struct tcp_entry entry;
	struct error err;
	bool found;

	if (look_up(call, call->target.key, &entry, &found, &err) != STATUS_OK)
		return unread(call, request, &err);
	if (!found) {
		http_problem_set_field(&call->problem, 404, "key",
		    "there is no such key, or it has expired");
		return reply_problem(call, request);
	}
	if (call->target.field.data != NULL)
		answer = find_field(call, request, &entry);
	else if (UNLIKELY(call->types.hidden != 0) &&
	    rights_check_type(&call->types, entry.type, &err) != STATUS_OK)
		answer = ANSWER_DENIED;
	if (answer != ANSWER_DONE)
		return answer;
	call->reply.is_raw = http_request_wants_raw(call->http);
	if (UNLIKELY(call->reply.is_raw && !value_type_is_string(entry.type))) {
		http_problem_set_field(&call->problem, 409, "key",
		    "the value is a %s, which has no raw representation: "
		    "request application/json",
		    value_type_name(entry.type));
		return reply_problem(call, request);
	}
	switch (http_conditions_judge(
	    call->http, call->reply.is_raw, entry.sequence, &call->problem)) {
	case HTTP_VERDICT_FAILED:
		return reply_problem(call, request);
	case HTTP_VERDICT_NOT_MODIFIED:
		if (value_view_open(&call->tools->store, &entry, &view) &&
		    value_view_has_expired(&view))
			break;
		http_reply_empty(&call->reply, 304, entry.sequence);
		return ANSWER_REPLIED;
	case HTTP_VERDICT_GO:
		break;
	}
	if (UNLIKELY(entry.type != VALUE_STRING))
		return reply_elements(call, request, &entry);
	http_reply_entry(&call->reply, &entry);
	return ANSWER_REPLIED;
}

/* No batch can hold them. */
static enum answer
refuse_large(struct http_call *call, struct request *request,
    const struct command *commands, size_t count)
{
	size_t size = 0;

	for (size_t i = 0; i < count; i++)
		size += command_size(&commands[i]);
	http_problem_set(&call->problem, 413,
	    "%zu commands of %zu bytes exceed the size limit of an atomic "
	    "write",
	    count, size);
	call->problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
	return http_call_refuse(call, request);
}

/* Puts the commands into the batch as one group. */
static enum answer
queue(struct http_call *call, struct request *request,
    const struct command *commands, size_t count)
{
	struct http_pending pending = {.is_old = call->reply.is_old,
	    .closes = call->reply.closes,
	    .is_raw = call->reply.is_raw,
	    .is_doubtful = call->reply.is_doubtful,
	    .is_field = call->target.field.data != NULL,
	    .is_creation =
		call->http->fields[HTTP_FIELD_IF_NONE_MATCH].data != NULL};
	size_t done = 0;

	for (; done < count; done++) {
		struct command command = commands[done];

		entity_tags_require(&call->tools->tags, &command);
		if (!batch_builder_add(request->batch, &command))
			break;
	}
	if (done < count) {
		batch_builder_discard_group(request->batch);
		if (request->batch->end.group_count > 0)
			return ANSWER_FULL;
		return refuse_large(call, request, commands, count);
	}
	batch_builder_end_group(request->batch);
	if (request->operation == METRIC_OPERATION_BATCH) {
		call->ops = pending.ops = mem_new(count);
		for (size_t i = 0; i < count; i++)
			pending.ops[i] = (uint8_t)http_batch_op(&commands[i]);
	}
	memcpy(request->write.note, &pending, sizeof(pending));
	return ANSWER_QUEUED;
}

/* PUT and DELETE of a key. */
static enum answer
run_write(struct http_call *call, struct request *request)
{
	enum answer answer;

	call->reply.is_raw = http_request_is_raw(call->http);
	call->reply.is_doubtful = call->put.is_doubtful;
	answer = queue(call, request, &call->put.command, 1);
	/* It runs again where the batch had no room for it. */
	if (answer != ANSWER_FULL)
		arena_deinit(&call->tools->arena);
	return answer;
}

/* Finds the whole value that is to be shown, if the reply has room for it. */
static enum status
complete(struct http_tools *tools, struct tcp_entry *entry, bool *is_omitted,
    struct error *err)
{
	size_t taken = buffer_size(&tools->aside) - strlen(RESULTS_START);
	size_t size = value_size(&tools->store, entry);

	*is_omitted = size > 0 && taken + size > VALUES_BYTES_MAX;
	return *is_omitted
	    ? STATUS_OK
	    : value_complete(&tools->store, entry, HTTP_ELEMENTS_BYTES_MAX,
		  true, &tools->whole, err);
}

/* One result of a list of reads. */
static void
write_found(struct http_tools *tools, struct slice key,
    const struct tcp_entry *entry, bool is_omitted)
{
	struct buffer *body = &tools->aside;

	buffer_append_byte(body, '{');
	value_json_append_text(body, "key", key);
	if (entry == NULL) {
		buffer_printf(body, ",\"found\":false}");
		return;
	}
	buffer_printf(
	    body, ",\"found\":true,\"etag\":\"%" PRIu64 "\"", entry->sequence);
	if (is_omitted) {
		buffer_printf(body, ",\"omitted\":true");
	} else {
		buffer_append_byte(body, ',');
		value_json_append(body, entry->type, entry->value);
	}
	http_reply_ttl(body, entry->ttl_ms);
	buffer_append_byte(body, '}');
}

/* So that there is one wait for the disk for all keys. */
static void
ask_ahead(struct http_call *call, size_t next)
{
	struct http_tools *tools = call->tools;
	const struct http_batch *batch = &call->batch;
	size_t left = VALUES_BYTES_MAX;

	for (; next < batch->count; next++) {
		struct tcp_entry entry;
		struct error ignored;
		size_t size;
		bool found;

		if (tools->store.ask(&tools->keys, call->target.database,
			batch->keys[next], &entry, &found,
			&ignored) != STATUS_OK ||
		    !found)
			continue;
		size = value_size(&tools->store, &entry);
		if (size > left)
			return;
		left -= size;
		(void)!value_complete(&tools->store, &entry,
		    HTTP_ELEMENTS_BYTES_MAX, true, &tools->whole, &ignored);
	}
}

/* Writes what one key of the list has. */
static enum status
run_one_read(struct http_call *call, size_t index, struct error *err)
{
	struct http_tools *tools = call->tools;
	struct slice key = call->batch.keys[index];
	bool is_omitted = false;
	struct tcp_entry entry;
	bool found;

	if (look_up(call, key, &entry, &found, err) != STATUS_OK)
		return err->code;
	if (found &&
	    (rights_check_type(&call->types, entry.type, err) != STATUS_OK ||
		complete(tools, &entry, &is_omitted, err) != STATUS_OK))
		return err->code;
	if (index > 0)
		buffer_append_byte(&tools->aside, ',');
	write_found(tools, key, found ? &entry : NULL, is_omitted);
	return STATUS_OK;
}

/* All of them in one state of the store. */
static enum answer
run_reads(struct http_call *call, struct request *request)
{
	struct http_tools *tools = call->tools;
	struct error err;

	buffer_clear(&tools->aside, VALUES_BYTES_MAX);
	buffer_printf(&tools->aside, RESULTS_START);
	for (size_t i = 0; i < call->batch.count; i++)
		if (run_one_read(call, i, &err) != STATUS_OK) {
			if (err.code == STATUS_COLD)
				ask_ahead(call, i + 1);
			return unread(call, request, &err);
		}
	buffer_printf(&tools->aside, "]}\n");
	http_reply_body(&call->reply, buffer_slice(&tools->aside));
	buffer_clear(&tools->aside, HTTP_LIST_BYTES_MAX);
	buffer_clear(&tools->whole, HTTP_LIST_BYTES_MAX);
	return ANSWER_REPLIED;
}

/* One run of the list. */
static enum answer
run_list(struct http_call *call, struct request *request)
{
	struct error err;
	bool is_whole = false;

	if (http_list_run(call->list, &call->tools->keys, &call->types,
		&is_whole, &err) != STATUS_OK)
		return call->types.missing != NULL
		    ? ANSWER_DENIED
		    : http_call_fail(call, request, &err);
	if (!is_whole)
		return ANSWER_AGAIN;
	http_reply_body(&call->reply, http_list_body(call->list));
	return ANSWER_REPLIED;
}

/*
 * Counts what begins so, or has it deleted. What the client sends behind it
 * waits, as its result comes in a later turn.
 */
static enum answer
run_sweep(
    struct http_call *call, struct session *session, struct request *request)
{
	struct http_pending pending = {
	    .is_old = call->reply.is_old, .closes = call->reply.closes};
	struct error err;
	bool is_whole;

	if (http_sweep_is_dry(call->sweep)) {
		if (http_sweep_count(call->sweep, &call->tools->keys, &is_whole,
			&err) != STATUS_OK)
			return http_call_fail(call, request, &err);
		if (!is_whole)
			return ANSWER_AGAIN;
		http_sweep_reply(
		    call->sweep, &(struct write_result){0}, &call->reply);
		return ANSWER_REPLIED;
	}
	if (request->class == REQUEST_READ)
		return ANSWER_WRITES;
	http_sweep_start(call->sweep, session, &call->tools->keys);
	memcpy(request->write.note, &pending, sizeof(pending));
	request->is_pause = !request->is_last;
	request->is_last = true;
	return ANSWER_SUBMITTED;
}

/* The connection ends behind the response, and not behind this. */
static enum answer
run_watch(
    struct http_call *call, struct session *session, struct request *request)
{
	request->is_last = false;
	http_watch_start(call->watch, session, &call->reply);
	return ANSWER_DONE;
}

static enum answer
run_local(struct http_call *call, struct request *request)
{
	static const char root[] =
	    "{\"keys\":\"-/keys\",\"description\":\"-/openapi.json\"}\n";

	if (call->http->verb == HTTP_VERB_OPTIONS)
		http_reply_options(
		    &call->reply, methods[call->target.resource]);
	else if (call->target.resource == HTTP_RESOURCE_ROOT)
		http_reply_body(&call->reply, slice_of_string(root));
	else if (call->target.resource == HTTP_RESOURCE_OPENAPI)
		http_reply_body(&call->reply, openapi_document());
	else if (!http_console_reply(
		     call->target.key, &call->reply, &call->problem))
		return reply_problem(call, request);
	return ANSWER_REPLIED;
}

enum answer
http_call_run(
    struct http_call *call, struct session *session, struct request *request)
{
	if (request->class == REQUEST_LOCAL)
		return run_local(call, request);
	switch (call->target.resource) {
	case HTTP_RESOURCE_KEY:
		return request->class == REQUEST_READ
		    ? run_get(call, request)
		    : run_write(call, request);
	case HTTP_RESOURCE_KEYS:
		return call->http->verb == HTTP_VERB_DELETE
		    ? run_sweep(call, session, request)
		    : run_list(call, request);
	case HTTP_RESOURCE_WATCH:
		return run_watch(call, session, request);
	case HTTP_RESOURCE_TRACE:
		return http_trace_run(call, session, request);
	case HTTP_RESOURCE_BROWSE:
		return http_browse_run(call, request);
	default:
		return request->class == REQUEST_READ
		    ? run_reads(call, request)
		    : queue(call, request, call->batch.commands,
			  call->batch.count);
	}
}
