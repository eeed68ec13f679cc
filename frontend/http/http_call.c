#include "frontend/http/http_call.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/engine/types/json/value_json.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/tally.h"
#include "frontend/http/http_bridged.h"
#include "frontend/http/http_browse.h"
#include "frontend/http/message/http_conditions.h"
#include "frontend/http/http_console.h"
#include "frontend/http/writes/http_edit.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/http/writes/http_pending.h"
#include "frontend/http/message/http_redirect.h"
#include "frontend/http/message/http_route_table.h"
#include "frontend/http/writes/http_staged.h"
#include "frontend/http/writes/http_sweep.h"
#include "frontend/http/http_trace.h"
#include "frontend/http/message/http_path.h"
#include "frontend/http/reads/http_watch.h"
#include "frontend/http/openapi.h"
#include "frontend/write_client/write_client.h"

/* Values that one reply to many reads may carry. */
#define VALUES_BYTES_MAX (16u << 20)
/* Does not count toward that limit, so the longest string can be read. */
#define RESULTS_START "{\"results\":["

const struct http_bridged_routes *http_bridged_routes;

/* Responds with the call's problem. */
static enum answer
reply_problem(struct http_call *call, struct request *request)
{
	unsigned status = call->problem.status;
	bool is_too_large = status == 413 || status == 414 || status == 431;

	call->reply.names_error = http_path_is_command(call->http->target);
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
	if (call->bridged != NULL)
		http_bridged_routes->close_call(call->bridged);
	if (call->subscription != NULL)
		http_bridged_routes->subscription.close(call->subscription);
	http_browse_close(call->browse);
	http_edit_close(call->edit);
	http_list_close(call->list);
	http_staged_close(call->staged);
	http_sweep_close(call->sweep);
	http_watch_close(call->watch);
	http_trace_close(call->trace);
	http_batch_deinit(&call->batch);
	mem_free(call->ops);
}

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
	call->reply.is_download = call->target.is_raw;
	call->reply.is_raw =
	    call->target.is_raw || http_request_wants_raw(call->http);
	if (UNLIKELY(call->reply.is_raw && !value_type_is_string(entry.type))) {
		http_problem_set_field(&call->problem, 409, "key",
		    "the value is a %s, which has no raw representation: "
		    "request application/json from /-/kv/{key}",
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

static inline struct http_pending
make_pending(const struct http_call *call)
{
	return (struct http_pending){.is_old = call->reply.is_old,
	    .closes = call->reply.closes,
	    .is_raw = call->reply.is_raw,
	    .is_doubtful = call->reply.is_doubtful,
	    .is_field = call->target.field.data != NULL,
	    .is_creation =
		call->http->fields[HTTP_FIELD_IF_NONE_MATCH].data != NULL};
}

static __attribute__((noinline)) enum answer
run_staged(struct http_call *call, struct request *request,
    const struct http_staged_items *items)
{
	const struct http_pending pending = make_pending(call);

	call->staged =
	    http_staged_start(items, call->session, &call->tools->tags);
	if (call->staged == NULL)
		return refuse_large(
		    call, request, items->commands, items->count);
	memcpy(request->write.note, &pending, sizeof(pending));
	/* The client's next write must not be applied before this one. */
	request->is_pause = !request->is_last;
	request->is_last = true;
	return ANSWER_SUBMITTED;
}

/* Puts the commands into the batch as one group. */
static enum answer
queue(struct http_call *call, struct request *request,
    const struct command *commands, size_t count)
{
	struct http_pending pending = make_pending(call);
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
	answer = UNLIKELY(call->put.parts.size > 0)
	    ? run_staged(call, request,
		  &(struct http_staged_items){
		      &call->put.command, &call->put.parts, 1})
	    : queue(call, request, &call->put.command, 1);
	/* It runs again where the batch had no room for it. */
	if (answer != ANSWER_FULL)
		arena_deinit(&call->tools->arena);
	return answer;
}

static enum answer
run_writes(struct http_call *call, struct request *request)
{
	const struct http_batch *batch = &call->batch;

	if (batch->parts == NULL)
		return queue(call, request, batch->commands, batch->count);
	return run_staged(call, request,
	    &(struct http_staged_items){
		batch->commands, batch->parts, batch->count});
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
	buffer_printf(body, ",\"found\":true");
	http_reply_etag(body, ',', entry->sequence);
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

static enum answer
run_edit(
    struct http_call *call, struct session *session, struct request *request)
{
	const struct http_pending pending = {.is_edit = true,
	    .is_old = call->reply.is_old,
	    .closes = call->reply.closes};

	if (request->class == REQUEST_READ)
		return ANSWER_WRITES;
	http_edit_start(
	    call->edit, session, &call->tools->store, &call->tools->tags);
	memcpy(request->write.note, &pending, sizeof(pending));
	/* The client's next request waits, since it would replace the edit. */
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
	    "{\"keys\":\"-/keys\",\"description\":\"-/openapi.json\","
	    "\"console\":\"-/\"}\n";

	if (call->http->verb == HTTP_VERB_OPTIONS)
		http_reply_options(
		    &call->reply, http_route_table_methods(&call->target));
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
		return http_call_is_bridged(call)
		    ? http_bridged_routes->run(call, request)
		    : run_local(call, request);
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
	case HTTP_RESOURCE_EDIT:
		return run_edit(call, session, request);
	case HTTP_RESOURCE_BRIDGED:
		return http_bridged_routes->run(call, request);
	default:
		return request->class == REQUEST_READ
		    ? run_reads(call, request)
		    : run_writes(call, request);
	}
}
