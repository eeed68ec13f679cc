#include "frontend/redis/resp_queued_reads.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "frontend/redis/cluster/shard_route.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/resp_exec.h"
#include "frontend/redis/resp_route.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/tracking/tracker.h"

/* A command with at most this many arguments needs no allocation. */
#define FEW_ARGUMENTS 8U

/* Precedes the commands, which are encoded like those of a MULTI. */
struct header {
	struct resp_draws draws; /* as in its trial */
	uint32_t count; /* of commands */
	uint16_t row;
	uint8_t database;
	bool is_resp3;
};

bool
resp_queued_is_eligible(const struct session *session)
{
	const struct resp *resp = session->protocol_state;
	const struct resp_command *command = resp->call.command;

	/* The end of a request of resp_bridge.h is not a command. */
	if (command == NULL || resp->client.muting != RESP_SPEAKS)
		return false;
	if (resp->client.transaction != NULL)
		return command->kind == KIND_EXEC && resp->is_in_multi &&
		    !resp->client.is_watching && resp_exec_is_repeatable(resp);
	if (!resp_is_for_scripts(command))
		return false;
	/* PING, ECHO, TIME, PUBLISH and a few more. */
	if (command->route == ROUTE_LOCAL)
		return (command->flags & CMD_FAST) != 0;
	return command->route == ROUTE_READ && resp_names_keys(command) &&
	    ((command->flags & CMD_BLOCKING) == 0 ||
		resp_lacks_block_option(&resp->call));
}

bool
resp_queued_find_write(
    const struct session *session, struct slice input, size_t *offset)
{
	const struct resp *resp = session->protocol_state;
	size_t bytes_max = resp->tcp->server.payload_bytes_max;
	const struct resp_command *command = NULL;
	struct resp_parser parser;
	struct error ignored;
	size_t wanted;
	size_t size;

	*offset = 0;
	resp_parser_init(&parser, bytes_max, bytes_max);
	for (unsigned i = 0; i < QUEUED_READS_AHEAD_MAX &&
	     resp_parser_next(&parser, input.data + *offset,
		 input.size - *offset, &size, &wanted,
		 &ignored) == RESP_PARSED_COMMAND;
	     i++) {
		command = resp_command_of(parser.arguments, parser.count);
		if (command == NULL || command->class == REQUEST_WRITE)
			break;
		*offset += size;
	}
	resp_parser_deinit(&parser);
	return command != NULL && command->route == ROUTE_WRITE;
}

void
resp_queued_encode(
    struct session *session, struct request *request, struct buffer *out)
{
	struct resp *resp = session->protocol_state;
	const struct resp_transaction *transaction = resp->client.transaction;
	const struct resp_call *call = &resp->call;
	const struct header header = {
	    .draws = resp->client.draws,
	    .count =
		transaction != NULL ? resp_transaction_count(transaction) : 1,
	    .row = (uint16_t)resp_number(call->command),
	    .database = call->database,
	    .is_resp3 = resp->client.is_resp3,
	};
	const struct resp_pending pending = {.row = header.row};

	memcpy(request->write.note, &pending, sizeof(pending));
	resp_draws_end_request(&resp->client.draws);
	if (resp->tracker != NULL)
		tracker_answered(resp, request, ANSWER_QUEUED);
	buffer_append(out, &header, sizeof(header));
	if (transaction != NULL) {
		buffer_append_slice(out, resp_transaction_queued(transaction));
		return;
	}
	u32_append(out, call->count);
	for (uint32_t i = 0; i < call->count; i++)
		sized_append(out, call->arguments[i]);
}

/* Runs the first of the commands to its end, and removes it. */
static void
run_command(struct resp_call *call, struct slice *commands)
{
	struct slice few[FEW_ARGUMENTS];
	struct slice *arguments = few;

	CHECK(u32_take(commands, &call->count));
	if (call->count > FEW_ARGUMENTS)
		arguments = mem_new_array(call->count, sizeof(*arguments));
	for (uint32_t i = 0; i < call->count; i++)
		CHECK(sized_take(commands, &arguments[i]));
	call->arguments = arguments;
	call->command = resp_command_of(arguments, call->count);
	while (resp_call_run(call) == ANSWER_AGAIN)
		continue;
	if (tcp_task_has_begun(call->task))
		tcp_task_deinit(call->task);
	call->arguments = NULL;
	if (arguments != few)
		mem_free(arguments);
}

static void
run_commands(struct resp *resp, const struct queued_read *read,
    const struct header *header)
{
	struct tcp_shared *tcp = resp->tcp;
	struct slice commands = text_behind(read->request, sizeof(*header));
	size_t mark = buffer_size(read->out);
	struct resp_session client = resp->client;
	struct tcp_task task = {0};
	struct resp_call call = {
	    .database = header->database,
	    .session = &client,
	    .identity = &resp->session->identity,
	    .server = &tcp->server,
	    .store = &tcp->store,
	    .task = &task,
	    .out = read->out,
	    .answer = read->answer,
	    .deferred =
		read->out == resp->deferred.output ? &resp->deferred : NULL,
	};

	client.draws = header->draws;
	client.is_resp3 = header->is_resp3;
	client.muting = RESP_SPEAKS;
	tcp->reader.view = read->reader;
	resp->is_replying = true;
	if (resp_commands[header->row].kind == KIND_EXEC)
		resp_write_array(call.out, header->count);
	while (commands.size > 0) {
		run_command(&call, &commands);
		if (header->count > 1 &&
		    !resp_transaction_check_reply(&call, mark))
			break;
	}
	resp->is_replying = false;
	tcp->reader.view = tcp->front->reader;
	if (call.deferred != NULL && resp_deferred_has_parts(call.deferred))
		(void)resp_deferred_finish(&call,
		    &(struct request){.out = call.out, .mark = mark},
		    ANSWER_DONE);
}

void
resp_queued_run(struct session *session, const struct queued_read *read)
{
	struct resp *resp = session->protocol_state;
	struct resp_server *server = resp->tcp->resp;
	size_t mark = buffer_size(read->out);
	struct header header;

	memcpy(&header, read->request.data, sizeof(header));
	tcp_forget_failure(resp->tcp);
	if (read->reader != NULL) {
		run_commands(resp, read, &header);
	} else {
		resp->tcp->reader.failure = read->failure->code;
		resp_read_fail(read->failure, read->out);
	}
	if (resp_count_error(server, &server->stats.rows[header.row],
		ROW_FAILED, read->out, mark))
		(void)shard_route_complete(session->front, read->out, mark);
	else if (!tcp_met_unreadable(resp->tcp))
		return;
	tally_error(&resp->tcp->front->tally, tcp_take_reason(resp->tcp),
	    METRIC_PROTOCOL_RESP);
}

void
resp_queued_on_reply(
    struct session *session, const struct pending_write *marker)
{
	struct resp *resp = session->protocol_state;
	struct resp_stats *stats = &resp->tcp->resp->stats;
	struct resp_pending pending;

	memcpy(&pending, marker->note, sizeof(pending));
	metrics_row_observe(resp_stat_row(stats, &stats->rows[pending.row]),
	    loop_now_ns(session->front->loop) - marker->arrived_ns, 1);
	if (resp->client.is_subscriber)
		resp_messages_settle(resp);
	if (pending.is_noted && resp->tracker != NULL)
		tracker_replied(resp);
}
