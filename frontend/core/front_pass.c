/* The stopping worker's side of front_handover.h. */
#include "frontend/core/front_handover.h"

#include <inttypes.h>

#include "common/base/array.h"
#include "common/base/failure_timeout.h"
#include "common/base/sync_point.h"
#include "common/loop/loop.h"
#include "common/net/stream_handover.h"
#include "common/net/stream_shared.h"
#include "common/net/stream_spool.h"
#include "common/worker/worker.h"
#include "frontend/core/front_pause.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_handover.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/worker/worker_page.h"

/* How long the first batch waits for the pending writes of subscribers. */
#define FIRST_BATCH_MS failure_timeout(SILENCE_OF_WORKER, 500)

/* How long a batch is retried, for example while the kernel lacks memory. */
#define RETRY_MS 2000u

/*
 * The kernel limits the descriptors that a user has in transit. A small batch
 * fits into one packet, so those before the limit still arrive.
 */
#define BATCH_FDS 240u

/* Client IDs add this number to a multiple of a larger one. */
#define STREAM_NUMBER_MAX 999000000000u

/*
 * The shared page lacks a pause only after an upgrade. So the passed one counts
 * as older than any command that the page has seen.
 */
static void
code_pause(struct front *front, struct state_coder *coder)
{
	struct pause pause = {front->pause, front->pause_end_ms};

	STATE_NUMBER(coder, pause.scope, FRONT_PAUSES_ALL);
	STATE_NUMBER(coder, pause.end_ms, UINT64_MAX);
	if (state_is_restoring(coder) && pause.scope != FRONT_PAUSES_NONE &&
	    pause.end_ms > loop_now_ms(front->loop))
		front_pause_begin(front, pause, 0);
}

void
front_code_worker(struct front *front, struct state_coder *coder)
{
	uint64_t number = net_last_number(front->net);

	STATE_NUMBER(coder, number, STREAM_NUMBER_MAX);
	code_pause(front, coder);
	if (state_is_restoring(coder)) {
		net_set_last_number(front->net, number);
		front->inherited_number_max = number;
		if (front->worker_page != NULL)
			worker_page_note_number(front->worker_page, number);
	}
	if (front->role->code != NULL)
		front->role->code(front->context, coder);
}

void
front_adopt_late_worker(struct front *front, struct state_coder *coder)
{
	(void)state_number(coder, 0, STREAM_NUMBER_MAX);
	code_pause(front, coder);
}

/* The sessions that are not passable any more are served until they close. */
static void
set_passing(struct front *front, enum front_passing passing)
{
	struct session *session;

	front->passing = passing;
	TAILQ_FOREACH(session, &front->sessions, link)
		if (session->stream != NULL &&
		    session->state == session->rest &&
		    !session_is_passable(session))
			stream_resume(session->stream);
}

void
front_pass_begin(struct front *front)
{
	if (!worker_successor(front->worker)->is_open) {
		set_passing(front, FRONT_KEEPS_SESSIONS);
		return;
	}
	front->passing = FRONT_PREPARES_FIRST_BATCH;
	front->pass.begun_ms = loop_now_ms(front->loop);
}

static bool
awaits_sessions(const struct front *front)
{
	const struct session *session;

	if (loop_now_ms(front->loop) >= front->pass.begun_ms + FIRST_BATCH_MS)
		return false;
	TAILQ_FOREACH(session, &front->sessions, link)
		if (session_is_passable(session) &&
		    session_delays_first_batch(session))
			return true;
	return front->role->is_settled != NULL &&
	    !front->role->is_settled(front->context);
}

/* A batch that is being built. */
struct outgoing {
	struct state_batch batch;
	struct session **sessions;
	size_t count;
};

static void
add_push_credit(struct session *session, struct state_batch *batch)
{
	const uint64_t *credit = session_push_credit(session);
	struct state_coder coder;

	if (credit == NULL || *credit == 0)
		return;
	coder = state_begin_record(batch, RECORD_PUSH_CREDIT);
	(void)state_number(&coder, *credit, UINT64_MAX);
	state_end_record(&coder);
}

static void
add_sessions(struct front *front, struct outgoing *out)
{
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link) {
		bool is_full = out->batch.fd_count >= BATCH_FDS;
		struct state_coder coder;

		if (is_full && front->passing != FRONT_PREPARES_FIRST_BATCH)
			break;
		if (!session_is_passable(session) ||
		    !session_is_settled(session) ||
		    (is_full && !session_needs_first_batch(session)))
			continue;
		coder = state_begin_record(&out->batch, RECORD_SESSION);
		session_encode(session, &coder);
		state_end_record(&coder);
		add_push_credit(session, &out->batch);
		out->sessions =
		    array_grow(out->sessions, out->count, sizeof(session));
		out->sessions[out->count++] = session;
	}
}

static void
add_closed_count(const struct front *front, struct state_batch *batch)
{
	uint64_t closed = front->pass.closed - front->pass.reported_closed;
	struct state_coder coder;

	if (closed == 0)
		return;
	coder = state_begin_record(batch, RECORD_CLOSED);
	(void)state_number(&coder, closed, UINT64_MAX);
	state_end_record(&coder);
}

static void
build_batch(struct front *front, struct outgoing *out)
{
	bool is_first = front->passing == FRONT_PREPARES_FIRST_BATCH;
	struct state_coder coder;

	if (is_first) {
		coder = state_begin_record(&out->batch, RECORD_WORKER);
		front_code_worker(front, &coder);
		state_end_record(&coder);
	} else if (messages_have_backlog(front->messages)) {
		/* A client's next message must not overtake these. */
		coder = state_begin_record(&out->batch, RECORD_PUBLISHED);
		messages_encode_backlog(front->messages, &coder);
		state_end_record(&coder);
	}
	add_sessions(front, out);
	if (is_first) {
		coder = state_begin_record(&out->batch, RECORD_MESSAGING);
		messages_code(front->messages, &coder);
		state_end_record(&coder);
	}
	add_closed_count(front, &out->batch);
}

static void
commit_batch(struct front *front, const struct outgoing *out)
{
	sync_point("handover_sent");
	messages_mark_passed(front->messages);
	for (size_t i = 0; i < out->count; i++)
		session_close_passed(out->sessions[i]);
	front->pass.passed += out->count;
	front->pass.reported_closed = front->pass.closed;
	front->pass.failed_ms = 0;
	if (front->passing != FRONT_PASSES_REST)
		set_passing(front, FRONT_PASSES_REST);
}

static void
handle_failure(struct front *front, const struct error *err)
{
	uint64_t now_ms = loop_now_ms(front->loop);

	if (front->pass.failed_ms == 0)
		front->pass.failed_ms = now_ms;
	/* In an upgrade, no successor makes room before this worker exits. */
	if (err->code == STATUS_BUSY && !front->stop.is_upgrade &&
	    now_ms < front->pass.failed_ms + RETRY_MS)
		return;
	log_event(LOG_WARN, "handover_failed", "reason=\"%s\"", err->text);
	/* Batches without descriptors still carry the published messages. */
	front->pass.is_full = err->code == STATUS_BUSY &&
	    front->passing == FRONT_PASSES_REST && !front->pass.is_full;
	set_passing(front,
	    front->pass.is_full ? FRONT_PASSES_REST : FRONT_KEEPS_SESSIONS);
}

/* Returns true if another batch may follow. A failure clears *is_done. */
static bool
send_batch(struct front *front, bool *is_done)
{
	struct outgoing out = {0};
	bool has_more = false;
	struct error err;

	build_batch(front, &out);
	if (buffer_size(&out.batch.bytes) > 0) {
		sync_point("handover_send");
		*is_done = handover_send(worker_successor(front->worker),
			       &out.batch, &err) == STATUS_OK;
		has_more = *is_done && out.batch.fd_count >= BATCH_FDS;
		if (*is_done)
			commit_batch(front, &out);
		else
			handle_failure(front, &err);
	}
	state_batch_deinit(&out.batch);
	mem_free(out.sessions);
	return has_more;
}

/*
 * Large unread messages are passed in the spool. They move there directly
 * before the batch: one loop iteration later a subscriber may have another.
 */
static void
spool_shared_messages(struct front *front)
{
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link) {
		if (!session_is_passable(session) ||
		    stream_shared_bytes(session->stream) == 0)
			continue;
		stream_send_now(session->stream);
		(void)stream_spool_output(session->stream);
	}
}

bool
front_pass_step(struct front *front)
{
	bool is_done = true;

	if (front->passing < FRONT_PREPARES_FIRST_BATCH)
		return true;
	spool_shared_messages(front);
	/* An upgrade may follow a restart, whose first batch is still due. */
	if (front->passing == FRONT_PREPARES_FIRST_BATCH &&
	    (front->is_adopting || awaits_sessions(front)))
		return false;
	while (send_batch(front, &is_done))
		continue;
	return is_done;
}

void
front_pass_finish(struct front *front)
{
	const struct handover_end *end = worker_successor(front->worker);
	struct state_batch batch = {0};
	struct error ignored;

	/* After a failed handover, the successor still counts the closes. */
	add_closed_count(front, &batch);
	if (end->is_open && buffer_size(&batch.bytes) > 0)
		(void)!handover_send(end, &batch, &ignored);
	state_batch_deinit(&batch);
	if (front->pass.passed + front->pass.closed > 0)
		log_event(LOG_INFO, "connections_drained",
		    "passed=%" PRIu64 " closed=%" PRIu64, front->pass.passed,
		    front->pass.closed);
}
