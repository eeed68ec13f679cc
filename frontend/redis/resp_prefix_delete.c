#include "frontend/redis/resp_prefix_delete.h"

#include <inttypes.h>

#include "frontend/core/session/prefix_delete.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_client.h"

static void
write_reply(
    uint64_t count, const struct write_result *result, struct buffer *out)
{
	if (result->outcome == WRITE_EVALUATED)
		resp_write_integer(out, (int64_t)count);
	else
		resp_write_error(out,
		    "UNKNOWN %" PRIu64 " keys were already deleted; repeat the "
		    "command to delete the rest: %s",
		    count, result->reason);
}

static void
on_done(struct session *session, uint32_t reply_number,
    const struct write_result *result)
{
	static const struct write_result replied = {.outcome = WRITE_EVALUATED};
	struct resp *resp = session->protocol_state;
	struct prefix_delete *deletion = resp->prefix_delete;
	uint64_t count = prefix_delete_count(deletion);
	struct buffer reply = {0};

	resp->prefix_delete = NULL;
	resp->waited = &reply;
	write_reply(count, result, &reply);
	/* A failure before the first deletion is that of any other write. */
	session_fill_reply(
	    session, reply_number, count > 0 ? &replied : result);
	buffer_deinit(&reply);
	prefix_delete_close(deletion);
}

enum answer
resp_prefix_delete_start(struct resp *resp, struct request *request)
{
	struct resp_call *call = &resp->call;
	struct session *session = resp->session;
	enum read_verdict verdict;
	struct error err;

	if (session->writes.count > 0)
		return ANSWER_WAITS;
	if (!resp_prefix_check_deletion(call))
		return ANSWER_REPLIED;
	request->consistency = CONSISTENCY_LEASE;
	verdict = session_may_read(session, request, &err);
	if (verdict == READ_WAITS)
		return ANSWER_WAITS;
	if (verdict == READ_FAILS) {
		resp_pending_fail(&err, false, call->out);
		return ANSWER_REPLIED;
	}
	resp->prefix_delete =
	    prefix_delete_create(call->database, call->arguments[1]);
	prefix_delete_start(
	    resp->prefix_delete, session, &resp->tcp->reader, on_done);
	*call->pending = (struct resp_pending){.form = PENDING_WAITED};
	request->is_last = request->is_pause = true;
	return ANSWER_SUBMITTED;
}
