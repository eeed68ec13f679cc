#include "frontend/http/bridge/bridged_call.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/http/message/http_page.h"
#include "frontend/http/writes/http_pending.h"
#include "frontend/http/message/http_redirect.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/http/bridge/command_filter.h"
#include "frontend/http/bridge/error_status.h"
#include "frontend/http/bridge/reply_scanner.h"
#include "common/protocols/resp/reply_json.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/http/message/http_path.h"
#include "frontend/write_client/write_client.h"

/* The size of each buffer that a session keeps between its requests. */
#define KEPT_BYTES 8192U

/* How often "If-Match: *" is tried. Only a deletion aborts it. */
#define CONFLICTS_MAX 32U

/* Building the request */

static void
append_command(
    struct bridged_call *bridged, const struct slice *words, uint32_t count)
{
	resp_write_command(&bridged->exchange.request, words, count);
	bridged->exchange.command_count++;
}

static void
append_setup(struct bridged_call *bridged, const char *name, struct slice word)
{
	const struct slice words[] = {slice_of_string(name), word};

	append_command(bridged, words, word.size > 0 ? 2 : 1);
	bridged->setup_count++;
}

void
bridged_begin(struct bridged_call *bridged, struct slice key)
{
	struct bridge_head *head = &bridged->head;
	char digits[DECIMAL_BYTES_MAX];

	if (head->condition != BRIDGE_ALWAYS) {
		head->is_transaction = true;
		/* A 412 must not rest on a state that lacks a write. */
		head->consistency = CONSISTENCY_QUORUM;
	}
	bridge_head_encode(&bridged->exchange.request, head);
	if (head->database != 0)
		append_setup(bridged, "SELECT",
		    slice_of(digits, decimal_format(head->database, digits)));
	if (head->condition != BRIDGE_ALWAYS)
		append_setup(bridged, "WATCH", key);
	if (head->is_transaction)
		append_setup(bridged, "MULTI", SLICE_EMPTY);
}

static void
join_slot(
    struct bridged_call *bridged, const struct slice *words, uint32_t count)
{
	const struct resp_call call = {.command = resp_command_of(words, count),
	    .arguments = words,
	    .count = count,
	    .database = bridged->head.database};

	if (resp_command_takes(call.command, count))
		bridged->slot =
		    slot_join(bridged->slot, resp_shard_slot(&call));
}

bool
bridged_add(struct bridged_call *bridged, const struct slice *words,
    uint32_t count, struct http_problem *problem)
{
	struct bridge_exchange *exchange = &bridged->exchange;
	size_t limit = front_command_bytes_max(exchange->session->front);
	size_t before = buffer_size(&exchange->request);

	append_command(bridged, words, count);
	/* The TCP worker would close the connection. */
	if (buffer_size(&exchange->request) - before > limit) {
		exchange->request.end = exchange->request.start + before;
		exchange->command_count--;
		return http_problem_set_limit(
		    problem, 413, "body", "a command", limit);
	}
	if (bridged->head.is_transaction)
		join_slot(bridged, words, count);
	/* The reply is QUEUED, and the result is part of that of EXEC. */
	bridged->setup_count += bridged->head.is_transaction;
	exchange->only_reads &= command_filter_only_reads(words, count);
	bridged->runs_script |= command_filter_runs_script(words, count);
	return true;
}

static void
clear_request(struct bridged_call *bridged)
{
	buffer_clear(&bridged->exchange.request, KEPT_BYTES);
	buffer_clear(&bridged->exchange.replies, KEPT_BYTES);
	buffer_clear(&bridged->notes, KEPT_BYTES);
	buffer_clear(&bridged->target, KEPT_BYTES);
}

/* Returns true if a watched key has changed, but may still exist. */
static bool
should_repeat(struct bridged_call *bridged)
{
	struct slice replies = buffer_slice(&bridged->exchange.replies);
	struct slice reply;

	if (bridged->head.condition != BRIDGE_IF_PRESENT ||
	    bridged->exchange.error.code != STATUS_OK)
		return false;
	for (uint32_t i = 0; i <= bridged->setup_count; i++)
		CHECK(resp_reply_take(&replies, &reply));
	return slice_equal(reply, slice_of_string("*-1\r\n")) &&
	    ++bridged->conflict_count < CONFLICTS_MAX;
}

static void
on_done(struct bridge_exchange *exchange)
{
	struct bridged_call *bridged = (struct bridged_call *)exchange;
	struct write_result result = {.outcome = WRITE_EVALUATED};

	if (should_repeat(bridged)) {
		bridge_start(bridged->tools->bridge, exchange);
		return;
	}
	if (exchange->error.code != STATUS_OK)
		result = (struct write_result){.outcome = exchange->may_have_run
			? WRITE_UNKNOWN
			: WRITE_NOT_APPLIED,
		    .status = exchange->error.code,
		    .reason = exchange->error.text};
	session_fill_reply(exchange->session, bridged->reply_number, &result);
}

struct bridge_head
bridged_head(const struct session *session, struct stream_client *client)
{
	struct identity_login login = identity_describe(&session->identity);

	if (client->peer[0] == '\0') {
		stream_peer(session->stream, client->peer);
		client->network = stream_network(session->stream);
	}
	return (struct bridge_head){.is_operator = login.is_operator,
	    .is_certified = login.is_certified,
	    .user = login.user,
	    .secret = login.secret,
	    .peer = slice_of_string(client->peer),
	    .network = client->network};
}

static struct bridged_call *
create_call(const struct http_call *call)
{
	struct bridged_call *bridged = mem_new(sizeof(*bridged));

	bridged->exchange.session = call->session;
	bridged->exchange.on_done = on_done;
	bridged->tools = call->tools;
	return bridged;
}

static void
reset_call(struct bridged_call *bridged, const struct http_call *call,
    const struct request *request)
{
	bridged->head = bridged_head(call->session, &bridged->client);
	bridged->head.consistency = request->consistency;
	bridged->head.database = call->target.database;
	bridged->verb = call->http->verb;
	buffer_append_slice(&bridged->target, call->http->target);
	bridged->declines_redirects =
	    http_request_declines_redirects(call->http);
	bridged->reply_number = session_next_reply(call->session);
	bridged->setup_count = bridged->conflict_count = 0;
	bridged->slot = SLOT_NONE;
	bridged->runs_script = false;
	bridged->exchange.command_count = 0;
	bridged->exchange.only_reads = true;
	bridged->exchange.is_status = false;
}

enum answer
bridged_call_run(const struct bridged_route *route, struct http_call *call,
    struct request *request)
{
	const struct http_pending pending = {
	    .is_old = call->reply.is_old, .closes = call->reply.closes};
	struct bridged_call *bridged;

	if (call->bridged == NULL)
		call->bridged = create_call(call);
	bridged = call->bridged;
	bridged->route = route;
	reset_call(bridged, call, request);
	if (!route->build(bridged, call)) {
		enum answer answer = http_call_refuse(call, request);

		clear_request(bridged);
		return answer;
	}
	bridged->exchange.ends_with_exec = bridged->head.is_transaction;
	if (bridged->head.is_transaction)
		append_command(
		    bridged, &(struct slice){(uint8_t *)"EXEC", 4}, 1);
	buffer_append_slice(
	    &bridged->exchange.request, slice_of_string(BRIDGE_END));
	bridge_start(call->tools->bridge, &bridged->exchange);
	memcpy(request->write.note, &pending, sizeof(pending));
	/* The TCP worker charges the commands to their user. */
	request->is_uncharged = true;
	/* The client's next request waits, since it must see this one. */
	request->is_pause = !request->is_last;
	request->is_last = true;
	return ANSWER_SUBMITTED;
}

/* The response */

/*
 * A script can return any error after it has written. The node's own refusals
 * come with a failure status, or say that nothing was applied.
 */
static bool
may_be_from_script(const struct bridged_call *bridged, struct slice error)
{
	static const char refusal[] = "not applied";

	return bridged->runs_script && bridged->failure == STATUS_OK &&
	    memmem(error.data, error.size, refusal, strlen(refusal)) == NULL;
}

bool
bridged_check(struct bridged_call *bridged, struct slice replies,
    struct http_problem *problem)
{
	struct session *session = bridged->exchange.session;
	struct http_redirect *redirect = &bridged->tools->redirect;
	struct resp_token error;
	int slot;

	if (!resp_reply_expect(&replies, '-', &error))
		return true;
	error_status_set(problem, error.text, bridged->failure);
	if (problem->outcome == HTTP_OUTCOME_APPLIED)
		problem->limit = bridge_reply_bytes_max();
	else if (problem->outcome == HTTP_OUTCOME_NOT_APPLIED &&
	    may_be_from_script(bridged, error.text))
		problem->outcome = HTTP_OUTCOME_NONE;
	slot = error_status_moved_slot(error.text);
	/* Without shards, the error is one that a script has made up. */
	if (slot < 0 || !session->front->is_sharded)
		return false;
	/* No shard would run it, and each would redirect it to another. */
	if (bridged->slot == SLOT_SEVERAL || bridged->slot == SLOT_EVERY) {
		error_status_set(
		    problem, slice_of_string(RESP_ERROR_CROSS_SLOT), STATUS_OK);
	} else {
		redirect->target =
		    http_path_origin_form(buffer_slice(&bridged->target));
		http_redirect_to_slot(session, slot, redirect, problem);
		if (problem->redirect != NULL && bridged->declines_redirects)
			problem->status = 421;
	}
	problem->outcome = HTTP_OUTCOME_NOT_APPLIED;
	return false;
}

bool
bridged_check_size(
    struct slice reply, bool is_base64, struct http_problem *problem)
{
	if (reply_json_fits(reply, is_base64, bridge_reply_bytes_max()))
		return true;
	error_status_set(
	    problem, slice_of_string(REPLY_TOO_LARGE_ERROR), STATUS_OK);
	problem->limit = bridge_reply_bytes_max();
	return false;
}

struct buffer *
bridged_body(struct bridged_call *bridged)
{
	buffer_clear(&bridged->tools->aside, HTTP_PAGE_BYTES);
	return &bridged->tools->aside;
}

bool
bridged_send_body(struct bridged_call *bridged, const struct http_reply *reply)
{
	struct buffer *body = &bridged->tools->aside;

	/* Otherwise the copy below would be the third. */
	buffer_clear(&bridged->exchange.replies, KEPT_BYTES);
	buffer_append_byte(body, '\n');
	http_reply_body(reply, buffer_slice(body));
	buffer_clear(body, HTTP_PAGE_BYTES);
	return true;
}

/* Removes the reply to BRIDGE_END, which is a line. */
static struct slice
cut_end(struct bridged_call *bridged)
{
	struct slice replies = buffer_slice(&bridged->exchange.replies);
	const uint8_t *colon = memrchr(replies.data, ':', replies.size);
	size_t size = (size_t)(colon - replies.data);
	struct slice end = text_behind(replies, size);
	struct resp_token status;

	CHECK(resp_reply_expect(&end, ':', &status));
	bridged->failure = (enum status)status.number;
	return slice_of(replies.data, size);
}

/* Replaces the reply to EXEC with its elements. */
static bool
open_transaction(struct bridged_call *bridged, struct slice *replies,
    struct http_problem *problem)
{
	if (!bridged_check(bridged, *replies, problem))
		return false;
	if (resp_reply_open_array(replies))
		return true;
	if (bridged->conflict_count == 0)
		return http_problem_set(
		    problem, 412, "the condition is not met");
	http_problem_set(problem, 503, "other clients keep changing the key");
	problem->outcome = HTTP_OUTCOME_NOT_APPLIED;
	return false;
}

static bool
respond_to_replies(struct bridged_call *bridged, const struct http_reply *reply,
    struct http_problem *problem)
{
	struct slice replies = cut_end(bridged);
	struct slice setup;

	for (uint32_t i = 0; i < bridged->setup_count; i++) {
		CHECK(resp_reply_take(&replies, &setup));
		if (!bridged_check(bridged, setup, problem))
			return false;
	}
	return (!bridged->head.is_transaction ||
		   open_transaction(bridged, &replies, problem)) &&
	    bridged->route->respond(bridged, replies, reply, problem);
}

static void
set_failure(const struct bridged_call *bridged,
    const struct write_result *result, struct http_problem *problem)
{
	if (result->status == STATUS_LIMITED) {
		http_problem_set(problem, 409, "%s", result->reason);
		problem->limit = bridge_reply_bytes_max();
		problem->outcome = HTTP_OUTCOME_UNKNOWN;
	} else if (bridged->exchange.only_reads) {
		http_problem_set(problem, 503, "%s", result->reason);
	} else {
		http_result_problem(problem, result);
	}
}

void
bridged_call_reply(struct bridged_call *bridged,
    const struct write_result *result, struct http_reply *reply)
{
	struct http_problem problem;
	bool has_responded = false;

	reply->is_head = bridged->verb == HTTP_VERB_HEAD;
	reply->names_error =
	    http_path_is_command(buffer_slice(&bridged->target));
	/* A worker that exits gives up on its pending requests. */
	bridge_cancel(bridged->tools->bridge, &bridged->exchange);
	if (result->outcome == WRITE_EVALUATED)
		has_responded = respond_to_replies(bridged, reply, &problem);
	else
		set_failure(bridged, result, &problem);
	if (!has_responded) {
		if (bridged->exchange.only_reads)
			problem.outcome = HTTP_OUTCOME_NONE;
		http_reply_problem(reply, &problem);
	}
	clear_request(bridged);
}

void
bridged_call_close(struct bridged_call *bridged)
{
	buffer_deinit(&bridged->exchange.request);
	buffer_deinit(&bridged->exchange.replies);
	buffer_deinit(&bridged->notes);
	buffer_deinit(&bridged->target);
	mem_free(bridged);
}
