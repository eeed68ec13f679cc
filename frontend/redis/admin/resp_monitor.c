#include "frontend/redis/admin/resp_monitor.h"

#include <string.h>

#include "common/codec/append.h"
#include "common/handover/state_coder.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/core/bus.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/trace/trace_words.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

/* More than CLIENT TRACE has, without repeating one. */
#define OPTIONS_MAX 32u

bool
resp_describe(struct session *session, const struct request *request,
    struct trace_words *words)
{
	const struct resp *resp = session->protocol_state;
	const struct resp_call *call = &resp->call;
	const struct resp_command *command = call->command;
	struct resp_keys keys;

	/* A failed login is shown, although it counts as denied. */
	if (command == NULL || (command->flags & CMD_ADMIN) != 0 ||
	    (request->is_denied && (command->flags & CMD_LOGS_IN) == 0))
		return false;
	words->database = resp->client.transaction != NULL
	    ? resp_transaction_database(resp->client.transaction)
	    : call->database;
	words->is_behind_calls = command->kind == KIND_EXEC;
	words->has_no_calls =
	    resp_is_blocked(resp) || resp->prefix_delete != NULL;
	keys = resp_keys_find(command, call->arguments, call->count);
	for (uint32_t i = 0; i < call->count; i++) {
		if (resp_is_secret(call->arguments, i))
			trace_words_add_string(words, TRACE_REDACTED);
		else if (resp_keys_have(&keys, i))
			trace_words_add_key(words, call->arguments[i]);
		else
			trace_words_add(words, call->arguments[i]);
	}
	return true;
}

bool
resp_describe_call(struct session *session, struct trace_words *words)
{
	struct resp *resp = session->protocol_state;
	struct script_called called;
	struct slice word;

	if (!script_called_take(&resp->scripts.notes, &called))
		return false;
	words->database = called.database;
	while (sized_take(&called.words, &word))
		trace_words_add(words, word);
	if (called.left_out > 0) {
		trace_words_add_string(words, TRACE_LEFT_OUT);
		trace_words_add_number(words, called.left_out);
	}
	return true;
}

static void
on_event(struct session *session, struct slice line)
{
	const struct resp *resp = session->protocol_state;
	struct identity *identity = &session->identity;

	/* A worker has not answered yet, or the client has disconnected. */
	if (resp->feed == NULL || session->stream == NULL)
		return;
	/* The ACL may change during MONITOR. */
	if (identity_is_limited(identity) && !resp_access_sees_all(identity))
		stream_close(session->stream);
	else if (session_push(session, line))
		session_limit_events(session->front, NULL);
	else if (resp->is_plain)
		stream_close(session->stream);
	else
		bus_question_hold(resp->feed, true);
}

void
monitor_resume(struct session *session)
{
	const struct resp *resp = session->protocol_state;

	/* The client may be only a subscriber, without a trace. */
	if (resp->feed != NULL)
		bus_question_hold(resp->feed, false);
}

void
monitor_end(struct resp *resp)
{
	bus_question_close(resp->feed);
	resp->feed = NULL;
	resp_listen(resp);
}

static struct bus_question *
ask_for_lines(struct resp *resp, const struct slice *options, uint32_t count)
{
	return bus_ask(resp->tcp->front->bus,
	    &(struct bus_request){.word = "trace",
		.arguments = options,
		.count = count,
		.session = resp->session,
		.on_event = on_event});
}

void
monitor_code(struct resp *resp, struct state_coder *coder)
{
	struct slice options[OPTIONS_MAX];
	struct slice rest = SLICE_EMPTY;
	uint32_t count = 0;

	if (!state_flag(coder, resp->feed != NULL))
		return;
	if (resp->feed != NULL)
		rest = bus_question_arguments(resp->feed);
	rest = state_bytes(coder, rest, SIZE_MAX);
	if (!coder->is_decoding)
		return;
	while (count < OPTIONS_MAX && sized_take(&rest, &options[count]))
		count++;
	if (!state_require(coder, rest.size == 0))
		return;
	resp->feed = ask_for_lines(resp, options, count);
	resp->is_plain = count == 0;
	(void)state_require(coder, resp->feed != NULL);
}

/*
 * MONITOR, CLIENT TRACE: asks all workers for their lines, and begins when all
 * have answered.
 */
enum answer
resp_run_monitor(struct resp_call *call)
{
	uint32_t count = call->count > 2 ? call->count - 2 : 0;
	struct resp *resp = resp_of(call);
	const struct bus_answers *answers;
	struct slice refusals;

	if (!resp_may_wait(resp))
		return resp_refuse(call, "ERR %s isn't allowed in MULTI",
		    count == 0 ? "MONITOR" : "CLIENT TRACE");
	if (resp->question == NULL) {
		monitor_end(resp);
		resp->question = ask_for_lines(
		    resp, count > 0 ? &call->arguments[2] : NULL, count);
	}
	answers = bus_question_answers(resp->question);
	if (answers == NULL)
		return ANSWER_WAITS;
	refusals = buffer_slice(&answers->bytes);
	if (refusals.size > 0)
		return resp_refuse(call, "ERR %.*s",
		    (int)strcspn((const char *)refusals.data, "\n"),
		    (const char *)refusals.data);
	resp->feed = resp->question;
	resp->question = NULL;
	resp->is_plain = count == 0;
	resp_listen(resp);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}
