/* Passes a blocked command to the successor, which runs it again. */
#include "common/handover/state_coder.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/redis/blocking/waiters.h"
#include "frontend/redis/blocking/waiters_private.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

void
waiters_report(const struct resp *resp, struct session_progress *out)
{
	const struct waiter *waiter = resp->waiter;

	/* A command from the previous handover has to block here first. */
	if (session_is_replaying(resp->session))
		out->is_in_request = out->is_blocked = true;
	if (waiter == NULL)
		return;
	out->is_blocked = true;
	out->is_parked = waiter->has_waited && waiter->state == WAITER_WAITS &&
	    waiter->end == WAITER_STAYS;
	out->blocked_order = waiter->order;
}

/* The arguments of an XREAD have the ID that its $ stood for. */
static void
write_request(const struct resp_call *call, struct buffer *out)
{
	resp_write_array(out, call->count);
	for (uint32_t i = 0; i < call->count; i++)
		resp_write_bulk(out, call->arguments[i]);
}

static bool
is_reply_muted(const struct session *session)
{
	const struct pending_writes *writes = &session->writes;
	struct resp_pending pending;

	memcpy(&pending, writes->items[writes->first].note, sizeof(pending));
	return pending.is_muted;
}

void
waiters_code(struct resp *resp, struct state_coder *coder)
{
	const struct waiter *waiter = resp->waiter;
	struct buffer text = {0};
	struct slice request;
	bool is_muted;

	if (!state_flag(coder, waiter != NULL))
		return;
	if (waiter != NULL)
		write_request(&waiter->call, &text);
	request = state_bytes(coder, buffer_slice(&text), SIZE_MAX);
	resp->blocked_ms =
	    state_past(coder, waiter != NULL ? waiter->since_ms : 0);
	is_muted =
	    state_flag(coder, waiter != NULL && is_reply_muted(resp->session));
	buffer_deinit(&text);
	if (!state_require(coder, resp->client.transaction == NULL))
		return;
	session_replay(resp->session, request);
	/* The command has already used up a CLIENT REPLY SKIP. */
	if (is_muted && resp->client.muting == RESP_SPEAKS)
		resp->client.muting = RESP_SKIPS;
}
