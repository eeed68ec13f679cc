#include "frontend/core/session/session_reads.h"

#include "common/base/check.h"
#include "common/lsm/view/view_reader.h"
#include "common/net/stream.h"
#include "common/shard/slot_table.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/session/session.h"
#include "frontend/write_client/write_client.h"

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

/* Returns true if a move may release slots before the open batch is applied. */
static bool
may_lose_slots(struct front *front)
{
	const struct slot_table *table;
	struct error ignored;

	if (front_refresh(front, &ignored) != STATUS_OK)
		return true;
	table = view_reader_slots(front->reader);
	return table != NULL && slot_table_has(table, SLOTS_EXPORTING);
}

/*
 * Answers a read from the open batch, if that batch holds all the session's
 * pending writes and determines the values of the keys. The read takes effect
 * together with the batch. Returns false if it must wait, since other clients
 * may change keys that the batch does not cover. Replies that include sequence
 * numbers cannot be built yet.
 */
static bool
answer_from_writes(struct session *session, struct request *request)
{
	struct pending_writes *writes = &session->writes;
	struct batch_builder *batch = write_client_gathers(
	    session->front->write_client, writes->items[writes->first].batch);
	struct slice reply;

	if (batch == NULL || request->class != REQUEST_READ ||
	    request->operation != METRIC_OPERATION_GET ||
	    session->protocol->metric != METRIC_PROTOCOL_RESP ||
	    !batch_builder_is_answerable(batch) ||
	    (UNLIKELY(session->front->is_sharded) &&
		may_lose_slots(session->front)))
		return false;
	request->batch = batch;
	if (session->protocol->answer(session, request) != ANSWER_REPLIED)
		return false;
	reply = buffer_slice(request->out);
	if (reply.size == 0 || !pending_writes_add_read(writes, reply, false))
		return false;
	/* The GET is measured when its reply is sent, with the write's. */
	tally_add(&session->front->tally, METRIC_OPERATION_COUNT);
	return true;
}

/*
 * Answers a request whose reply depends on no result, and only has to follow
 * the pending ones, such as QUEUED in a MULTI. Returns false if it must wait.
 */
static bool
answer_certain(struct session *session, struct request *request)
{
	struct pending_writes *writes = &session->writes;
	enum answer answer;

	if (!request->is_certain ||
	    !pending_writes_has_room(writes, CERTAIN_REPLY_BYTES_MAX))
		return false;
	answer = session->protocol->answer(session, request);
	if (answer != ANSWER_REPLIED && answer != ANSWER_DONE)
		return false;
	CHECK(
	    pending_writes_add_read(writes, buffer_slice(request->out), true));
	tally_add(&session->front->tally, request->operation);
	return true;
}

bool
session_answer_ahead(struct session *session, struct request *request)
{
	return answer_certain(session, request) ||
	    answer_from_writes(session, request);
}
