/*
 * The notes have a byte that is set if the client wants base64. In a pipeline
 * an item follows for each command: its refusal, or nothing if it was sent.
 */
#include "frontend/http/bridge/command_routes.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "frontend/http/bridge/command_body.h"
#include "frontend/http/bridge/command_filter.h"
#include "frontend/http/bridge/command_path.h"
#include "frontend/http/bridge/reply_scanner.h"
#include "common/protocols/resp/reply_json.h"
#include "common/protocols/resp/resp_writer.h"

/* A refusal fails the whole request. */
static bool
add_command(void *context, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	struct bridged_call *bridged = context;

	if (command_filter_allows(words, count, &bridged->notes))
		return bridged_add(bridged, words, count, problem);
	bridged->failure = STATUS_OK;
	return bridged_check(
	    bridged, text_behind(buffer_slice(&bridged->notes), 1), problem);
}

/* Clients put unrelated calls into one pipeline, so only the one call fails. */
static bool
add_to_pipeline(void *context, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	struct bridged_call *bridged = context;
	struct buffer refusal = {0};
	bool is_allowed = command_filter_allows(words, count, &refusal);

	if (is_allowed && !bridged_add(bridged, words, count, problem))
		return false;
	varint_sized_append(&bridged->notes, buffer_slice(&refusal));
	buffer_deinit(&refusal);
	return true;
}

static void
skip_in_pipeline(void *context, const struct http_problem *problem)
{
	struct bridged_call *bridged = context;
	struct buffer refusal = {0};

	resp_write_error(&refusal, "ERR %s", problem->detail);
	varint_sized_append(&bridged->notes, buffer_slice(&refusal));
	buffer_deinit(&refusal);
}

static bool
build_commands(struct bridged_call *bridged, struct http_call *call)
{
	struct slice encoding = call->http->fields[HTTP_FIELD_UPSTASH_ENCODING];
	bool is_pipeline = bridged->route == &pipeline_route;

	if (encoding.size > 0 && !slice_is_word(encoding, "base64"))
		return http_problem_set_field(&call->problem, 400,
		    "Upstash-Encoding", "Upstash-Encoding must be base64");
	buffer_append_byte(&bridged->notes, encoding.size > 0);
	bridged->head.is_transaction = bridged->route == &transaction_route;
	bridged_begin(bridged, SLICE_EMPTY);
	if (call->target.route == HTTP_BRIDGED_PATH)
		return command_path_decode(&call->target, call->http->body,
		    add_command, bridged, &call->problem);
	return command_body_decode(call->http->body,
	    bridged->route != &command_route,
	    is_pipeline ? add_to_pipeline : add_command,
	    is_pipeline ? skip_in_pipeline : NULL, bridged, &call->problem);
}

static bool
wants_base64(const struct bridged_call *bridged)
{
	return buffer_slice(&bridged->notes).data[0] != 0;
}

static bool
respond_to_command(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	if (!bridged_check(bridged, replies, problem) ||
	    !bridged_check_size(replies, wants_base64(bridged), problem))
		return false;
	reply_json_append(
	    bridged_body(bridged), replies, wants_base64(bridged));
	return bridged_send_body(bridged, reply);
}

static void
append_item(struct buffer *body, struct slice item, bool is_base64)
{
	size_t limit = bridge_reply_bytes_max();
	size_t room = limit > buffer_size(body) ? limit - buffer_size(body) : 0;
	struct buffer error = {0};

	if (item.size > REPLY_KEPT_BYTES &&
	    !reply_json_fits(item, is_base64, room)) {
		reply_substitute_append(&error, item);
		item = buffer_slice(&error);
	}
	reply_json_append(body, item, is_base64);
	buffer_deinit(&error);
}

static bool
respond_with_list(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	struct slice refusals = text_behind(buffer_slice(&bridged->notes), 1);
	struct buffer *body = bridged_body(bridged);

	while (replies.size > 0 || refusals.size > 0) {
		struct slice item = SLICE_EMPTY;

		if (!varint_sized_take(&refusals, &item) || item.size == 0)
			CHECK(resp_reply_take(&replies, &item));
		buffer_append_byte(body, buffer_size(body) == 0 ? '[' : ',');
		append_item(body, item, wants_base64(bridged));
	}
	buffer_append_byte(body, ']');
	return bridged_send_body(bridged, reply);
}

/* Returns true, with the problem, if one other shard has all the keys. */
static bool
is_redirected(struct bridged_call *bridged, struct slice replies,
    struct http_problem *problem)
{
	unsigned shard = 0;
	struct slice item;

	while (resp_reply_take(&replies, &item)) {
		if (bridged_check(bridged, item, problem) ||
		    problem->redirect == NULL ||
		    (shard != 0 && problem->redirect->shard != shard))
			return false;
		shard = problem->redirect->shard;
	}
	return shard != 0;
}

static bool
respond_to_pipeline(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	return !is_redirected(bridged, replies, problem) &&
	    respond_with_list(bridged, replies, reply, problem);
}

const struct bridged_route command_route = {build_commands, respond_to_command};
const struct bridged_route pipeline_route = {
    build_commands, respond_to_pipeline};
const struct bridged_route transaction_route = {
    build_commands, respond_with_list};
