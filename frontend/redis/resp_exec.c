#include "frontend/redis/resp_exec.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/limits.h"
#include "common/protocols/workers/script_message.h"
#include "common/log/log.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/keys/resp_dbsize.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/reply_estimate.h"
#include "frontend/redis/resp_drain.h"
#include "frontend/redis/resp_preflight.h"
#include "frontend/redis/resp_pipeline.h"
#include "frontend/redis/resp_route.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/search/search_queries.h"
#include "frontend/redis/server/cursor_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/small_edits.h"
#include "frontend/write_client/write_client.h"

/*
 * The estimate can be several times too low, as for new collections. So from
 * this size on the client's next request waits for the result, which keeps a
 * second attempt in a script worker possible.
 */
#define PIPELINED_BYTES_MAX (BATCH_EXPANSION_BYTES_MAX / 8)

_Static_assert(SMALL_EDITS_REWRITTEN_BYTES_MAX <= MULTI_REWRITTEN_BYTES_MAX,
    "a small transaction needs no estimate");

bool
resp_exec_takes(const struct resp_call *call)
{
	const struct resp_session *session = call->session;

	if (call->command->kind == KIND_EXEC)
		return !resp_transaction_is_broken(session->transaction) &&
		    !(session->is_watching && session->has_lost_watch);
	return (call->command->flags & CMD_AT_ONCE) == 0;
}

enum request_class
resp_exec_class(const struct resp_call *call)
{
	if (call->command->kind != KIND_EXEC)
		return REQUEST_LOCAL;
	return multi_route_choose(
		   resp_transaction_facts(call->session->transaction))
		    .route == ROUTE_READ
	    ? REQUEST_READ
	    : REQUEST_WRITE;
}

void
resp_exec_end(struct resp *resp)
{
	struct resp_session *client = &resp->client;

	/* A transaction that is under way is closed with its reply. */
	if (!resp->is_sent) {
		resp_transaction_close(client->transaction);
		resp_watches_end(client);
	}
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
	resp->queued_arguments += resp->call.count;
	resp_pipeline_count_range(resp, PIPELINE_RANGE_ARGUMENTS);
	return ANSWER_DONE;
}

/* Returns false if some key is on the disk, and has then started its read. */
static bool
has_keys_in_memory(struct resp *resp)
{
	struct error ignored;

	return front_refresh(resp->tcp->front, &ignored) != STATUS_OK ||
	    resp_transaction_has_keys(resp->client.transaction, &resp->call);
}

/* The transaction is under way, and now belongs to its pending reply. */
static void
hand_over(struct resp *resp, struct request *request, bool pauses)
{
	struct resp_transaction *transaction = resp->client.transaction;

	resp->call.pending->transaction = transaction;
	resp->is_sent = true;
	request->is_last = request->is_pause =
	    pauses || resp_transaction_has_local_commands(transaction);
}

static enum answer
refuse_exec(struct request *request, const struct error *err)
{
	resp_exec_fail(err, false, request->out);
	return ANSWER_REPLIED;
}

/* The read route */

static bool
has_effects(const struct resp_transaction *transaction)
{
	return resp_transaction_facts(transaction)->writes ||
	    resp_transaction_has_local_commands(transaction) ||
	    resp_transaction_publishes(transaction);
}

/* A scan of all keys could evict its own pages, and start over forever. */
bool
resp_exec_is_repeatable(const struct resp *resp)
{
	const struct resp_transaction *transaction = resp->client.transaction;

	return !has_effects(transaction) &&
	    !resp_transaction_facts(transaction)->scans_keys;
}

struct owner_check {
	const struct slot_table *table;
	enum status status;
	struct error *err;
};

static void
check_command_owner(void *context, const struct resp_call *call)
{
	struct owner_check *check = context;

	if (check->status == STATUS_OK)
		check->status =
		    resp_slots_check_owner(call, check->table, check->err);
}

/* A foreign key must redirect the whole EXEC, before any command has run. */
static enum status
check_owner(struct resp *resp, struct error *err)
{
	struct owner_check check = {
	    resp_slots_if_spread(resp->call.store), STATUS_OK, err};

	if (check.table != NULL)
		resp_transaction_show(resp->client.transaction, &resp->call,
		    check_command_owner, &check);
	return check.status;
}

static void
check_command_count(void *is_long, const struct resp_call *call)
{
	*(bool *)is_long = *(bool *)is_long || resp_dbsize_is_long(call);
}

/* The transaction route is closed while the write client is. */
static bool
counts_many_keys(struct resp *resp, const struct multi_facts *facts)
{
	bool is_long = false;

	if (facts->scans_keys &&
	    write_client_is_open(resp->tcp->front->write_client))
		resp_transaction_show(resp->client.transaction, &resp->call,
		    check_command_count, &is_long);
	return is_long;
}

/* All commands run even after a miss, so that their disk reads overlap. */
static enum answer
run_commands(struct resp *resp, struct request *request)
{
	struct resp_session *client = &resp->client;
	enum status status = STATUS_OK;
	bool holds = true;
	struct error err;

	if (client->is_watching)
		status = resp_watches_hold(
		    client->watches, resp->call.store, &holds, &err);
	if (status != STATUS_OK)
		resp_exec_fail(&err, false, request->out);
	else if (!holds)
		resp_write_null_array(request->out, resp_protocol(&resp->call));
	else if (resp_transaction_facts(client->transaction)->has_queries)
		return search_run_multi(resp);
	else
		return resp_transaction_run(client->transaction, &resp->call);
	return ANSWER_REPLIED;
}

/* Runs a MULTI that cannot start over after a wait for the disk. */
static enum answer
run_once(struct resp *resp, struct request *request, bool may_be_cold)
{
	struct cold_reads *cold = resp->tcp->front->cold;
	struct tcp_store *store = &resp->tcp->store;
	const struct tcp_store saved = *store;
	enum answer answer;

	if (may_be_cold && resp_can_offload(resp->session))
		return ANSWER_WRITES;
	cold_reads_let_wait(cold, true);
	/* A prefetch also touches pages that the probed lookups do not need. */
	store->prefetch = NULL;
	answer = run_commands(resp, request);
	store->prefetch = saved.prefetch;
	cold_reads_let_wait(cold, false);
	return answer;
}

static enum answer
run_read(struct resp *resp, struct request *request, struct multi_facts *facts)
{
	struct cold_reads *cold = resp->tcp->front->cold;
	bool runs_once = has_effects(resp->client.transaction);
	enum answer answer;
	struct error err;

	/* Otherwise the commands find out themselves what they miss. */
	if (runs_once && !has_keys_in_memory(resp))
		return ANSWER_WAITS;
	if (check_owner(resp, &err) != STATUS_OK)
		return refuse_exec(request, &err);
	facts->stores_cursor = cursor_writer_would_store(resp);
	facts->is_slow_read = counts_many_keys(resp, facts);
	if (multi_route_choose(facts).route != ROUTE_READ)
		return ANSWER_WRITES;
	if (runs_once)
		return run_once(resp, request,
		    facts->scans_keys ||
			reply_estimate_has_large_value(
			    &resp->call, resp->client.transaction));
	answer = run_commands(resp, request);
	if (!cold_reads_miss(cold))
		return answer;
	resp_take_back(&resp->call, request->mark);
	if (!resp_exec_is_repeatable(resp)) {
		cold_reads_pass(cold);
		return run_once(resp, request, true);
	}
	/* A command with many keys has stopped at its first miss. */
	(void)has_keys_in_memory(resp);
	return ANSWER_WAITS;
}

/* The transaction route */

static enum answer
run_in_worker(struct resp *resp, struct request *request, const char *reason)
{
	const struct resp_session *client = &resp->client;
	const struct batch_builder *system_writes;
	struct script_request multi;
	enum answer answer;

	resp->scripts.are_expected |= resp->session->writes.count > 0;
	/* A script worker should not wait for the disk. */
	if (!has_keys_in_memory(resp))
		return ANSWER_WAITS;
	system_writes =
	    resp_transaction_request(client->transaction, &resp->call, &multi);
	if (client->is_watching)
		multi.arguments = resp_watches_encoded(
		    client->watches, &multi.argument_count);
	answer = script_client_submit_multi(resp, &multi, system_writes);
	if (answer != ANSWER_SUBMITTED)
		return answer;
	log_event(LOG_DEBUG, "multi_in_worker", "reason=%s", reason);
	hand_over(resp, request, false);
	return answer;
}

bool
resp_exec_resubmit(struct session *session, struct pending_write *write)
{
	struct resp *resp = session->protocol_state;
	const struct batch_builder *system_writes;
	struct script_request multi;
	struct resp_pending pending;

	memcpy(&pending, write->note, sizeof(pending));
	if (pending.transaction == NULL)
		return false;
	system_writes =
	    resp_transaction_request(pending.transaction, &resp->call, &multi);
	/* The keys stay until the reply, for which the next WATCH waits. */
	if (resp_transaction_was_watched(pending.transaction))
		multi.arguments = resp_watches_encoded(
		    resp->client.watches, &multi.argument_count);
	if (!script_client_resubmit_multi(resp, &multi, system_writes))
		return false;
	pending.form = PENDING_SCRIPT;
	memcpy(write->note, &pending, sizeof(pending));
	return true;
}

/* The write route */

/* Returns zeroes for a small transaction. */
static struct tcp_copies
estimate(struct resp *resp, const struct request *request)
{
	if (request->batch->end.copy_count == request->begun.copy_count ||
	    small_edits_match(
		batch_builder_since(request->batch, &request->begun),
		&resp->tcp->store))
		return (struct tcp_copies){0};
	return tcp_estimate(resp->tcp, request);
}

/* Joins the encoded groups, and adds the facts that they show. */
static struct tcp_copies
inspect_batch(
    struct resp *resp, struct request *request, struct multi_facts *facts)
{
	const struct resp_session *client = &resp->client;
	struct batch_builder *batch = request->batch;
	struct tcp_copies copies = estimate(resp, request);

	/* The first group only checks the watched keys. */
	facts->has_no_valid_write =
	    batch->end.group_count - request->begun.group_count ==
	    client->is_watching;
	facts->has_invalid_mutation =
	    resp_transaction_facts(client->transaction)->has_invalid_mutation;
	facts->lacks_room_to_join = !batch_builder_join(batch, &request->begun);
	facts->may_drain_queue = resp_drain_is_possible(resp, request);
	facts->reads_chunks = copies.reads_chunks;
	facts->rewritten_bytes = copies.rewritten;
	return copies;
}

/* Takes the encoded transaction out of the batch, for another route. */
static enum answer
leave_batch(
    struct resp *resp, struct request *request, struct multi_route chosen)
{
	batch_builder_rewind(request->batch, &request->begun);
	request->old_bytes = 0;
	if (chosen.route == ROUTE_READ)
		return ANSWER_READS;
	return run_in_worker(resp, request, chosen.reason);
}

/* The estimate has the sizes from before the client's pending writes. */
static bool
may_exceed_batch(const struct resp *resp, const struct request *request,
    const struct tcp_copies *copies)
{
	size_t count =
	    request->batch->end.copy_count - request->begun.copy_count;

	return u64_max(copies->returned, copies->rewritten) >
	    PIPELINED_BYTES_MAX ||
	    count * resp_pipeline_growth(resp) > MULTI_REWRITTEN_BYTES_MAX;
}

static enum answer
run_in_batch(
    struct resp *resp, struct request *request, struct multi_facts *facts)
{
	const struct resp_session *client = &resp->client;
	struct multi_route chosen;
	struct tcp_copies copies;
	struct error err;

	if (resp_transaction_encode(client->transaction, &resp->call,
		client->is_watching ? client->watches : NULL,
		&err) != STATUS_OK) {
		batch_builder_rewind(request->batch, &request->begun);
		/* It may fit into a batch of its own. */
		return request->begun.group_count > 0
		    ? ANSWER_FULL
		    : refuse_exec(request, &err);
	}
	copies = inspect_batch(resp, request, facts);
	chosen = multi_route_choose(facts);
	if (chosen.route != ROUTE_WRITE)
		return leave_batch(resp, request, chosen);
	request->old_bytes = u64_min(copies.returned, REPLY_BYTES_MAX);
	*resp->call.pending = (struct resp_pending){0};
	hand_over(resp, request, may_exceed_batch(resp, request, &copies));
	return ANSWER_QUEUED;
}

/* Choosing the route */

enum answer
resp_exec_run(struct resp *resp, struct request *request, bool is_among_scripts)
{
	struct resp_transaction *transaction = resp->client.transaction;
	struct multi_facts facts = *resp_transaction_facts(transaction);
	struct multi_route chosen;
	struct error err;

	resp->is_sent = false;
	facts.is_among_scripts = is_among_scripts;
	facts.is_import = resp->session->waiter.passes_fences &&
	    resp_transaction_count(transaction) > 1;
	/*
	 * After ANSWER_READS or ANSWER_WRITES, EXEC runs again in the other
	 * class. That class then stands for the fact that caused the change.
	 */
	if (request->class == REQUEST_READ) {
		facts.has_no_valid_write = facts.writes;
		return run_read(resp, request, &facts);
	}
	facts.stores_cursor = !facts.writes && cursor_writer_would_store(resp);
	facts.is_slow_read = !facts.writes && !facts.stores_cursor;
	chosen = multi_route_choose(&facts);
	if (chosen.route == ROUTE_WRITE) {
		if (front_refresh(resp->tcp->front, &err) != STATUS_OK)
			return refuse_exec(request, &err);
		resp_preflight_inspect(transaction, &resp->call, &facts);
		chosen = multi_route_choose(&facts);
	}
	return chosen.route == ROUTE_WRITE
	    ? run_in_batch(resp, request, &facts)
	    : run_in_worker(resp, request, chosen.reason);
}

/* The reply */

static void
reply_from_batch(struct resp *resp, struct resp_transaction *transaction,
    const struct write_result *result, struct buffer *out)
{
	struct error err;

	if (UNLIKELY(result->worst > GROUP_CONDITION_FAILED) &&
	    resp_transaction_check_limits(transaction, &result->group,
		&result->commands, &err) != STATUS_OK) {
		resp_exec_fail(&err, false, out);
		return;
	}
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

/* The store has refused the one group of a worker's commit. */
static void
reply_to_failed_commit(const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out)
{
	const struct resp_call exec = {.command = &resp_commands[pending->row]};
	struct reply_cursor cursor = result->commands;
	struct buffer cause = {0};
	struct error err;

	resp_pending_reply(pending, &result->group, &cursor, &cause);
	(void)resp_limit_error(&exec, buffer_slice(&cause), &err);
	buffer_deinit(&cause);
	resp_exec_fail(&err, false, out);
}

void
resp_exec_reply(struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out)
{
	struct resp_transaction *transaction = pending->transaction;
	struct front *front = resp->tcp->front;
	bool is_unreadable = false;
	struct error err;

	/* The commands that run now must see the transaction's writes. */
	front->is_fresh = false;
	(void)!front_refresh(front, &err);
	resp->is_replying = true;
	/* These commands, such as ACL GETUSER, cannot run again. */
	cold_reads_let_wait(front->cold, true);
	tcp_forget_failure(resp->tcp);
	if (result->outcome != WRITE_EVALUATED) {
		error_set(&err, result->status, "%s", result->reason);
		resp_exec_fail(&err, result->outcome == WRITE_UNKNOWN, out);
	} else if (pending->form != PENDING_SCRIPT) {
		reply_from_batch(resp, transaction, result, out);
	} else if (result->group.result == GROUP_APPLIED) {
		is_unreadable = script_unreadable_find(resp->scripts.notes);
		reply_from_worker(resp, transaction, out);
	} else {
		reply_to_failed_commit(pending, result, out);
	}
	if (is_unreadable || tcp_met_unreadable(resp->tcp))
		tally_unreadable_result(&front->tally, METRIC_PROTOCOL_RESP);
	cold_reads_let_wait(front->cold, false);
	resp->is_replying = false;
	resp_transaction_close(transaction);
	if (!resp->client.is_watching)
		resp_watches_free(&resp->client);
}
