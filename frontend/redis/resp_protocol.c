/* The Redis protocol on a session. */
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/server/resp_state.h"

#include "common/base/mem.h"
#include "common/engine/command/reply.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "frontend/core/bus.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/prefix_delete.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/redis/blocking/pop_size.h"
#include "frontend/redis/cluster/cluster_route.h"
#include "frontend/redis/cluster/shard_route.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/write_intent.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/resp_bridge.h"
#include "frontend/redis/resp_drain.h"
#include "frontend/redis/resp_exec.h"
#include "frontend/redis/resp_handover.h"
#include "frontend/redis/resp_pipeline.h"
#include "frontend/redis/resp_queued_reads.h"
#include "frontend/redis/resp_read_ahead.h"
#include "frontend/redis/resp_route.h"
#include "frontend/redis/resp_stop.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/search/catalog_commit.h"
#include "frontend/redis/search/indexer_link.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/sentinel/sentinel_gate.h"
#include "frontend/redis/server/cursor_writer.h"
#include "frontend/redis/tracking/invalidation_targets.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/admin/resp_client_pause.h"
#include "frontend/redis/admin/resp_monitor.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/tracking/tracker.h"
#include "frontend/redis/admin/save_request.h"
#include "frontend/redis/admin/status_request.h"
#include "frontend/redis/blocking/waiters.h"
#include "frontend/write_client/write_client.h"

/* A reply that is larger is made by a command that may run again. */
#define LOCAL_REPLY_BYTES_MAX 1024

_Static_assert(sizeof(struct resp_pending) <= WRITE_NOTE_BYTES,
    "a note holds what the reply to a write needs");

static void *
resp_open(struct session *session)
{
	struct tcp_shared *tcp = session->front->context;
	struct resp *resp = mem_new(sizeof(*resp));

	resp->tcp = tcp;
	resp->session = session;
	resp_parser_init(&resp->parser, tcp->server.payload_bytes_max,
	    tcp->server.payload_bytes_max);
	resp->client.work.loop = session->front->loop;
	resp->client.id =
	    resp_server_number(tcp->resp, stream_number(session->stream));
	resp->call = (struct resp_call){
	    .session = &resp->client,
	    .identity = &session->identity,
	    .server = &tcp->server,
	    .store = &tcp->store,
	    .cursors = cursor_writer_store(tcp->cursor_writer),
	    .task = &resp->task,
	    .deferred = &resp->deferred,
	};
	resp_deferred_init(&resp->deferred, session, &tcp->store);
	return resp;
}

static void
resp_close(void *state)
{
	struct resp *resp = state;

	resp_messages_close(resp);
	if (resp->client.is_sentinel)
		sentinel_forget(resp);
	waiters_forget(resp);
	tracker_forget(resp);
	cursor_writer_forget(resp);
	prefix_delete_close(resp->prefix_delete);
	save_request_close(resp->save);
	status_request_close(resp->status);
	indexer_query_close(resp->query);
	catalog_commit_close(resp->catalog_commit);
	bus_question_close(resp->feed);
	bus_question_close(resp->question);
	resp_parser_deinit(&resp->parser);
	resp_session_deinit(&resp->client);
	tcp_task_deinit(&resp->task);
	mem_free(resp);
}

/* What follows from a request once it is sure not to run anew. */
static void
on_taken(struct session *session)
{
	struct resp *resp = session->protocol_state;

	if (resp->call.command != NULL &&
	    resp->call.command->kind == KIND_EXEC &&
	    resp->client.transaction != NULL)
		resp_exec_end(resp);
	resp->queued++;
	if (resp->client.transaction == NULL) {
		session->kept_bytes = 0;
		resp->queued = 0;
	}
	resp_session_next(&resp->client);
	/* The connection may now be idle for long. */
	if (resp->parser.count > RESP_ARGUMENTS_KEPT)
		resp_parser_deinit(&resp->parser);
}

/* Apart, since finish() saves no registers for it then. */
static __attribute__((noinline)) void
note_error(struct resp *resp, struct request *request)
{
	bool is_redirect =
	    shard_route_complete(resp->tcp->front, request->out, request->mark);

	/* One that was refused has not run. */
	(void)resp_count_error(resp->tcp->resp,
	    resp->call.command != NULL ? resp->stat : NULL,
	    request->class == REQUEST_REFUSED || is_redirect ? ROW_REJECTED
							     : ROW_FAILED,
	    request->out, request->mark);
	tcp_set_error(resp->tcp, request);
	request->is_error = !is_redirect;
}

/* Returns true if the output is push messages, which CLIENT REPLY lets pass. */
static bool
has_pushed(const struct resp *resp, const struct request *request)
{
	return !request->is_error && !resp->is_in_multi &&
	    resp->call.command != NULL &&
	    (resp->call.command->flags & CMD_PUSHES) != 0;
}

/* Not inlined: few commands leave any state. */
static __attribute__((noinline)) void
release_command_state(struct resp *resp)
{
	if (tcp_task_has_begun(&resp->task)) {
		tcp_task_deinit(&resp->task);
		cold_reads_pass(resp->tcp->front->cold);
	}
	bus_question_close(resp->question);
	resp->question = NULL;
	save_request_close(resp->save);
	resp->save = NULL;
	status_request_close(resp->status);
	resp->status = NULL;
	indexer_query_close(resp->query);
	resp->query = NULL;
	cursor_writer_forget(resp);
}

/*
 * Drops all that a command keeps between its runs. Every way in which a command
 * ends passes here, so that the connection's next command starts clean.
 */
static inline void
end_command(struct resp *resp)
{
	if (UNLIKELY(tcp_task_has_begun(&resp->task) ||
		resp->question != NULL || resp->cursor_write != NULL))
		release_command_state(resp);
	resp->spent_ns = 0;
	resp->will_wait = false;
	resp_draws_end_request(&resp->client.draws);
}

/* The request has its reply: what is wrong counts, even if nobody hears it. */
static void
finish(struct resp *resp, struct request *request)
{
	struct buffer *out = request->out;

	end_command(resp);
	if (buffer_size(out) > request->mark &&
	    UNLIKELY(out->data[out->start + request->mark] == '-'))
		note_error(resp, request);
	if (UNLIKELY(resp_session_mutes(&resp->client)) &&
	    !has_pushed(resp, request))
		out->end = out->start + request->mark;
}

static inline void
classify_read_form(const struct resp *resp, struct request *request)
{
	if (UNLIKELY((resp->call.command->flags & CMD_READ_FORM) != 0) &&
	    resp_runs_as_read(resp, request))
		request->class = REQUEST_READ;
}

/* Finds the command, and what it needs. */
static void
find(struct resp *resp, struct request *request)
{
	struct resp_call *call = &resp->call;
	struct resp_transaction *transaction = resp->client.transaction;
	enum answer answer;

	call->arguments = resp->parser.arguments;
	call->count = resp->parser.count;
	call->database = resp->client.database;
	call->out = request->out;
	answer = resp_call_find(call, &request->class);
	resp->is_in_multi = UNLIKELY(transaction != NULL) &&
	    answer == ANSWER_AGAIN && resp_exec_takes(call);
	if (UNLIKELY(resp->is_in_multi))
		request->class = resp_exec_class(call);
	if (UNLIKELY(resp_has_pending_transactions(resp)) &&
	    answer == ANSWER_AGAIN && resp_joins_transactions(resp, request))
		request->class = REQUEST_WRITE;
	request->is_certain = UNLIKELY(transaction != NULL)
	    ? resp->is_in_multi && call->command->kind != KIND_EXEC
	    : answer == ANSWER_AGAIN &&
		(call->command->kind == KIND_MULTI ||
		    call->command->kind == KIND_SELECT ||
		    call->command->kind == KIND_CLIENT_CACHING);
	request->operation =
	    UNLIKELY(call->command == NULL) || request->class == REQUEST_LOCAL
	    ? METRIC_OPERATION_OTHER
	    : call->command->operation;
	request->consistency = resp->client.consistency;
	if (UNLIKELY(transaction != NULL ||
		resp->client.muting != RESP_SPEAKS ||
		call->count > RESP_ARGUMENTS_KEPT))
		request->on_taken = on_taken;
	if (LIKELY(call->command != NULL))
		resp->stat =
		    &resp->tcp->resp->stats.rows[resp_number(call->command)];
	if (LIKELY(answer == ANSWER_AGAIN)) {
		if (UNLIKELY(resp_needs_no_majority(call->command)))
			request->needs_no_majority = true;
		request->may_only_read = !write_intent_exists(call);
		classify_read_form(resp, request);
		return;
	}
	request->class = REQUEST_REFUSED;
	request->is_last = answer == ANSWER_CLOSE;
	if (transaction != NULL)
		resp_transaction_break(transaction);
	tcp_forget_failure(resp->tcp);
	finish(resp, request);
}

static bool
resp_parse(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;
	struct error err;

	switch (resp_parser_next(&resp->parser, request->input.data,
	    request->input.size, &request->size, &request->memory_bytes,
	    &err)) {
	case RESP_PARSED_COMMAND:
		find(resp, request);
		return true;
	case RESP_PARSED_MORE:
		session->parser_bytes =
		    resp->parser.capacity * sizeof(struct slice);
		break;
	case RESP_PARSED_ERROR:
		resp_write_error(request->out, "ERR %s", err.text);
		request->class = REQUEST_REFUSED;
		request->operation = METRIC_OPERATION_OTHER;
		request->is_last = true;
		request_set_error(request, METRIC_REASON_INVALID);
	}
	/* The parser begins behind it, even if the request has to wait. */
	stream_consume(session->stream, request->size);
	request->size = 0;
	return request->is_last;
}

/* As resp_access_admit(). A denial also fails an open MULTI. */
static enum answer
check_access(struct resp *resp)
{
	struct resp_transaction *transaction = resp->client.transaction;
	enum answer answer;

	if (UNLIKELY(resp->client.is_sentinel) && sentinel_gate_is_public(resp))
		return ANSWER_DONE;
	answer = resp_access_admit(&resp->call);
	if (answer == ANSWER_DENIED && transaction != NULL &&
	    identity_is_current(resp->call.identity))
		resp_transaction_break(transaction);
	return answer;
}

/* As resp_route(), if the client may do that. */
static enum answer
run_allowed(struct resp *resp, struct session *session, struct request *request)
{
	struct resp_transaction *transaction = resp->client.transaction;
	const struct identity *identity = &session->identity;
	enum answer access = check_access(resp);

	if (access != ANSWER_DONE)
		return access;
	if (transaction == NULL)
		resp->rights = identity->changes;
	/* What was queued may be forbidden by now. */
	if (resp->rights != identity->changes &&
	    resp->call.command->kind == KIND_EXEC) {
		resp_transaction_break(transaction);
		return resp_run_exec(&resp->call);
	}
	return resp_route(resp, request);
}

/* Runs it if nothing forbids it. */
static enum answer
run_checked(struct resp *resp, struct session *session, struct request *request)
{
	return UNLIKELY(identity_is_limited(&session->identity))
	    ? run_allowed(resp, session, request)
	    : resp_route(resp, request);
}

/* Whether it neither goes on, nor runs anew, nor was forbidden. */
static bool
has_run(const struct session *session, const struct request *request,
    const struct resp_call *call, enum answer answer)
{
	if (answer == ANSWER_QUEUED || answer == ANSWER_SUBMITTED)
		return true;
	/* A wrong password is no lack of rights. */
	if (answer == ANSWER_DENIED)
		return identity_is_current(&session->identity) &&
		    (call->command->flags & CMD_LOGS_IN) != 0;
	/* The trial of a queued read stands for its later run. */
	return answer < ANSWER_DENIED &&
	    (session->writes.count == 0 || request->is_certain ||
		session->is_in_trial);
}

/* As run_checked(); one whose keys have several tags counts. */
static enum answer
run_across(struct resp *resp, struct session *session, struct request *request)
{
	enum answer answer;

	if (resp->stat->command == 0 || !resp_tags_differ(&resp->call))
		return run_checked(resp, session, request);
	if (!resp_slots_matter(&resp->call) ||
	    resp_slot_of(&resp->call) != SLOT_SEVERAL)
		answer = run_checked(resp, session, request);
	else if (!identity_is_limited(&session->identity) ||
	    (answer = check_access(resp)) == ANSWER_DONE)
		answer = resp_slots_refuse(&resp->call);
	if (has_run(session, request, &resp->call, answer))
		resp_stat_add_cross_slot(resp->stat, 1);
	return answer;
}

/* As run_checked(), for one that is timed. */
static enum answer
run_timed(struct resp *resp, struct session *session, struct request *request)
{
	struct resp_server *server = resp->tcp->resp;
	struct slowlog *slowlog = &server->slowlog;
	uint64_t begun_ns;
	enum answer answer;
	uint64_t spent_us;

	/* A pause may have ended. */
	resp_server_watch(server);
	begun_ns = clock_monotonic_ns(&clock_system);
	answer = run_across(resp, session, request);
	resp->spent_ns += clock_monotonic_ns(&clock_system) - begun_ns;
	if (!has_run(session, request, &resp->call, answer))
		return answer;
	spent_us = resp->spent_ns / 1000;
	resp->spent_ns = 0;
	if (slowlog->threshold_us >= 0 &&
	    spent_us >= (uint64_t)slowlog->threshold_us)
		slowlog_add(slowlog, &resp->call, resp_server_number(server, 0),
		    spent_us);
	return answer;
}

/* As run_checked(), for one that is looked at: struct resp_stat says why. */
static enum answer
run_watched(struct resp *resp, struct session *session, struct request *request)
{
	const struct resp_stat *stat = resp->stat;

	if (resp_pause_holds(resp))
		return ANSWER_WAITS;
	return stat->is_slow || resp->tcp->resp->is_watching
	    ? run_timed(resp, session, request)
	    : run_across(resp, session, request);
}

static enum answer
resp_answer(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;
	struct resp_server *server = resp->tcp->resp;
	struct resp_stat *stat = resp->stat;
	struct resp_pending pending;
	enum answer answer;

	resp->call.out = request->out;
	resp->call.batch = request->batch;
	resp->call.pending = &pending;
	resp->call.cold = 0;
	resp->call.moves = false;
	resp->call.hit_limit = false;
	resp->call.may_move = !resp->is_in_multi;
	tcp_forget_failure(resp->tcp);
	answer = UNLIKELY(stat->is_watched)
	    ? run_watched(resp, session, request)
	    : run_checked(resp, session, request);
	if (UNLIKELY(answer == ANSWER_SUBMITTED) && resp_is_blocked(resp))
		request->is_last = request->is_pause = true;
	if (answer == ANSWER_QUEUED || answer == ANSWER_SUBMITTED) {
		resp_pipeline_limit(resp, request, answer);
		end_command(resp);
		pending.is_muted = resp_session_mutes(&resp->client);
		pending.database = resp->client.database;
		pending.row = (uint16_t)(stat - server->stats.rows);
		memcpy(request->write.note, &pending, sizeof(pending));
		if (UNLIKELY(pending.form == PENDING_OLD))
			request->old_bytes =
			    tcp_estimate(resp->tcp, request).returned;
		else if (UNLIKELY(pop_size_applies(pending.form)))
			request->old_bytes = pop_size_estimate(resp->tcp,
			    batch_builder_since(
				request->batch, &request->begun));
		return answer;
	}
	if (UNLIKELY(resp_deferred_has_parts(&resp->deferred)))
		answer = resp_deferred_finish(&resp->call, request, answer);
	if (UNLIKELY(answer > ANSWER_DENIED)) {
		resp_draws_rewind(&resp->client.draws);
		return answer;
	}
	/* One that changes the session runs just once, and replies briefly. */
	if (request->class == REQUEST_LOCAL && answer == ANSWER_REPLIED &&
	    buffer_size(request->out) - request->mark <= LOCAL_REPLY_BYTES_MAX)
		answer = ANSWER_DONE;
	resp_stats_answered(&server->stats, stat);
	finish(resp, request);
	/* The error may be an element of an array, as in the reply to EXEC. */
	if (UNLIKELY(tcp_met_unreadable(resp->tcp)) &&
	    (resp->is_in_multi || resp->call.hit_limit))
		tcp_set_error(resp->tcp, request);
	/* It may have been the one that asked for silence. */
	if (UNLIKELY(resp->client.muting != RESP_SPEAKS))
		request->on_taken = on_taken;
	return answer;
}

static bool
resp_try_out(struct session *session, struct request *request,
    struct logged_query *query)
{
	struct resp *resp = session->protocol_state;
	struct resp_call *call = &resp->call;
	enum answer answer;

	call->out = request->out;
	call->batch = NULL;
	call->cold = 0;
	call->moves = false;
	call->may_move = call->is_published = true;
	/* The reads of a MULTI share one marker. */
	call->query = resp->is_in_multi ? NULL : query;
	answer = run_watched(resp, session, request);
	call->query = NULL;
	call->is_published = false;
	resp_draws_rewind(&resp->client.draws);
	tcp_forget_failure(resp->tcp);
	if (tcp_task_has_begun(&resp->task))
		tcp_task_deinit(&resp->task);
	return answer <= ANSWER_DONE &&
	    !slice_starts_with(buffer_slice(request->out), slice_of("-", 1));
}

static void
resp_fail(
    struct session *session, struct request *request, const struct error *err)
{
	struct resp *resp = session->protocol_state;

	resp->is_sent = false;
	resp->tcp->reader.failure = resp->bridge.failure = err->code;
	if (resp->is_in_multi)
		resp_exec_fail(err, false, request->out);
	else if (request->class == REQUEST_WRITE)
		resp_pending_fail(err, false, request->out);
	else
		resp_read_fail(err, request->out);
	if (resp->call.command != NULL &&
	    resp->call.command->kind == KIND_WATCH)
		resp->client.is_watching = resp->client.has_lost_watch = true;
	finish(resp, request);
}

/* A write has its reply. */
static void
note_result(const struct session *session, const struct pending_write *write,
    const struct resp_pending *pending, struct buffer *out, size_t mark)
{
	const struct resp *resp = session->protocol_state;
	struct resp_server *server = resp->tcp->resp;
	struct resp_stat *stat = &server->stats.rows[pending->row];
	uint64_t elapsed_ns =
	    loop_now_ns(session->front->loop) - write->arrived_ns;

	if (UNLIKELY(buffer_size(out) > mark &&
		out->data[out->start + mark] == '-')) {
		(void)shard_route_complete(session->front, out, mark);
		(void)resp_count_error(server, stat, ROW_FAILED, out, mark);
	} else if (UNLIKELY(pending->form == PENDING_OLD)) {
		/* The old value, or null. */
		LOOKUPS_ADD(&session->front->tally.lookups, pending->database,
		    SLICE_EMPTY,
		    out->data[out->start + mark] == '$' &&
			out->data[out->start + mark + 1] != '-');
	}
	metrics_row_observe(resp_stat_row(&server->stats, stat), elapsed_ns, 1);
	latency_note(&server->latency, LATENCY_WRITE, elapsed_ns);
}

static void
resp_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	const struct resp *resp = session->protocol_state;
	struct reply_cursor cursor = result->commands;
	size_t mark = buffer_size(out);
	struct resp_pending pending;
	struct error err;

	memcpy(&pending, write->note, sizeof(pending));
	if (UNLIKELY(result->outcome != WRITE_EVALUATED))
		error_set(&err, result->status, "%s", result->reason);
	if (UNLIKELY(pending.transaction != NULL))
		resp_exec_reply(session->protocol_state, &pending, result, out);
	else if (UNLIKELY(pending.form == PENDING_SCRIPT) &&
	    result->outcome == WRITE_EVALUATED)
		script_client_reply(session->protocol_state, result, out);
	else if (UNLIKELY(pending.form >= PENDING_POPPED) &&
	    result->outcome == WRITE_EVALUATED)
		resp_drain_reply(resp, &pending, result, out);
	else if (LIKELY(result->outcome == WRITE_EVALUATED))
		resp_pending_reply(&pending, &result->group, &cursor, out);
	else
		resp_pending_fail(&err, result->outcome == WRITE_UNKNOWN, out);
	note_result(session, write, &pending, out, mark);
	/* A transaction may contain CLIENT REPLY ON. */
	if (UNLIKELY(pending.is_muted) &&
	    (pending.transaction == NULL || resp_session_mutes(&resp->client)))
		out->end = out->start + mark;
}

static void
resp_refuse_client(struct session *session, enum status status, const char *why,
    struct buffer *out)
{
	resp_write_error(
	    out, "%s %s", status == STATUS_LIMITED ? "ERR" : "DENIED", why);
}

/* Those who are sent to another node need nothing of this one's store. */
static bool
resp_parse_cluster(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;

	if (!resp_parse(session, request))
		return false;
	/* A single node has no leader to look for. */
	if (session->front->reads == NULL ||
	    (request->class != REQUEST_READ &&
		request->class != REQUEST_WRITE) ||
	    request->is_long || session_is_replaying(session) ||
	    !cluster_route(resp, request->out))
		return true;
	request->class = REQUEST_REFUSED;
	finish(resp, request);
	/* Nothing has failed. */
	request->is_error = false;
	return true;
}

static void *
resp_open_cluster(struct session *session)
{
	struct resp *resp = resp_open(session);

	resp->client.is_cluster = true;
	return resp;
}

/*
 * Who has subscribed: messages of his own come behind the reply. Who tracks:
 * what he reads is noted.
 */

static void
listener_on_taken(struct session *session)
{
	struct resp *resp = session->protocol_state;

	on_taken(session);
	resp_messages_settle(resp);
	if (resp->tracker != NULL)
		tracker_taken(resp);
}

static bool
listener_parse(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;

	if (!(resp->client.is_cluster ? resp_parse_cluster : resp_parse)(
		session, request))
		return false;
	request->on_taken = listener_on_taken;
	if (request->class == REQUEST_REFUSED || request->is_long ||
	    !resp->client.is_subscriber || resp_messages_allow(&resp->call))
		return true;
	request->class = REQUEST_REFUSED;
	finish(resp, request);
	return true;
}

static enum answer
listener_answer(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;
	enum answer answer = resp_answer(session, request);

	request->on_taken = listener_on_taken;
	if (resp->tracker != NULL)
		tracker_answered(resp, request, answer);
	return answer;
}

/*
 * Returns true if the result may have changed data. Other results can arrive
 * while another client's reply is half written, as by CLIENT UNBLOCK, and no
 * invalidation may be sent then.
 */
static bool
may_have_written(const struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result)
{
	struct slice reply;

	if (result->outcome != WRITE_EVALUATED)
		return false;
	if (pending->form != PENDING_WAITED)
		return true;
	reply = buffer_slice(resp->waited);
	/* An error, or a null of either protocol version. */
	return reply.size > 1 && reply.data[0] != '-' && reply.data[0] != '_' &&
	    reply.data[1] != '-';
}

static void
listener_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	struct resp *resp = session->protocol_state;
	struct resp_pending pending;
	bool invalidates;

	memcpy(&pending, write->note, sizeof(pending));
	invalidates = resp->tracker != NULL && session->stream != NULL &&
	    may_have_written(resp, &pending, result);
	if (invalidates)
		tracker_catch_up(resp);
	resp_reply(session, write, result, out);
	resp_messages_settle(resp);
	if (resp->tracker == NULL)
		return;
	if (pending.is_noted)
		tracker_replied(resp);
	if (invalidates)
		tracker_flush(resp);
}

/* The Sentinel port: a subset of the commands, for subscribers as well. */

static void *
sentinel_open(struct session *session)
{
	struct resp *resp = resp_open(session);

	resp->client.is_sentinel = true;
	session->identity.may_be_anonymous =
	    resp->tcp->sentinel->allows_anonymous;
	return resp;
}

static bool
sentinel_parse(struct session *session, struct request *request)
{
	struct resp *resp = session->protocol_state;

	if (!listener_parse(session, request))
		return false;
	/* The default may be `local`, which would confirm no leader. */
	request->consistency = CONSISTENCY_LEASE;
	if (request->class == REQUEST_REFUSED ||
	    (resp->call.command->flags & CMD_SENTINEL) != 0)
		return true;
	(void)resp_refuse_unknown(&resp->call);
	request->class = REQUEST_REFUSED;
	finish(resp, request);
	return true;
}

/*
 * A node that cannot confirm a leader or verify a login closes the connection,
 * because some clients try the next Sentinel only then.
 */
static enum answer
sentinel_answer(struct session *session, struct request *request)
{
	enum read_verdict verdict =
	    sentinel_gate_confirm_leader(session->protocol_state, request);
	struct buffer *out = request->out;
	enum answer answer;
	struct slice reply;

	if (verdict != READ_GOES)
		return verdict == READ_WAITS ? ANSWER_WAITS : ANSWER_CLOSE;
	answer = listener_answer(session, request);
	reply = buffer_slice(out);
	if (!request->is_error ||
	    !slice_starts_with(slice_of(reply.data + request->mark,
				   reply.size - request->mark),
		slice_of_string("-LOADING")))
		return answer;
	out->end = out->start + request->mark;
	return ANSWER_CLOSE;
}

/* The client has read all that waited for him. */
static void
resp_on_room(struct session *session)
{
	struct resp *resp = session->protocol_state;

	monitor_resume(session);
	invalidation_targets_resume(
	    trackers_targets(resp->tcp->trackers), resp);
}

static const struct queued_read_protocol queued_reads = {
    .is_eligible = resp_queued_is_eligible,
    .find_write = resp_queued_find_write,
    .try_out = resp_try_out,
    .encode = resp_queued_encode,
    .run = resp_queued_run,
    .on_reply = resp_queued_on_reply,
};

#define REDIS_PROTOCOL(open_it, parse_it, answer_it, reply_it)                \
	{                                                                     \
		.metric = METRIC_PROTOCOL_RESP, .logs_in_once = true,         \
		.open = open_it, .close = resp_close, .parse = parse_it,      \
		.answer = answer_it, .fail = resp_fail, .reply = reply_it,    \
		.refuse = resp_refuse_client, .ask_ahead = resp_ask_ahead,    \
		.can_offload = resp_can_offload, .describe = resp_describe,   \
		.on_room = resp_on_room, .describe_call = resp_describe_call, \
		.on_gone = waiters_on_gone, .resubmit = resp_exec_resubmit,   \
		.is_new = resp_stop_is_new, .reroute = resp_drain_reroute,    \
		.is_in_transaction = resp_stop_is_in_transaction,             \
		.is_watching = resp_stop_is_watching,                         \
		.progress = resp_progress, .code = resp_code,                 \
		.push_credit = resp_push_credit,                              \
		.queued_reads = &queued_reads,                                \
	}

const struct session_protocol redis_protocol =
    REDIS_PROTOCOL(resp_open, resp_parse, resp_answer, resp_reply);
const struct session_protocol redis_cluster_protocol = REDIS_PROTOCOL(
    resp_open_cluster, resp_parse_cluster, resp_answer, resp_reply);
const struct session_protocol redis_sentinel_protocol = REDIS_PROTOCOL(
    sentinel_open, sentinel_parse, sentinel_answer, listener_reply);
const struct session_protocol redis_bridge_protocol = REDIS_PROTOCOL(
    resp_open, resp_bridge_parse, resp_bridge_answer, resp_reply);
const struct session_protocol redis_listener_protocol =
    REDIS_PROTOCOL(NULL, listener_parse, listener_answer, listener_reply);
