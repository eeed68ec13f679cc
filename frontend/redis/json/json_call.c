#include "frontend/redis/json/json_call.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/memory_budget.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_number.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/transactions/document_route.h"
#include "frontend/redis/commands/resp_staged.h"
#include "common/protocols/resp/resp_writer.h"

#define STEPS_MAX (1 << 24)

/*
 * A path in a large document gets more. An array of digits has a value in every
 * second byte, and an edit with a filter takes up to 12 steps for each.
 */
#define STEPS_PER_BYTE 6U

/*
 * Beyond these, a read leaves the frontend for a script worker. The reads of a
 * pipeline share the steps.
 */
#define FRONTEND_STEPS_MAX (1 << 16)
#define FRONTEND_REPLY_BYTES_MAX (4U << 20)

void
json_begin(struct json_call *json, struct resp_call *call)
{
	size_t mark = buffer_size(call->out);

	*json = (struct json_call){.call = call,
	    .budget = {call->may_move ? FRONTEND_STEPS_MAX : STEPS_MAX,
		call->staging != NULL ? call->staging->is_stopped : NULL, NULL},
	    .steps_max = STEPS_MAX,
	    .reply = {.out = call->out,
		.size_max = mark +
		    memory_budget(BUDGET_DOCUMENTS, RESP_REPLY_BYTES_MAX)},
	    .mark = mark};
}

void
json_renew_budget(struct json_call *json)
{
	if (json->budget.is_stopped == NULL || json->budget.steps < 0)
		return;
	json->steps_max =
	    (int64_t)u64_max(STEPS_MAX, STEPS_PER_BYTE * json->document.size);
	json->budget.steps = json->steps_max;
}

static void
discard_reply(struct json_call *json)
{
	json->call->out->end = json->call->out->start + json->mark;
}

bool
json_is_within_limits(struct json_call *json)
{
	return !document_is_exhausted(&json->budget) &&
	    document_print_fits(&json->reply, 0);
}

enum answer
json_end(struct json_call *json)
{
	struct resp_call *call = json->call;

	arena_deinit(&json->path_memory);
	buffer_deinit(&json->operand);
	if (json->has_scanned)
		call->session->work.path_steps = FRONTEND_STEPS_MAX -
		    (json->budget.steps > 0 ? (uint32_t)json->budget.steps : 0);
	if (json->is_queued)
		return ANSWER_QUEUED;
	if (json->is_unread && call->command->route == ROUTE_READ)
		return resp_unread(call);
	if (json_is_within_limits(json))
		return ANSWER_REPLIED;
	discard_reply(json);
	call->moves = call->may_move;
	if (call->moves)
		return ANSWER_WRITES;
	if (json->reply.is_full)
		return resp_refuse_limit(call,
		    "ERR the reply would have over %zu bytes",
		    json->reply.size_max - json->mark);
	if (json->budget.regex_problem != NULL)
		return resp_refuse_limit(call, "ERR the regular expression %s",
		    json->budget.regex_problem);
	if (json->budget.steps >= 0)
		return resp_refuse_limit(call,
		    "ERR the command takes too much time (scripts.timeout)");
	return resp_refuse_limit(call,
	    "ERR the path exceeds the limit of %" PRId64 " steps",
	    json->steps_max);
}

bool
json_reject(struct json_call *json, const char *error)
{
	discard_reply(json);
	return resp_reject(json->call, "%s", error);
}

bool
json_fail(struct json_call *json, const struct error *err)
{
	discard_reply(json);
	json->call->hit_limit = err->code == STATUS_LIMITED;
	return resp_reject(json->call, "ERR %s", err->text);
}

bool
json_reply_null(struct json_call *json)
{
	discard_reply(json);
	resp_write_null(json->call->out, resp_protocol(json->call));
	return false;
}

bool
json_reject_option(struct json_call *json, uint32_t index)
{
	struct slice option = json->call->arguments[index];

	if (resp_is_word(option, "format"))
		return json_reject(
		    json, "ERR the option FORMAT is not supported");
	if (resp_is_word(option, "fpha"))
		return json_reject(
		    json, "ERR the option FPHA is not supported");
	return json_reject(json, RESP_ERROR_SYNTAX);
}

bool
json_check_count(struct json_call *json, uint32_t count_max)
{
	if (json->call->count <= count_max)
		return true;
	(void)resp_refuse_count(json->call);
	return false;
}

bool
json_take_path(struct json_call *json, uint32_t index)
{
	const struct resp_call *call = json->call;
	struct slice text =
	    index < call->count ? call->arguments[index] : slice_of_string(".");
	struct error err;

	json_renew_budget(json);
	arena_clear(&json->path_memory);
	if (document_path_parse(text, &json->path_memory, &json->path, &err) !=
	    STATUS_OK)
		return json_fail(json, &err);
	/* Parsing costs about a step for each byte. */
	return document_spend(&json->budget, text.size * DOCUMENT_STEP_BYTES);
}

bool
json_take_value(struct json_call *json, uint32_t index)
{
	struct error err;

	return document_compact(json->call->arguments[index], &json->operand,
		   &err) == STATUS_OK ||
	    json_fail(json, &err);
}

/* Returns false as resp_look_up() does. */
static bool
read_document(struct json_call *json, uint32_t index, bool skips_other_types)
{
	struct resp_call *call = json->call;
	struct tcp_entry entry;
	enum value_type type;
	struct error err;

	if (!resp_look_up(call, index, &entry, &json->is_found))
		return false;
	if (!json->is_found)
		return true;
	if (entry.type != (enum value_type)VALUE_JSON) {
		json->is_found = false;
		return skips_other_types || resp_reject(call, RESP_ERROR_TYPE);
	}
	if (value_complete(call->store, &entry, SIZE_MAX, false,
		&call->task->whole, &err) != STATUS_OK)
		return resp_ordered_fail(call, index, &err);
	return opaque_open(entry.value, &type, &json->document) ||
	    resp_reject_limit(call, RESP_ERROR_DAMAGED);
}

static bool
look_up(struct json_call *json, uint32_t index, bool skips_other_types)
{
	struct resp_call *call = json->call;
	struct batch_builder *batch = call->batch;
	size_t written = buffer_size(call->out);
	struct slice error;

	/* A write reads the overlay, which has its transaction's writes. */
	if (call->command->route != ROUTE_READ)
		call->batch = NULL;
	json->is_unread = !read_document(json, index, skips_other_types);
	call->batch = batch;
	json_renew_budget(json);
	if (!json->is_unread || written == json->mark)
		return !json->is_unread;
	/* The error replaces the reply for the command's earlier keys. */
	error = text_behind(buffer_slice(call->out), written);
	discard_reply(json);
	memmove(call->out->data + call->out->end, error.data, error.size);
	buffer_commit(call->out, error.size);
	return false;
}

bool
json_look_up(struct json_call *json, uint32_t index)
{
	return look_up(json, index, false);
}

bool
json_look_up_or_skip(struct json_call *json, uint32_t index)
{
	return look_up(json, index, true);
}

bool
json_may_scan(struct json_call *json)
{
	struct resp_call *call = json->call;

	if (!call->may_move)
		return true;
	if (!json->has_scanned)
		json->budget.steps -=
		    turn_work_update(&call->session->work)->path_steps;
	json->has_scanned = true;
	json->reply.size_max = json->mark + FRONTEND_REPLY_BYTES_MAX;
	if (json->document.size > DOCUMENT_FRONTEND_BYTES_MAX)
		json->budget.steps = -1;
	return json_is_within_limits(json);
}

static void
insert_header(struct buffer *out, size_t start, char type, size_t number)
{
	char header[DECIMAL_BYTES_MAX + 3] = {type};
	size_t size = 1 + decimal_format((int64_t)number, header + 1);
	size_t moved = buffer_size(out) - start;
	uint8_t *at;

	header[size++] = '\r';
	header[size++] = '\n';
	at = buffer_reserve(out, size) - moved;
	memmove(at + size, at, moved);
	memcpy(at, header, size);
	buffer_commit(out, size);
}

void
json_wrap_array(struct json_call *json, size_t start, size_t count)
{
	insert_header(json->call->out, start, '*', count);
}

void
json_wrap_bulk(struct json_call *json, size_t start)
{
	struct buffer *out = json->call->out;

	insert_header(out, start, '$', buffer_size(out) - start);
	buffer_append(out, "\r\n", 2);
}

void
json_write_number(struct json_call *json, struct slice number)
{
	struct resp_call *call = json->call;
	int64_t integer;

	if (decimal_parse(number, &integer)) {
		resp_write_integer(call->out, integer);
		return;
	}
	(void)document_spend(&json->budget, DOCUMENT_DOUBLE_BYTES);
	resp_write_double(
	    call->out, resp_protocol(call), document_to_double(number));
}
