/*
 * Not passed, of struct resp:
 *   set up again         tcp session call memory_bytes is_plain target_link
 *                        queued_arguments pending_arguments counted_batch
 *                        enlarging_batch
 *   of a single request  parser task deferred is_in_multi is_sent ahead stat
 *                        spent_ns is_replying question cursor_write
 *                        prefix_delete waited will_wait barrier save query
 *                        catalog_commit bridge status
 *   by their modules     feed subscriber waiter blocked_ms tracker
 *                        is_redirect_target owes_all blocked_watch
 * Not passed, of struct resp_session:
 *   set up again         work draws expects_long_value
 *   derived              id is_subscriber
 *   by its module        watches
 */
#include "frontend/redis/resp_handover.h"

#include "common/base/array.h"
#include "common/codec/append.h"
#include "common/handover/state_coder.h"
#include "frontend/redis/admin/resp_monitor.h"
#include "frontend/redis/blocking/waiters.h"
#include "frontend/redis/cluster/node_role.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "frontend/redis/pubsub/notifier.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/resp_exec.h"
#include "frontend/redis/search/search_queries.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_parameters.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/server/watch_memory.h"
#include "frontend/redis/tracking/tracker.h"

struct session_progress
resp_progress(const struct session *session)
{
	const struct resp *resp = session->protocol_state;
	const struct sentinel *sentinel = resp->tcp->sentinel;
	struct session_progress progress = {
	    .is_in_request = (tcp_task_has_begun(&resp->task) &&
				 !search_query_is_repeatable(resp)) ||
		resp->question != NULL || resp->cursor_write != NULL ||
		resp->prefix_delete != NULL || resp->save != NULL ||
		resp->catalog_commit != NULL ||
		(sentinel != NULL && sentinel->failover.session == session),
	    .is_slow = resp->scripts.slow != NULL,
	    .needs_messages =
		resp->client.is_subscriber || resp->is_redirect_target,
	};

	waiters_report(resp, &progress);
	return progress;
}

static void
code_settings(struct resp *resp, struct state_coder *coder)
{
	struct resp_session *client = &resp->client;
	const struct tcp_shared *tcp = resp->tcp;

	client->is_resp3 = state_flag(coder, client->is_resp3);
	client->is_sentinel = state_number(coder, client->is_sentinel,
				  tcp->sentinel != NULL) != 0;
	client->is_cluster = state_flag(coder, client->is_cluster);
	client->is_readonly = state_flag(coder, client->is_readonly);
	client->is_no_touch = state_flag(coder, client->is_no_touch);
	client->allows_cross_slot =
	    state_flag(coder, client->allows_cross_slot);
	STATE_NUMBER(coder, client->database, tcp->server.databases - 1);
	STATE_NUMBER(coder, client->consistency, CONSISTENCY_QUORUM);
	STATE_NUMBER(coder, client->muting, RESP_IS_SILENT);
	client->is_watching = state_flag(coder, client->is_watching);
	client->has_lost_watch = state_flag(coder, client->has_lost_watch);
	state_buffer(coder, &client->name, CLIENT_NAME_BYTES_MAX);
	resp->is_kept = state_flag(coder, resp->is_kept);
	STATE_NUMBER(coder, resp->reported_role, REPORTED_REPLICA);
	tcp->resp->reported_roles |= resp->reported_role;
}

/* Takes the next of resp_transaction_queued(). The caller frees *arguments. */
static bool
take_command(struct slice *queued, struct slice **arguments, uint32_t *count)
{
	if (!u32_take(queued, count) || *count == 0 ||
	    *count > queued->size / sizeof(uint32_t))
		return false;
	*arguments = mem_resize(*arguments, *count * sizeof(**arguments));
	for (uint32_t i = 0; i < *count; i++)
		if (!sized_take(queued, &(*arguments)[i]))
			return false;
	return true;
}

/* Returns true if the client itself could queue this command now. */
static bool
may_queue(struct resp_call *call)
{
	enum request_class class;

	return resp_call_find(call, &class) == ANSWER_AGAIN &&
	    call->command->kind != KIND_EXEC && resp_exec_takes(call) &&
	    (!identity_is_limited(call->identity) || resp_access_allows(call));
}

/* A command that is refused here makes EXEC fail, as it would have at first. */
static void
queue_again(struct resp *resp, struct slice queued)
{
	struct resp_transaction *transaction = resp->client.transaction;
	struct resp_call call = resp->call;
	struct slice *arguments = NULL;
	struct buffer ignored = {0};

	call.out = &ignored;
	while (queued.size > 0 && !resp_transaction_is_broken(transaction)) {
		bool is_whole = take_command(&queued, &arguments, &call.count);

		call.arguments = arguments;
		call.database = resp->client.database;
		if (is_whole && may_queue(&call))
			resp_transaction_queue(transaction, &call);
		else
			resp_transaction_break(transaction);
		buffer_clear(&ignored, SIZE_MAX);
	}
	mem_free(arguments);
	buffer_deinit(&ignored);
	resp->session->kept_bytes = resp_transaction_bytes(transaction);
}

static void
code_transaction(struct resp *resp, struct state_coder *coder)
{
	const struct identity *identity = &resp->session->identity;
	struct resp_transaction *transaction = resp->client.transaction;
	struct slice queued = SLICE_EMPTY;
	bool is_broken = false;

	if (!state_flag(coder, transaction != NULL))
		return;
	if (transaction != NULL) {
		queued = resp_transaction_queued(transaction);
		is_broken = resp_transaction_is_broken(transaction) ||
		    (identity_is_limited(identity) &&
			resp->rights != identity->changes);
	}
	is_broken = state_flag(coder, is_broken);
	queued = state_bytes(coder, queued, UINT32_MAX);
	STATE_NUMBER(coder, resp->queued, UINT32_MAX);
	if (!state_is_restoring(coder))
		return;
	/* `rights` is 0, so EXEC fails if the client's user has changed. */
	resp->client.transaction = resp_transaction_create(&resp->client);
	if (is_broken)
		resp_transaction_break(resp->client.transaction);
	queue_again(resp, queued);
}

void
resp_code(struct session *session, struct state_coder *coder)
{
	struct resp *resp = session->protocol_state;

	code_settings(resp, coder);
	if (coder->is_decoding && resp->client.is_sentinel) {
		session->protocol = &redis_sentinel_protocol;
		session->identity.may_be_anonymous =
		    resp->tcp->sentinel->allows_anonymous;
	}
	resp_watches_code(&resp->client, &watch_memory_account,
	    resp->tcp->server.databases, coder);
	code_transaction(resp, coder);
	resp_messages_code(resp, coder);
	tracker_code(resp, coder);
	monitor_code(resp, coder);
	waiters_code(resp, coder);
	state_buffer(coder, &resp->client.library_name, CLIENT_NAME_BYTES_MAX);
	state_buffer(
	    coder, &resp->client.library_version, CLIENT_NAME_BYTES_MAX);
	if (coder->is_decoding)
		resp_listen(resp);
}

/* The rest of `scripts` is about the requests in progress. */
uint64_t *
resp_push_credit(struct session *session)
{
	struct resp *resp = session->protocol_state;

	return &resp->scripts.taken_bytes;
}

void
resp_code_worker(void *context, struct state_coder *coder)
{
	struct tcp_shared *tcp = context;

	resp_parameters_code(tcp->resp, coder);
	if (state_is_restoring(coder))
		resp_parameters_save(tcp->resp);
	notifier_code(tcp->resp->notifier, coder);
	trackers_code(tcp->trackers, coder);
	if (state_number(coder, tcp->sentinel != NULL, tcp->sentinel != NULL))
		sentinel_events_code(&tcp->sentinel->events, coder);
}

bool
resp_worker_is_settled(void *context)
{
	const struct tcp_shared *tcp = context;

	return notifier_is_settled(tcp->resp->notifier);
}
