/*
 * The notes of a read have a byte if its path can match several values, and
 * those of a write if it has "If-None-Match: *".
 */
#include "frontend/http/bridge/document_routes.h"

#include "common/base/check.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_edit.h"
#include "common/engine/document/document_path.h"
#include "common/engine/document/document_value.h"
#include "frontend/http/message/http_conditions.h"

static bool
is_read(enum http_verb verb)
{
	return verb == HTTP_VERB_GET || verb == HTTP_VERB_HEAD;
}

static bool
parse_conditions(struct bridged_call *bridged, struct http_call *call)
{
	struct command command = {0};

	/* A part has no tag, so no cached copy is ever confirmed. */
	if (is_read(bridged->verb) &&
	    call->http->fields[HTTP_FIELD_IF_MATCH].data == NULL)
		return true;
	if (!http_conditions_take(call->http, &command, &call->problem))
		return false;
	bridged->head.sequence = command.sequence;
	if ((command.flags & COMMAND_IF_SEQUENCE) != 0)
		bridged->head.condition = BRIDGE_IF_SEQUENCE;
	if ((command.flags & COMMAND_IF_PRESENT) != 0)
		bridged->head.condition = BRIDGE_IF_PRESENT;
	if ((command.flags & COMMAND_IF_ABSENT) == 0)
		return true;
	if (!is_read(bridged->verb))
		buffer_append_byte(&bridged->notes, 1);
	/* For a PUT it concerns the path, as it does with ?field=. */
	if (bridged->verb != HTTP_VERB_PUT)
		bridged->head.condition = BRIDGE_IF_ABSENT;
	return true;
}

/* Finds the value in {"json": VALUE}. jansson would alter its numbers. */
static bool
open_envelope(struct http_call *call, struct slice *value)
{
	struct buffer *text = bridged_body(call->bridged);
	struct document_cursor members;
	struct document_item member;
	struct error err;

	if (document_compact(call->http->body, text, &err) != STATUS_OK)
		return http_problem_set_field(&call->problem,
		    err.code == STATUS_LIMITED ? 413 : 400, "body", "%s",
		    err.text);
	members = document_items(buffer_slice(text));
	if (!document_next(&members, &member) ||
	    !slice_equal(member.name, slice_of_string("\"json\"")) ||
	    document_advance(&members, 1) > 0)
		return http_problem_set_field(&call->problem, 400, "body",
		    "with a path, the body must be {\"json\": VALUE}");
	*value = member.value;
	return true;
}

static bool
normalize_path(struct http_call *call, struct slice *path)
{
	struct buffer *text = bridged_body(call->bridged);
	bool is_singular;
	struct error err;

	if (document_path_normalize(*path, text, &is_singular, &err) !=
	    STATUS_OK)
		return http_problem_set_field(
		    &call->problem, 400, "path", "%s", err.text);
	if (!is_singular)
		buffer_append_byte(&call->bridged->notes, 1);
	*path = buffer_slice(text);
	return true;
}

static bool
build_document(struct bridged_call *bridged, struct http_call *call)
{
	struct slice words[] = {slice_of_string("JSON.GET"), call->target.key,
	    call->target.path, call->http->body, slice_of_string("NX")};
	uint32_t count = 3;

	if (!parse_conditions(bridged, call))
		return false;
	if (bridged->verb == HTTP_VERB_PUT) {
		if (!open_envelope(call, &words[3]))
			return false;
		words[0] = slice_of_string("JSON.SET");
		count = buffer_size(&bridged->notes) > 0 ? 5 : 4;
	} else if (bridged->verb == HTTP_VERB_PATCH) {
		words[0] = slice_of_string("JSON.MERGE");
		words[4] = slice_of_string("DROPNULLS");
		count = document_patch_may_delete(words[3]) ? 5 : 4;
	} else if (bridged->verb == HTTP_VERB_DELETE) {
		words[0] = slice_of_string("JSON.DEL");
	} else if (!normalize_path(call, &words[2])) {
		return false;
	}
	bridged_begin(bridged, call->target.key);
	return bridged_add(bridged, words, count, &call->problem);
}

static bool
refuse_path(struct http_problem *problem)
{
	return http_problem_set_field(
	    problem, 404, "path", "the path matches nothing");
}

/* Only "json" can be written back, so a list of matches has another name. */
static bool
respond_to_read(struct bridged_call *bridged, const struct resp_token *result,
    const struct http_reply *reply, struct http_problem *problem)
{
	bool is_singular = buffer_size(&bridged->notes) == 0;
	struct document_item match = {.value = result->text};
	struct buffer *body;

	if (result->number < 0)
		return http_problem_set_field(problem, 404, "key",
		    "there is no such key, or it has expired");
	if (is_singular) {
		struct document_cursor matches = document_items(result->text);

		if (!document_next(&matches, &match))
			return refuse_path(problem);
	}
	body = bridged_body(bridged);
	buffer_printf(body, "{\"%s\":", is_singular ? "json" : "matches");
	buffer_append_slice(body, match.value);
	buffer_append_byte(body, '}');
	return bridged_send_body(bridged, reply);
}

static bool
respond_to_document(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	bool is_creation = buffer_size(&bridged->notes) > 0;
	struct resp_token result;

	if (!bridged_check(bridged, replies, problem))
		return false;
	CHECK(resp_reply_next(&replies, &result) == RESP_READ_OK);
	if (is_read(bridged->verb))
		return respond_to_read(bridged, &result, reply, problem);
	if (result.type == '+' || result.number > 0) {
		http_reply_empty(reply, is_creation ? 201 : 204, 0);
		return true;
	}
	if (is_creation && bridged->verb == HTTP_VERB_PUT)
		return http_problem_set(problem, 412,
		    "the path already has a value, or has no parent");
	return refuse_path(problem);
}

const struct bridged_route document_route = {
    build_document, respond_to_document};
