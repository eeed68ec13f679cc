#include "frontend/redis/resp_drain.h"

#include "frontend/core/session/drain_credit.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/redis/blocking/waiters.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

/* The longest reply of a pop that finds nothing. */
#define EMPTY_REPLY "*-1\r\n"

static bool
may_earn_credit(const struct resp *resp, const struct request *request)
{
	return drain_credit_is_possible(
		   batch_builder_since(request->batch, &request->begun),
		   resp->scripts.taken_bytes) ||
	    drain_credit_is_worker_push(resp->call.arguments, resp->call.count);
}

bool
resp_drain_reroute(struct session *session, const struct request *request)
{
	struct resp *resp = session->protocol_state;
	struct resp_scripts *scripts = &resp->scripts;

	/* If the flag is still set, the router has not looked at it. */
	scripts->is_rerouted = !scripts->is_rerouted &&
	    (resp->is_in_multi || resp_is_for_scripts(resp->call.command)) &&
	    may_earn_credit(resp, request);
	scripts->are_expected |= scripts->is_rerouted;
	return scripts->is_rerouted;
}

/*
 * The session checks the disk only for writes that read, which keeps SET fast.
 * So it misses the SETEX and PUBLISH by which Celery stores a result.
 */
bool
resp_drain_is_possible(struct resp *resp, const struct request *request)
{
	return resp_transaction_publishes(resp->client.transaction) &&
	    request->batch->end.read_count == request->begun.read_count &&
	    write_quota_is_disk_short(resp->tcp->front->write_quota) &&
	    may_earn_credit(resp, request);
}

void
resp_drain_reply(const struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out)
{
	struct reply_cursor cursor = result->commands;
	size_t mark = buffer_size(out);
	size_t size;

	if (pending->form == PENDING_WAITED)
		waiters_write_reply(resp->waited, out);
	else
		resp_pending_reply(pending, &result->group, &cursor, out);
	size = buffer_size(out) - mark;
	if (size > strlen(EMPTY_REPLY) && out->data[out->start + mark] != '-')
		write_quota_note_pop(resp->tcp->front->write_quota,
		    pending->database,
		    slice_of(out->data + out->start + mark, size));
}
