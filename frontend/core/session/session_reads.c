#include "frontend/core/session/session_reads.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/net/stream.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/session/session.h"

/* Upper bound for the reply to a request with is_certain. */
#define CERTAIN_REPLY_BYTES_MAX 4096

/* The permit's index may have been applied since the last refresh. */
static bool
is_applied(const struct front *front, const struct read_permit *permit)
{
	return front->reads == NULL ||
	    view_reader_applied_index(front->reader) >= permit->index;
}

bool
session_is_prepared(struct session *session, const struct request *request)
{
	struct front *front = session->front;
	struct error ignored;

	return !cold_reads_ask_now(front->cold) ||
	    front_refresh(front, &ignored) != STATUS_OK ||
	    cold_reads_have(front->cold,
		batch_builder_since(request->batch, &request->begun));
}

enum read_verdict
session_may_read(
    struct session *session, const struct request *request, struct error *err)
{
	struct front *front = session->front;

	if (front->reads != NULL) {
		uint64_t arrived = stream_received_bytes(session->stream);
		struct read_wish wish = {.consistency = request->consistency,
		    .arrived = arrived,
		    .end = arrived - request->input.size + request->size,
		    .ends_if_isolated = request->needs_no_majority};
		enum read_verdict verdict =
		    reads_judge(front->reads, &session->permit, &wish, err);

		if (verdict == READ_FAILS && request->needs_no_majority)
			return front_refresh(front, err) == STATUS_OK
			    ? READ_GOES
			    : READ_FAILS;
		if (verdict != READ_GOES)
			return verdict;
	}
	if (front->is_fresh && is_applied(front, &session->permit))
		return READ_GOES;
	if (view_reader_refresh(front->reader, err) != STATUS_OK)
		return READ_FAILS;
	front->is_fresh = true;
	if (is_applied(front, &session->permit))
		return READ_GOES;
	/* Only after the runtime directory was lost, or the store replaced. */
	(void)error_set(err, STATUS_UNAVAILABLE,
	    "the store of this node is recovering, and has not caught up yet");
	return READ_FAILS;
}

bool
session_lacks_majority(const struct session *session)
{
	struct reads *reads = session->front->reads;

	if (reads == NULL)
		return false;
	/* A granted barrier is newer than the lease page's flag. */
	return session->permit.state == READ_REFUSED ||
	    (session->permit.consistency == CONSISTENCY_LOCAL &&
		reads_is_isolated(reads));
}

bool
session_answer_ahead(struct session *session, struct request *request)
{
	struct pending_writes *writes = &session->writes;
	enum answer answer;

	if (!pending_writes_has_room(writes, CERTAIN_REPLY_BYTES_MAX))
		return false;
	answer = session->protocol->answer(session, request);
	if (answer != ANSWER_REPLIED && answer != ANSWER_DONE)
		return false;
	pending_writes_add_reply(writes, buffer_slice(request->out));
	tally_add(&session->front->tally, request->operation);
	return true;
}
