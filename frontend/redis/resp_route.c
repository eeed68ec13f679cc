#include "frontend/redis/resp_route.h"

#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"
#include "common/engine/reader/write_status.h"
#include "frontend/redis/blocking/wakeup_barrier.h"
#include "frontend/redis/cluster/shard_route.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/strings/resp_hyperloglog.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/write_intent.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/reply_estimate.h"
#include "frontend/redis/resp_exec.h"
#include "frontend/redis/resp_pipeline.h"
#include "frontend/redis/resp_prefix_delete.h"
#include "frontend/redis/search/search_changes.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/commands/streams/delivery_budget.h"
#include "frontend/core/call/tcp_ahead.h"
#include "frontend/write_client/write_client.h"

/* A larger MULTI goes to a script worker only if it needs one. */
#define MULTI_BYTES_SMALL (256u << 10)

/* A delivery that returns no more never waits for reply memory. */
#define DELIVERED_BYTES_SMALL 4096U

/* Choosing the route */

bool
resp_lacks_block_option(const struct resp_call *call)
{
	if (call->command->keys[0].form != SPEC_STREAMS)
		return false;
	for (uint32_t i = 1; i < call->count; i++)
		if (resp_is_word(call->arguments[i], "block"))
			return false;
	return true;
}

/* Returns true if the command is about to register as a blocked client. */
static inline bool
may_block(struct resp *resp, const struct request *request)
{
	const struct resp_command *command = resp->call.command;
	bool found_nothing;

	if (LIKELY((command->flags & CMD_BLOCKING) == 0))
		return false;
	found_nothing = resp->will_wait && request->class == REQUEST_WRITE;
	resp->will_wait = false;
	return !resp->is_in_multi &&
	    ((command->route == ROUTE_WRITE &&
		 !resp_lacks_block_option(&resp->call)) ||
		found_nothing);
}

/* Returns false if the reply may need streaming, which workers lack. */
static bool
fits_worker_reply(const struct resp *resp)
{
	struct error ignored;

	return front_refresh(resp->tcp->front, &ignored) == STATUS_OK &&
	    !reply_estimate_is_huge(&resp->call, resp->client.transaction);
}

bool
resp_can_offload(struct session *session)
{
	const struct resp *resp = session->protocol_state;
	const struct resp_command *command = resp->call.command;
	const struct front *front = session->front;

	/* The transaction route needs a leader. A read needs no space. */
	if (command == NULL || !write_client_is_open(front->write_client) ||
	    write_status_is_unavailable(
		front->write_status, loop_now_ms(front->loop)))
		return false;
	if (resp->is_in_multi) {
		const struct multi_facts *facts =
		    resp_transaction_facts(resp->client.transaction);

		return !facts->writes && !facts->has_queries &&
		    fits_worker_reply(resp);
	}
	return (command->route == ROUTE_READ ||
		   write_intent_is_read_form(&resp->call)) &&
	    resp_is_for_scripts(command) && resp_names_keys(command) &&
	    ((command->flags & CMD_BLOCKING) == 0 ||
		resp_lacks_block_option(&resp->call)) &&
	    fits_worker_reply(resp);
}

bool
resp_joins_transactions(const struct resp *resp, const struct request *request)
{
	const struct resp_transaction *transaction = resp->client.transaction;
	const struct resp_command *command = resp->call.command;

	if (request->class == REQUEST_READ && resp_is_for_scripts(command))
		return fits_worker_reply(resp);
	/* SCRIPT LOAD. */
	if (request->class == REQUEST_READ &&
	    (command->flags & CMD_SCRIPT) != 0)
		return true;
	if (request->size == request->input.size || resp->client.is_subscriber)
		return false;
	if (transaction != NULL)
		return request->class == REQUEST_READ && resp->is_in_multi &&
		    resp_exec_is_repeatable(resp) &&
		    !resp_transaction_facts(transaction)->has_slow_command &&
		    fits_worker_reply(resp);
	/* PING, ECHO, TIME and PUBLISH. */
	return request->class == REQUEST_LOCAL &&
	    resp_is_for_scripts(command) &&
	    (command->flags & (CMD_FAST | CMD_WRITE)) == CMD_FAST &&
	    command->kind != KIND_SELECT && request->size <= MULTI_BYTES_SMALL;
}

bool
resp_runs_as_read(const struct resp *resp, const struct request *request)
{
	return request->may_only_read && !resp->is_in_multi &&
	    resp->call.command->route == ROUTE_TRANSACTION &&
	    !resp_has_pending_transactions(resp);
}

/* Returns true if a script worker can run the request. */
static bool
suits_worker(const struct resp *resp, const struct request *request)
{
	const struct resp_command *command = resp->call.command;

	if (request->class != REQUEST_WRITE)
		return false;
	if (resp->is_in_multi)
		return resp_transaction_bytes(resp->client.transaction) <=
		    MULTI_BYTES_SMALL;
	return (command->flags & CMD_SCRIPT) != 0 ||
	    resp_is_for_scripts(command);
}

/*
 * Returns true if a write should share the commit of the scripts that probably
 * follow it. They are expected if the client's last pipeline had a script after
 * a write. The whole pipeline then needs one sync instead of two. A rerouted
 * write sets that flag too, so that other writes test only one.
 */
static bool
precedes_scripts(struct resp *resp, const struct request *request)
{
	if (resp->scripts.is_rerouted) {
		resp->scripts.is_rerouted = resp->scripts.are_expected = false;
		return resp->is_in_multi ||
		    resp_is_for_scripts(resp->call.command);
	}
	if (request->size == request->input.size ||
	    !suits_worker(resp, request))
		return false;
	resp->scripts.are_expected = false;
	return true;
}

static __attribute__((noinline)) bool
is_bulk_write(struct resp *resp)
{
	struct front *front = resp->tcp->front;
	const struct bulk_conditions conditions = {
	    .has_pending_writes = resp->session->writes.count > 0,
	    .is_disk_short = write_status_is_short(
		front->write_status, loop_now_ms(front->loop))};
	struct bulk_estimate estimate = {false, REMOVED_COUNT_UNKNOWN};
	struct error ignored;

	if (front_refresh(front, &ignored) == STATUS_OK)
		estimate = resp_bulk_estimate(&resp->call, conditions);
	resp_pipeline_count_range(resp, estimate.removed_count);
	return estimate.is_bulk;
}

/*
 * Returns true if the work of a request is large enough to stall the event loop
 * or storaged. A large read arrives here on its second pass, reclassified as a
 * write.
 */
static inline bool
is_unbounded(struct resp *resp)
{
	const struct resp_call *call = &resp->call;

	if (UNLIKELY(call->command->route == ROUTE_READ))
		return resp_is_for_scripts(call->command);
	return UNLIKELY(resp_may_be_bulk(call)) && is_bulk_write(resp);
}

/* Returns true if a write must follow scripts, or should precede them. */
static inline bool
is_among_scripts(struct resp *resp, const struct request *request)
{
	return UNLIKELY(resp_has_pending_transactions(resp)) ||
	    (UNLIKELY(resp->scripts.are_expected) &&
		precedes_scripts(resp, request));
}

/* For a command outside a MULTI. */
static inline enum resp_route
choose_route(struct resp *resp, const struct request *request)
{
	const struct resp_command *command = resp->call.command;

	if (request->class != REQUEST_WRITE)
		return (enum resp_route)request->class;
	if (UNLIKELY((command->flags & CMD_SCRIPT) != 0) ||
	    is_among_scripts(resp, request) || is_unbounded(resp))
		return ROUTE_TRANSACTION;
	/* A local command can be a write, as CONFIG SET sometimes is. */
	return UNLIKELY(command->route == ROUTE_TRANSACTION) ? ROUTE_TRANSACTION
							     : ROUTE_WRITE;
}

/* Returns false if a queued request has no XREADGROUP, XCLAIM or XAUTOCLAIM. */
static inline bool
may_deliver(const struct resp *resp, const struct request *request)
{
	uint8_t form = resp->call.pending->form;

	return delivery_budget_is_needed(request->batch) &&
	    (resp->is_in_multi || form == PENDING_GROUP_READ ||
		form == PENDING_CLAIMED || form == PENDING_AUTOCLAIMED);
}

/*
 * Fits the deliveries of a queued request into a batch, and has the session
 * reserve memory for their reply.
 */
static __attribute__((noinline)) enum answer
limit_deliveries(struct resp *resp, struct request *request)
{
	const struct tcp_store *store = resp->call.store;
	struct delivery_budget budget = {0};
	struct error ignored;

	if (front_refresh(resp->tcp->front, &ignored) != STATUS_OK)
		return ANSWER_QUEUED;
	if (resp->is_in_multi) {
		delivery_budget_apply_blocking(
		    &budget, store, request->batch, &request->begun);
	} else if (!delivery_budget_apply(
		       &budget, store, request->batch, &request->begun)) {
		batch_builder_rewind(request->batch, &request->begun);
		return ANSWER_WAITS;
	}
	if (budget.reply_bytes > DELIVERED_BYTES_SMALL)
		request->old_bytes += budget.reply_bytes;
	return ANSWER_QUEUED;
}

/*
 * The routes. Every request that touches data enters through one of these three
 * functions, except an EXEC.
 */

static inline enum answer
run_read(struct resp *resp, struct request *request)
{
	struct resp_call *call = &resp->call;

	if ((call->command->flags & CMD_PREFETCHES) != 0)
		tcp_look_ahead(resp->tcp, call->database, &resp->ahead, request,
		    tcp_ahead_resp);
	return resp_call_run(call);
}

static inline enum answer
run_write(struct resp *resp, struct request *request)
{
	enum answer answer = resp_call_run(&resp->call);

	return answer == ANSWER_QUEUED && UNLIKELY(may_deliver(resp, request))
	    ? limit_deliveries(resp, request)
	    : answer;
}

/*
 * Returns true if the reader has all writes that precede the request.
 * A member of a cluster would first have to ask its leader.
 */
static bool
reads_latest_state(const struct resp *resp)
{
	struct front *front = resp->tcp->front;
	struct error ignored;

	return front->reads == NULL && resp->session->writes.count == 0 &&
	    !resp_has_pending_transactions(resp) &&
	    front_refresh(front, &ignored) == STATUS_OK;
}

static __attribute__((noinline)) enum answer
run_transaction(struct resp *resp, struct request *request)
{
	struct resp_call *call = &resp->call;

	if (call->command->kind == KIND_SEARCH)
		return search_change_run(resp, request);
	if (resp_is_short_pfadd(call) && reads_latest_state(resp) &&
	    resp_answer_redundant_pfadd(call))
		return ANSWER_REPLIED;
	/* Only inside a transaction must a prefix be deleted atomically. */
	if (call->command->keys[0].form == SPEC_PREFIX &&
	    call->command->route == ROUTE_TRANSACTION &&
	    !resp_prefix_is_dry_run(call))
		return resp_prefix_delete_start(resp, request);
	if ((call->command->flags & CMD_SCRIPT) != 0 ||
	    call->command->kind == KIND_COPY)
		resp->scripts.are_expected |= resp->session->writes.count > 0;
	return (call->command->flags & CMD_SCRIPT) == 0
	    ? resp_run_as_transaction(call)
	    : resp_call_run(call);
}

static __attribute__((noinline)) enum answer
run_in_multi(struct resp *resp, struct request *request)
{
	enum answer answer;

	if (request->class == REQUEST_LOCAL)
		return resp_exec_queue(resp, request);
	answer = resp_exec_run(resp, request,
	    request->class == REQUEST_WRITE && is_among_scripts(resp, request));
	return answer == ANSWER_QUEUED && may_deliver(resp, request)
	    ? limit_deliveries(resp, request)
	    : answer;
}

enum answer
resp_route(struct resp *resp, struct request *request)
{
	if (UNLIKELY(resp->tcp->front->is_sharded)) {
		enum routing_verdict verdict = shard_route(resp, request);

		if (verdict != ROUTING_HERE)
			return verdict == ROUTING_WAITS ? ANSWER_WAITS
							: ANSWER_REPLIED;
	}
	/* The commit hook is set only while this worker has blocked clients. */
	if (UNLIKELY(resp->tcp->front->on_commit != NULL) &&
	    request->class != REQUEST_LOCAL &&
	    wakeup_barrier_holds(resp, request))
		return ANSWER_WAITS;
	/* The client's own pending writes may add what it would wait for. */
	if (may_block(resp, request))
		return resp->session->writes.count > 0
		    ? ANSWER_WAITS
		    : run_write(resp, request);
	/*
	 * No other route may overtake the client's pending transactions. MULTI
	 * and the commands that it queues touch no data.
	 */
	if (UNLIKELY(resp_has_pending_transactions(resp)) &&
	    !request->is_certain && !suits_worker(resp, request))
		return ANSWER_WAITS;
	if (UNLIKELY(resp->is_in_multi))
		return run_in_multi(resp, request);
	switch (choose_route(resp, request)) {
	case ROUTE_READ:
		return run_read(resp, request);
	case ROUTE_WRITE:
		return run_write(resp, request);
	case ROUTE_TRANSACTION:
		return run_transaction(resp, request);
	case ROUTE_LOCAL:
		break;
	}
	return resp->call.command->kind == KIND_SUBSCRIBE
	    ? resp_messages_subscribe(resp, request)
	    : resp_call_run(&resp->call);
}
