#include "frontend/redis/resp_bridge.h"

#include "common/base/text.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

static bool
is_command(const struct resp *resp, const struct request *request)
{
	return resp->bridge.has_client && request->input.data[0] == '*';
}

static bool
meets_condition(const struct resp *resp)
{
	const struct resp_session *client = &resp->client;
	uint64_t sequence;

	if (resp->bridge.condition == BRIDGE_ALWAYS)
		return true;
	if (client->watches == NULL || client->has_lost_watch)
		return false;
	sequence = resp_watches_first_sequence(client->watches);
	return resp->bridge.condition == BRIDGE_IF_PRESENT
	    ? sequence != 0
	    : sequence == resp->bridge.sequence;
}

/*
 * Returns the error for a command that must not run. A client of the Redis port
 * would see that its SELECT or MULTI has failed before it sends the rest.
 */
static const char *
find_obstacle(const struct resp *resp)
{
	enum resp_kind kind = resp->call.command->kind;

	if (kind == KIND_SELECT)
		return NULL;
	if (resp->client.database != resp->bridge.database)
		return "ERR not run, because SELECT has failed";
	if (!resp->bridge.is_transaction || resp->client.transaction != NULL ||
	    kind == KIND_WATCH)
		return NULL;
	if (kind != KIND_MULTI)
		return "ERR not run, because MULTI has failed";
	return meets_condition(resp) ? NULL
				     : BRIDGE_UNMET " the condition is not met";
}

static bool
parse_command(struct session *session, struct request *request)
{
	const struct resp *resp = session->protocol_state;
	const char *obstacle;

	if (!redis_protocol.parse(session, request))
		return false;
	if (request->class == REQUEST_REFUSED)
		return true;
	obstacle = find_obstacle(resp);
	/*
	 * A conditional write that a rate limit refuses must cost nothing,
	 * whether its WATCH or its EXEC is refused.
	 */
	request->is_uncharged = obstacle != NULL
	    ? resp->bridge.failure == STATUS_LIMITED
	    : resp->call.command->kind == KIND_WATCH;
	if (obstacle != NULL) {
		resp_write_error(request->out, "%s", obstacle);
		request->class = REQUEST_REFUSED;
		request->operation = METRIC_OPERATION_COUNT;
		request->is_denied = true;
	}
	return true;
}

static enum resp_read
consume_end(struct slice *input)
{
	if (text_take(input, BRIDGE_END))
		return RESP_READ_OK;
	return slice_starts_with(slice_of_string(BRIDGE_END), *input)
	    ? RESP_READ_INCOMPLETE
	    : RESP_READ_MALFORMED;
}

bool
resp_bridge_parse(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;
	struct slice rest = request->input;
	enum resp_read read;

	if (is_command(resp, request))
		return parse_command(session, request);
	read = resp->bridge.has_client
	    ? consume_end(&rest)
	    : bridge_head_decode(&rest, &(struct bridge_head){0});
	if (read == RESP_READ_INCOMPLETE)
		return false;
	/* Traces leave out a request without a command. */
	resp->call.command = NULL;
	request->size = request->input.size - rest.size;
	request->class = REQUEST_LOCAL;
	request->operation = METRIC_OPERATION_COUNT;
	if (read == RESP_READ_MALFORMED) {
		resp_write_error(request->out, "ERR malformed bridge request");
		request->class = REQUEST_REFUSED;
		request->is_last = true;
	}
	return true;
}

static enum answer
begin_request(struct resp *resp, struct request *request)
{
	struct session *session = resp->session;
	struct slice input = request->input;
	struct bridge_head head;

	CHECK(bridge_head_decode(&input, &head) == RESP_READ_OK);
	buffer_append_slice(request->out, slice_of_string(BRIDGE_ACCEPTED));
	if (request->input.data[0] == BRIDGE_START_CONFIRMED) {
		stream_send_now(session->stream);
		/* Without this reply, the HTTP worker would send it again. */
		if (stream_output_waiting(session->stream) > 0) {
			stream_close(session->stream);
			return ANSWER_DONE;
		}
	}
	resp->bridge = (struct resp_bridge){.has_client = true,
	    .is_transaction = head.is_transaction,
	    .database = head.database,
	    .condition = head.condition,
	    .sequence = head.sequence,
	    .client.network = head.network};
	text_copy(resp->bridge.client.peer, STREAM_PEER_BYTES_MAX, head.peer);
	stream_set_client(session->stream, &resp->bridge.client);
	identity_assume(&session->identity,
	    &(struct identity_login){.is_operator = head.is_operator,
		.is_certified = head.is_certified,
		.user = head.user,
		.secret = head.secret});
	resp->client.consistency = head.consistency;
	resp->client.is_resp3 = head.is_resp3;
	/* The head itself does not count against the client's limits. */
	request->on_taken = session_limits_renew;
	return ANSWER_DONE;
}

/* Runs when all commands have their replies. Frees `resp`. */
static enum answer
end_request(struct resp *resp, struct request *request)
{
	struct session *session = resp->session;

	resp_write_integer(request->out, resp->bridge.failure);
	session_limits_leave(session);
	identity_revoke(&session->identity);
	stream_set_client(session->stream, NULL);
	session->kept_bytes = 0;
	session->protocol->close(resp);
	resp = session->protocol_state = session->protocol->open(session);
	resp->bridge.has_served = true;
	return ANSWER_DONE;
}

static enum answer
answer_command(struct resp *resp, struct request *request)
{
	enum answer answer;

	/* find_obstacle() has seen that the watched key exists. */
	if (resp->bridge.condition == BRIDGE_IF_PRESENT &&
	    resp->call.command->kind == KIND_MULTI)
		resp_watches_require_presence(resp->client.watches);
	answer = redis_protocol.answer(resp->session, request);
	/* The code of such an error is ERR, like that of a client's mistake. */
	if (request->is_error && request->reason >= METRIC_REASON_CORRUPT)
		resp->bridge.failure = STATUS_CORRUPT;
	return answer;
}

enum answer
resp_bridge_answer(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;

	if (is_command(resp, request))
		return answer_command(resp, request);
	return resp->bridge.has_client ? end_request(resp, request)
				       : begin_request(resp, request);
}
