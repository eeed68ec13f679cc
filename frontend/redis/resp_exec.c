#include "frontend/redis/resp_exec.h"

#include "common/command/limits.h"
#include "common/ipc/script_message.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/resp_transaction.h"
#include "frontend/redis/commands/resp_watch.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/redis/resp_preflight.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/server/cursor_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

/*
 * The limit on the old values that a transaction returns or rewrites, by their
 * current size. The rest of storaged's reply is headroom for values that other
 * clients grow before the transaction is applied.
 */
#define COPIES_BYTES_MAX (REPLY_BYTES_MAX / 4 * 3)

bool
resp_exec_takes(const struct resp_call *call)
{
	const struct resp_session *session = call->session;

	if ((call->command->flags & CMD_EXEC) != 0)
		return !resp_transaction_is_broken(session->transaction) &&
		    !(session->is_watching && session->has_lost_watch);
	return (call->command->flags & CMD_AT_ONCE) == 0;
}

enum request_class
resp_exec_class(const struct resp_call *call)
{
	if ((call->command->flags & CMD_EXEC) == 0)
		return REQUEST_LOCAL;
	return resp_transaction_route(call->session->transaction, false) ==
		ROUTE_READ
	    ? REQUEST_READ
	    : REQUEST_WRITE;
}

void
resp_exec_end(struct resp *resp)
{
	struct resp_session *client = &resp->client;

	/* A transaction that is under way is closed with its reply. */
	if (!resp->is_sent)
		resp_transaction_close(client->transaction);
	/* The next EXEC may be refused before it reaches a route. */
	resp->is_sent = false;
	client->transaction = NULL;
	client->is_watching = false;
}

enum answer
resp_exec_queue(struct resp *resp, struct request *request)
{
	struct resp_transaction *transaction = resp->client.transaction;

	if (!session_keep(resp->session,
		resp_transaction_bytes(transaction) + request->size))
		return ANSWER_WAITS;
	resp_transaction_queue(transaction, &resp->call);
	return ANSWER_DONE;
}

/* Returns false if some key is on the disk, and has then started its read. */
static bool
has_keys_in_memory(struct resp *resp)
{
	struct error ignored;

	return session_refresh(resp->tcp->front, &ignored) != STATUS_OK ||
	    resp_transaction_has_keys(resp->client.transaction, &resp->call);
}

/* The transaction is under way, and now belongs to its pending reply. */
static void
hand_over(struct resp *resp, struct request *request)
{
	struct resp_transaction *transaction = resp->client.transaction;

	resp->call.pending->transaction = transaction;
	resp->is_sent = true;
	request->is_last = request->is_pause =
	    resp_transaction_has_local_commands(transaction);
}

static enum answer
refuse_exec(struct request *request, const struct error *err)
{
	resp_exec_fail(err, false, request->out);
	return ANSWER_REPLIED;
}

/* The read route */

enum answer
resp_exec_read(struct resp *resp, struct request *request)
{
	struct resp_session *client = &resp->client;
	struct cold_reads *cold = resp->tcp->front->cold;
	enum answer answer = ANSWER_REPLIED;
	bool holds = true;
	struct error err;

	resp->is_sent = false;
	if (!has_keys_in_memory(resp))
		return ANSWER_WAITS;
	/* A SCAN may have to store its cursor, which needs a commit. */
	if (resp->tcp->server.has_scripts && cursor_writer_needs_worker(resp))
		return ANSWER_WRITES;
	/* The commands must not be retried, so any further disk read blocks. */
	cold_reads_let_wait(cold, true);
	if (client->is_watching &&
	    resp_watches_hold(
		client->watches, resp->call.store, &holds, &err) != STATUS_OK)
		resp_exec_fail(&err, false, request->out);
	else if (!holds)
		resp_transaction_write_null(
		    request->out, resp_protocol(&resp->call));
	else
		answer = resp_transaction_run(client->transaction, &resp->call);
	cold_reads_let_wait(cold, false);
	return answer;
}

/* The transaction route */

enum answer
resp_exec_in_worker(struct resp *resp, struct request *request)
{
	const struct resp_session *client = &resp->client;
	const struct batch_builder *system_writes;
	struct script_request multi;
	enum answer answer;

	resp->is_sent = false;
	/* A script worker should not wait for the disk. */
	if (!has_keys_in_memory(resp))
		return ANSWER_WAITS;
	system_writes =
	    resp_transaction_request(client->transaction, &resp->call, &multi);
	if (client->is_watching)
		multi.arguments = resp_watches_encoded(
		    client->watches, &multi.argument_count);
	answer = script_client_submit_multi(resp, &multi, system_writes);
	if (answer == ANSWER_SUBMITTED)
		hand_over(resp, request);
	return answer;
}

/* The write route */

/*
 * Encodes the transaction into the batch. Fails unless all its results will fit
 * into one reply of storaged, judging by the current data. *suits_worker is
 * then true if a script worker may succeed with it.
 */
static enum status
encode_batch(struct resp *resp, struct request *request, bool *suits_worker,
    struct error *err)
{
	const struct resp_session *client = &resp->client;
	const struct batch_builder *batch = request->batch;
	const struct tcp_copies *copies = &resp->tcp->gathered;

	*suits_worker = false;
	if (resp_transaction_encode(client->transaction, &resp->call,
		client->is_watching ? client->watches : NULL, err) != STATUS_OK)
		return err->code;
	if (batch->end.copy_count == request->begun.copy_count &&
	    batch_builder_is_answerable(batch))
		return STATUS_OK;
	/* The session waits for values on the disk, and then retries EXEC. */
	if (tcp_gather(resp->tcp, request, &request->old_bytes, err) !=
	    STATUS_OK)
		return err->code == STATUS_COLD ? STATUS_OK : err->code;
	if (copies->risk == TCP_RISK_LIKELY ||
	    (copies->risk == TCP_RISK_POSSIBLE &&
		resp->tcp->server.has_scripts)) {
		*suits_worker = true;
		return error_set(err, STATUS_INVALID,
		    "a command would make a value, or remove or return "
		    "elements, beyond a size limit");
	}
	if (batch_builder_is_answerable(batch) ||
	    (copies->returned <= COPIES_BYTES_MAX &&
		copies->rewritten <= COPIES_BYTES_MAX))
		return STATUS_OK;
	/* A worker commits one group, which is applied whole or not at all. */
	*suits_worker = copies->returned <= COPIES_BYTES_MAX;
	return error_set(err, STATUS_INVALID,
	    "the values that it returns have %zu bytes, and those that it "
	    "writes again %zu; they may have %u",
	    copies->returned, copies->rewritten, COPIES_BYTES_MAX);
}

static enum answer
send_batch(struct resp *resp, struct request *request)
{
	bool suits_worker;
	uint32_t groups;
	struct error err;

	if (encode_batch(resp, request, &suits_worker, &err) != STATUS_OK) {
		batch_builder_rewind(request->batch, &request->begun);
		/* It may fit into a batch of its own. */
		if (request->begun.group_count > 0)
			return ANSWER_FULL;
		return suits_worker && resp->tcp->server.has_scripts
		    ? resp_exec_in_worker(resp, request)
		    : refuse_exec(request, &err);
	}
	groups = request->batch->end.group_count - request->begun.group_count;
	/* Every write had invalid arguments, so only reads are left. */
	if (groups == resp->client.is_watching) {
		batch_builder_rewind(request->batch, &request->begun);
		return ANSWER_READS;
	}
	*resp->call.pending = (struct resp_pending){0};
	hand_over(resp, request);
	return ANSWER_QUEUED;
}

enum answer
resp_exec_write(struct resp *resp, struct request *request)
{
	struct resp_transaction *transaction = resp->client.transaction;
	bool has_workers = resp->tcp->server.has_scripts;
	enum resp_preflight_need need =
	    resp_preflight_need(transaction, &resp->call, has_workers);
	enum status status;
	struct error err;

	resp->is_sent = false;
	if (need == PREFLIGHT_NEEDS_NOTHING)
		return send_batch(resp, request);
	if (need == PREFLIGHT_NEEDS_SCRIPT_WORKER)
		return resp_exec_in_worker(resp, request);
	if (need == PREFLIGHT_NEEDS_OWN_WRITES &&
	    resp->session->writes.count > 0)
		return ANSWER_WAITS;
	status = session_refresh(resp->tcp->front, &err);
	if (status == STATUS_OK)
		status =
		    resp_preflight(transaction, &resp->call, has_workers, &err);
	if (status == STATUS_OK)
		return send_batch(resp, request);
	if (status == STATUS_COLD)
		return ANSWER_WAITS;
	return has_workers ? resp_exec_in_worker(resp, request)
			   : refuse_exec(request, &err);
}

/* The reply */

static void
reply_from_batch(struct resp *resp, struct resp_transaction *transaction,
    const struct write_result *result, struct buffer *out)
{
	if (!resp_transaction_begin(
		transaction, &result->group, &result->commands, out))
		return;
	for (size_t mark = buffer_size(out);
	     resp_transaction_next(transaction, out); mark = buffer_size(out))
		(void)resp_count_error(
		    resp->tcp->resp, NULL, ROW_FAILED, out, mark);
}

static void
reply_from_worker(
    struct resp *resp, struct resp_transaction *transaction, struct buffer *out)
{
	if (!resp_transaction_splice_begin(
		transaction, resp->scripts.reply, out))
		return;
	while (resp_transaction_splice_copy(transaction, out)) {
		size_t mark = buffer_size(out);

		resp_transaction_splice_run(transaction, out);
		(void)resp_count_error(
		    resp->tcp->resp, NULL, ROW_FAILED, out, mark);
	}
}

void
resp_exec_reply(struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out)
{
	struct resp_transaction *transaction = pending->transaction;
	struct front *front = resp->tcp->front;
	struct reply_cursor cursor = result->commands;
	struct error err;

	/* The commands that run now must see the transaction's writes. */
	front->is_fresh = false;
	(void)!session_refresh(front, &err);
	resp->is_replying = true;
	if (result->outcome != WRITE_JUDGED) {
		error_set(&err, result->status, "%s", result->reason);
		resp_exec_fail(&err, result->outcome == WRITE_UNKNOWN, out);
	} else if (pending->form != PENDING_SCRIPT) {
		reply_from_batch(resp, transaction, result, out);
	} else if (result->group.result == GROUP_APPLIED) {
		reply_from_worker(resp, transaction, out);
	} else {
		resp_pending_reply(pending, &result->group, &cursor, out);
	}
	resp->is_replying = false;
	resp_transaction_close(transaction);
}
