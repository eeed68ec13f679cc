/*
 * take_request() has the protocol parse the next request. A read is answered
 * from the reader, once the session's earlier writes and its consistency allow
 * that. A write is added to the open batch, and its reply stays pending.
 * Results arrive in the order of the requests, and each fills the oldest
 * pending reply.
 */
#include "frontend/core/session/session_requests.h"

#include <stddef.h>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/write_status.h"
#include "common/loop/loop.h"
#include "common/net/stream_hold.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/session/failed_write.h"
#include "frontend/core/session/queued_reads.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_reads.h"
#include "frontend/core/session/session_settling.h"
#include "frontend/core/session/session_shortage.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/session/session_turns.h"
#include "frontend/core/session/trace.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/core/session/write_quota.h"
#include "frontend/write_client/write_client.h"

/* Memory kept for the replies that are built while writes are pending. */
#define ASIDE_BYTES_KEPT 4096

#define REPLIES_BYTES_KEPT 4096

static bool
answered(struct session *session, struct request *request, enum answer answer);
static bool
await(struct session *session, struct request *request, enum answer answer);
static bool run_read(struct session *session, struct request *request);
static bool run_write(struct session *session, struct request *request);
static bool submitted(struct session *session, struct request *request);

/* Where the reply to the next request goes: aside while results are due. */
static inline struct buffer *
session_output(struct session *session)
{
	struct front *front = session->front;

	if (LIKELY(session->writes.count == 0 && session->stream != NULL))
		return stream_output(session->stream);
	buffer_clear(&front->aside, ASIDE_BYTES_KEPT);
	return &front->aside;
}

/* Accepts no more requests until the last result arrives. Returns false. */
static bool
last(struct session *session, const struct request *request)
{
	if (request->is_pause) {
		/* Nothing but its results wakes it. */
		cold_reads_release(&session->cold);
		return session_pause(session, SESSION_WAITING);
	}
	session_move(session, SESSION_LAST);
	stream_pause(session->stream);
	if (session->writes.count == 0)
		stream_finish(session->stream);
	return false;
}

/* Returns true if the client must log in before it may do anything. */
static bool
is_unauthenticated(struct session *session)
{
	const struct session_protocol *protocol = session->protocol;
	struct identity *identity = &session->identity;
	struct error err;

	if (protocol != NULL && !protocol->logs_in_once)
		return false;
	/* A login counts until the entry of its user has been read. */
	if (identity->user != NULL)
		return identity_ask_rights(identity, &err) == NULL &&
		    err.code != STATUS_COLD;
	return identity_rights(identity, &err) == NULL;
}

/* Sends the reason and closes the connection. Always returns false. */
static bool
turn_away(struct session *session, enum status status, const char *why)
{
	/* A client that has sent nothing has no protocol yet. */
	if (session->protocol != NULL)
		session->protocol->refuse(
		    session, status, why, stream_output(session->stream));
	stream_finish(session->stream);
	return false;
}

/*
 * Waits for the rest of an incomplete request. A large request is not read
 * further until memory is granted for it, and until the previous request, which
 * may hold the grant, has its result. Always returns false.
 */
static bool
await_rest(struct session *session, const struct request *request)
{
	bool is_large = request->memory_bytes > LARGE_REQUEST_BYTES;

	if (UNLIKELY(session->front->needs_names) &&
	    (request->input.size > STRANGER_BYTES_MAX || is_large) &&
	    is_unauthenticated(session))
		return turn_away(session, STATUS_INVALID,
		    "the request is too large for an unauthenticated client: "
		    "log in first");
	if (session->writes.count > 0 && (is_large || request->invite != NULL))
		return session_hold(session, SESSION_WAITING);
	if (is_large &&
	    !session_claim(
		session, session->kept_bytes + request->memory_bytes))
		return session_hold(session, SESSION_WAITING);
	/* HTTP consumes a body as it arrives. */
	if (is_large && request->size == 0)
		stream_expect(session->stream, request->memory_bytes);
	if (request->invite != NULL)
		request->invite(request->out);
	stream_consume(session->stream, request->size);
	return false;
}

/*
 * Returns true if the request is within the client's rate limits. Commands
 * queued in a transaction count, but only the EXEC is refused, which discards
 * the whole transaction.
 */
static bool
is_moderate(struct session *session, struct request *request)
{
	enum limits_verdict verdict;
	struct error err;

	if ((request->class != REQUEST_READ &&
		request->class != REQUEST_WRITE) ||
	    session_is_replaying(session))
		return true;
	verdict = session_limits_check(session, &err);
	if (verdict == LIMITS_ALLOW)
		return true;
	/* The error must follow the replies to the pending writes. */
	if (verdict == LIMITS_DELAY || session->writes.count > 0)
		return session_hold(session, SESSION_WAITING);
	session->protocol->fail(session, request, &err);
	request->is_excess = true;
	return false;
}

/* Consumes the request. Returns false if no other may follow it. */
static bool
taken(struct session *session, const struct request *request)
{
	stream_consume(session->stream, request->size);
	if (UNLIKELY(session->address != NULL))
		session_limits_charge(session, request);
	session->identity.is_current = false;
	if (UNLIKELY(request->on_taken != NULL))
		request->on_taken(session);
	return LIKELY(!request->is_last) || last(session, request);
}

/*
 * Holds the request for a retry; only the retry's lookups are counted. This and
 * other rarely called functions are not inlined, so that their callers save
 * fewer registers.
 */
static __attribute__((noinline)) bool
rerun_request(struct session *session, const struct request *request)
{
	session->front->tally.lookups.totals = request->lookups;
	return session_hold(session, SESSION_WAITING);
}

/* The reader is not recent enough for the request, which waits or fails. */
static bool
not_seen(struct session *session, struct request *request,
    enum read_verdict verdict, const struct error *err)
{
	if (verdict == READ_WAITS)
		return session_hold(session, SESSION_WAITING);
	session->front->tally.reads.failures++;
	session->protocol->fail(session, request, err);
	return answered(session, request, ANSWER_REPLIED);
}

/*
 * This node's ACL denies the request. Another node may have just granted the
 * right, so the request is checked again once this node has applied all
 * acknowledged writes.
 */
static bool
deny(struct session *session, struct request *request)
{
	enum read_verdict verdict;
	struct error err;

	request->is_denied = true;
	if (identity_is_current(&session->identity))
		return answered(session, request, ANSWER_REPLIED);
	request->out->end = request->out->start + request->mark;
	verdict = session_may_read(session, request, &err);
	if (verdict != READ_GOES)
		return not_seen(session, request, verdict, &err);
	session->identity.is_current = true;
	if (session->protocol->keep != NULL)
		session->protocol->keep(session);
	return true;
}

/*
 * Makes the request wait for the disk in `state`. If it has waited repeatedly,
 * because each page leads to another or they keep being evicted, it runs in
 * another worker. A read that cannot do so waits for ever larger windows of the
 * table. Blocking reads are the last resort.
 */
static bool
wait_for_disk(
    struct session *session, struct request *request, enum session_state state)
{
	struct cold_reads *cold = session->front->cold;
	uint64_t place =
	    stream_received_bytes(session->stream) - request->input.size;
	bool goes_on;

	if (cold_reads_await(cold, &session->cold, place))
		return session_hold(session, state);
	if (request->class == REQUEST_READ && !request->is_long &&
	    session->protocol->can_offload != NULL &&
	    session->protocol->can_offload(session))
		request->class = REQUEST_WRITE;
	if (request->class != REQUEST_WRITE &&
	    cold_reads_await_window(cold, &session->cold))
		return session_hold(session, state);
	cold_reads_let_wait(cold, true);
	goes_on = request->class == REQUEST_WRITE ? run_write(session, request)
						  : run_read(session, request);
	cold_reads_let_wait(cold, false);
	return goes_on;
}

/*
 * Continues the request in a later loop iteration, after other sessions have
 * run and any missing pages have been read.
 */
static __attribute__((noinline)) bool
go_on_later(struct session *session, struct request *request)
{
	struct front *front = session->front;

	if (!request->is_long)
		session->arrived_ns = session_arrival_ns(session);
	request->is_long = true;
	session->request = *request;
	if (cold_reads_miss(front->cold))
		return wait_for_disk(session, request, SESSION_BUSY);
	/* Something other than the disk may have woken the session. */
	cold_reads_release(&session->cold);
	session_queue_busy(session);
	return session_hold(session, SESSION_BUSY);
}

/* Requests such as LINSERT may read an old state, but it must be pinned. */
static inline void
keep_pinned(struct front *front)
{
	struct error ignored;

	if (UNLIKELY(front->has_rested)) {
		front->has_rested = false;
		(void)!front_refresh(front, &ignored);
	}
}

/* Handles a request that writes nothing, while earlier writes are pending. */
static __attribute__((noinline)) bool
run_after_writes(struct session *session, struct request *request)
{
	enum queueing queueing;

	if (request->is_certain) {
		if (!session_answer_ahead(session, request))
			return rerun_request(session, request);
		if (UNLIKELY(session->front->trace != NULL))
			trace_answered(session, request);
		return taken(session, request);
	}
	queueing = queued_reads_offer(session, request);
	if (queueing == QUEUEING_DONE)
		return taken(session, request);
	if (queueing == QUEUEING_FAILED_TRIAL)
		return await(session, request, ANSWER_WAITS);
	(void)rerun_request(session, request);
	if (queueing == QUEUEING_NOT_YET)
		stream_receive_in_pause(session->stream);
	return false;
}

/* Answers a request that writes nothing. Its reply follows all pending ones. */
static bool
run_read(struct session *session, struct request *request)
{
	enum read_verdict verdict = READ_GOES;
	enum answer answer;
	struct error err;

	if (UNLIKELY(session->writes.count > 0))
		return run_after_writes(session, request);
	if (request->class != REQUEST_READ)
		keep_pinned(session->front);
	else if (UNLIKELY(!session->front->is_fresh ||
		     session->front->reads != NULL))
		verdict = session_may_read(session, request, &err);
	if (UNLIKELY(verdict != READ_GOES))
		return not_seen(session, request, verdict, &err);
	answer = session->protocol->answer(session, request);
	if (LIKELY(answer < ANSWER_DENIED))
		return answered(session, request, answer);
	if (answer == ANSWER_AGAIN)
		return go_on_later(session, request);
	if (answer == ANSWER_DENIED)
		return deny(session, request);
	if (answer == ANSWER_SUBMITTED)
		return submitted(session, request);
	if (answer == ANSWER_WRITES) {
		request->class = REQUEST_WRITE;
		return run_write(session, request);
	}
	return answered(session, request, answer);
}

/* The request stays in the input. */
static __attribute__((noinline)) bool
await(struct session *session, struct request *request, enum answer answer)
{
	struct front *front = session->front;

	if (answer != ANSWER_WAITS || !cold_reads_miss(front->cold))
		return rerun_request(session, request);
	front->tally.lookups.totals = request->lookups;
	if (session->protocol->ask_ahead != NULL)
		session->protocol->ask_ahead(session, request);
	return request->is_long
	    ? go_on_later(session, request)
	    : wait_for_disk(session, request, SESSION_WAITING);
}

/* Takes back the groups of a write that a size limit holds or refuses. */
static __attribute__((noinline)) bool
not_admitted(struct session *session, struct request *request,
    enum admission admission, const struct error *err)
{
	if (admission == WRITE_REFUSED && err->code != STATUS_BUSY &&
	    session_reroute(session, request))
		return true;
	batch_builder_rewind(request->batch, &request->begun);
	if (admission == WRITE_HELD)
		return rerun_request(session, request);
	/* There is no result to pause for. */
	if (request->is_pause)
		request->is_last = request->is_pause = false;
	tally_failed_write(&session->front->tally, err->code);
	session->protocol->fail(session, request, err);
	return answered(session, request, ANSWER_REPLIED);
}

/* Sends the groups that the request has become. */
static bool
submit(struct session *session, struct request *request)
{
	struct front *front = session->front;
	struct pending_write *write = &request->write;
	struct error err;

	if (commits_must_wait(front, request->batch, &request->begun)) {
		batch_builder_rewind(request->batch, &request->begun);
		front->needs_room = true;
		return rerun_request(session, request);
	}
	if (request->batch->end.read_count > request->begun.read_count) {
		if (UNLIKELY(!session_is_prepared(session, request))) {
			batch_builder_rewind(request->batch, &request->begun);
			return await(session, request, ANSWER_WAITS);
		}
		if (UNLIKELY(write_quota_is_disk_short(front->write_quota)) &&
		    !session_suits_disk(session, request, &err))
			return err.code == STATUS_OK ||
			    not_admitted(session, request, WRITE_REFUSED, &err);
	}
	if (write_pacing_is_active(front) &&
	    write_pacing_holds(session,
		batch_builder_since(request->batch, &request->begun))) {
		batch_builder_rewind(request->batch, &request->begun);
		return rerun_request(session, request);
	}
	if (UNLIKELY(request->old_bytes > 0 || session->replies.is_granted) &&
	    !session_expects(session, request->old_bytes)) {
		batch_builder_rewind(request->batch, &request->begun);
		return session_hold(session, SESSION_WAITING);
	}
	if (UNLIKELY(front->usage.page->has_limits)) {
		enum admission admission = write_quota_admit(front->write_quota,
		    batch_builder_since(request->batch, &request->begun),
		    session->writes.count > 0 ? ORIGIN_PIPELINE : ORIGIN_CLIENT,
		    &err);

		if (admission != WRITE_ADMITTED)
			return not_admitted(session, request, admission, &err);
	}
	write->arrived_ns = session_arrival_ns(session);
	write->operation = (uint8_t)request->operation;
	if (UNLIKELY(front->trace != NULL))
		write->is_traced = trace_written(session, request, false);
	if (UNLIKELY(
		request->batch->end.range_count > request->begun.range_count))
		admin_log_ranges(&session->identity,
		    batch_builder_since(request->batch, &request->begun));
	write->batch = commits_send(
	    front, &session->waiter, session, request->batch, &request->begun);
	pending_writes_push(&session->writes, write);
	return taken(session, request);
}

/*
 * Reserves the reply of a request that runs elsewhere, such as a script.
 */
static bool
submitted(struct session *session, struct request *request)
{
	struct pending_write *write = &request->write;

	write->arrived_ns = session_arrival_ns(session);
	write->operation = (uint8_t)request->operation;
	write->is_submitted = true;
	if (UNLIKELY(session->front->trace != NULL))
		write->is_traced = trace_written(session, request, true);
	pending_writes_push(&session->writes, write);
	return taken(session, request);
}

/* A local read must not wait for queued writes, which may lack a quorum. */
static bool
skips_write_queue(const struct front *front, const struct request *request)
{
	return request->may_only_read && front->reads != NULL &&
	    write_status_refuses(
		front->write_status, loop_now_ms(front->loop)) &&
	    reads_resolve(front->reads, request->consistency) ==
	    CONSISTENCY_LOCAL;
}

/* Puts a write into the batch; it does not wait for those before it. */
static bool
run_write(struct session *session, struct request *request)
{
	struct front *front = session->front;
	struct error err;

	if (UNLIKELY(session->writes.count >= WRITE_SHARE_MIN) &&
	    session_yields_writes(session))
		return false;
	/* A closed write client will never have room, so do not wait for it. */
	if (UNLIKELY(!write_client_has_room(front->write_client) &&
		write_client_is_open(front->write_client)) &&
	    !skips_write_queue(front, request)) {
		front->needs_room = true;
		return session_hold(session, SESSION_WAITING);
	}
	keep_pinned(front);
	for (;;) {
		enum answer answer;

		if (UNLIKELY(write_client_begin(front->write_client,
				 &request->batch, &err) != STATUS_OK)) {
			tally_failed_write(&front->tally, err.code);
			session->protocol->fail(session, request, &err);
			return answered(session, request, ANSWER_REPLIED);
		}
		request->begun = batch_builder_mark(request->batch);
		answer = session->protocol->answer(session, request);
		switch (answer) {
		case ANSWER_QUEUED:
			return submit(session, request);
		case ANSWER_SUBMITTED:
			return submitted(session, request);
		case ANSWER_FULL:
			write_client_turn(front->write_client);
			break;
		case ANSWER_READS:
			request->class = REQUEST_READ;
			request->batch = NULL;
			return run_read(session, request);
		case ANSWER_DENIED:
			return deny(session, request);
		default:
			return answered(session, request, answer);
		}
	}
}

/* The reply is in the output, where it stays unless the request must wait. */
static bool
answered(struct session *session, struct request *request, enum answer answer)
{
	struct front *front = session->front;
	bool goes_on;

	/*
	 * Replies must keep their order. While earlier writes are pending,
	 * discard this reply and run the request again after they complete.
	 */
	if (UNLIKELY(session->writes.count > 0 || answer == ANSWER_WAITS))
		return await(session, request, answer);
	if (UNLIKELY(answer != ANSWER_REPLIED || request->is_long)) {
		session_reply_count(session);
		request->is_last |= answer == ANSWER_CLOSE;
	} else if (UNLIKELY(!session_reply_fits(session, request->mark))) {
		return rerun_request(session, request);
	}
	tally_add(&front->tally, request->operation);
	if (UNLIKELY(front->trace != NULL))
		trace_answered(session, request);
	if (UNLIKELY(request->is_error))
		tally_error(
		    &front->tally, request->reason, session->protocol->metric);
	goes_on = taken(session, request);
	session_unclaim(session);
	return goes_on;
}

/* Runs one request. Returns false if none is complete, or if it must wait. */
static inline __attribute__((always_inline)) bool
take_request(struct session *session)
{
	struct request request = {.input = stream_input(session->stream),
	    .lookups = session->front->tally.lookups.totals};

	if (request.input.size == 0)
		return false;
	request.out = session_output(session);
	request.mark = buffer_size(request.out);
	if (!session->protocol->parse(session, &request))
		return await_rest(session, &request);
	if (UNLIKELY(session->address != NULL) &&
	    !is_moderate(session, &request))
		return request.is_excess &&
		    answered(session, &request, ANSWER_REPLIED);
	if (request.class == REQUEST_WRITE)
		return run_write(session, &request);
	if (UNLIKELY(request.class == REQUEST_REFUSED))
		return answered(session, &request, ANSWER_REPLIED);
	return run_read(session, &request);
}

/* Like take_request(), for the request with this number in the slice. */
static inline __attribute__((always_inline)) bool
take_in_slice(
    struct session *session, struct time_slice *slice, unsigned number)
{
	return take_request(session) &&
	    (number % SLICE_CHECK_REQUESTS != 0 ||
		!session_yields(session, slice));
}

/* While the requests of an import run, it reads the stored deadlines. */
static inline void
show_held(const struct session *session, bool shows)
{
	if (UNLIKELY(session->waiter.passes_fences))
		(void)view_reader_show_held(session->front->reader, shows);
}

/* The next run of a request that takes several. */
static void
run_again(struct session *session)
{
	struct front *front = session->front;
	struct request request = session->request;
	struct slice input = stream_input(session->stream);
	bool continues;

	/* This is a new loop iteration, so the reader may be stale. */
	front->is_fresh = false;
	session_move(session, session->rest);
	request.lookups = front->tally.lookups.totals;
	request.out = session_output(session);
	request.mark = buffer_size(request.out);
	/*
	 * Parse again if the input buffer has moved, and always for a protocol
	 * that keeps parser state: that state must not be left for the next
	 * request.
	 */
	if (input.data != request.input.data || session->protocol->keep) {
		request.input = input;
		CHECK(session->protocol->parse(session, &request));
	}
	show_held(session, true);
	/* A reload may have lowered a limit since the first run. */
	continues = request.class == REQUEST_REFUSED
	    ? answered(session, &request, ANSWER_REPLIED)
	    : run_read(session, &request);
	show_held(session, false);
	if (continues)
		session_resume(session);
	tally_flush(
	    &front->tally, session->protocol->metric, session->arrived_ns);
}

/* Input, and the end of a session */

/* Runs at the first input. Returns false if the client is refused. */
static bool
admit(struct session *session)
{
	const char *refusal = front_refusal(session->front, session->stream);
	struct error err;

	session->is_admitted = true;
	identity_admit(&session->identity);
	if (!session_select_protocol(session) && refusal == NULL)
		refusal = "this port serves only Redis clients: use the port "
			  "of tcp.addr, 9090 by default";
	if (refusal != NULL)
		error_set(&err, STATUS_INVALID, "%s", refusal);
	else if (!session_is_surplus(session, &err))
		return true;
	tally_error(&session->front->tally, tally_reason(err.code),
	    session->protocol->metric);
	return turn_away(session, err.code, err.text);
}

/*
 * Runs the requests that had arrived before the session paused, and records
 * their latency with the wait. Returns false if no request may follow now.
 */
static __attribute__((noinline)) bool
take_delayed_requests(struct session *session, struct time_slice *slice)
{
	struct stream *stream = session->stream;
	bool continues = true;
	unsigned count = 0;

	/* A write in the new input lets a waiting read be queued. */
	if (session->state == SESSION_WAITING) {
		session_move(session, session->rest);
		stream_resume(stream);
	}
	while (continues && stream_takes(stream) &&
	    stream_received_bytes(stream) - stream_input(stream).size <
		session->delayed_end)
		continues = take_in_slice(session, slice, ++count);
	tally_flush(&session->front->tally, session->protocol->metric,
	    session->delayed_ns);
	if (session->state == session->rest)
		session->delayed_ns = 0;
	return continues;
}

static inline void
take_requests(struct session *session)
{
	struct stream *stream = session->stream;
	struct time_slice slice = {0};

	if (UNLIKELY(session->delayed_ns != 0) &&
	    !take_delayed_requests(session, &slice))
		return;
	for (unsigned number = 1; stream_takes(stream); number++)
		if (!take_in_slice(session, &slice, number))
			return;
	session_yield_after_output(session);
}

/* In a handover, leaves the later requests of a session to the successor. */
static __attribute__((noinline)) void
take_unless_frozen(struct session *session)
{
	struct stream *stream = session->stream;

	while (stream_takes(stream) && !session_is_frozen(session) &&
	    take_request(session))
		continue;
	if (session_is_frozen(session))
		stream_pause(stream);
}

static void
on_data(struct stream *stream, void *context)
{
	struct session *session = context;
	struct front *front = session->front;

	if (UNLIKELY(!session->is_admitted) &&
	    (stream_input(stream).size == 0 || !admit(session)))
		return;
	/* New requests must see the current state, so force a refresh. */
	front->is_fresh = false;
	if (UNLIKELY(front->is_sharded))
		routing_refresh(front);
	show_held(session, true);
	if (UNLIKELY(front->passing >= FRONT_PREPARES_FIRST_BATCH))
		take_unless_frozen(session);
	else
		take_requests(session);
	show_held(session, false);
	/* A batch returns soon. A script or a blocking command may not. */
	if (session->writes.count > 0 &&
	    !session->writes.items[session->writes.first].is_submitted)
		stream_hold_output(stream);
	tally_flush(
	    &front->tally, session->protocol->metric, loop_now_ns(front->loop));
	session_set_silence(session);
	if (UNLIKELY(front->stop.has_begun))
		session_stop_on_input(session);
}

static void
on_end(struct stream *stream, void *context)
{
	struct session *session = context;

	session->has_ended = true;
	session_finish_idle(session);
}

static void
on_closed(struct stream *stream, void *context, enum stream_end why)
{
	struct session *session = context;
	struct front *front = session->front;

	if (UNLIKELY(front->stage != FRONT_SERVES))
		session_stop_on_closed(session, why);
	/* The successor sends all output of a session that was passed. */
	if (session->protocol != NULL && session->protocol->on_gone != NULL)
		session->protocol->on_gone(session,
		    session->is_passed ? UINT64_MAX
				       : stream_sent_bytes(stream));
	session->stream = NULL;
	session_end_yield(session);
	session_set_paused(session, false);
	session_limits_leave(session);
	session_replies_release(session);
	reads_release(front->reads, &session->permit);
	if (session->state == SESSION_BUSY && !cold_wait_is_on(&session->cold))
		TAILQ_REMOVE(&front->busy, session, busy_link);
	cold_reads_release(&session->cold);
	metrics_move(METRIC_CONNECTIONS, session_metric(session), 0, -1);
	if (session->writes.count == 0)
		session_free(session);
}

static void
on_drained(struct stream *stream, void *context)
{
	struct session *session = context;

	if (session_replies_drained(session))
		session_wake(session);
	if (session->rest == SESSION_LISTENING)
		session->protocol->on_room(session);
}

static bool
may_read_ahead(struct stream *stream, void *context)
{
	return !is_unauthenticated(context);
}

const struct stream_handlers session_handlers = {
    .on_data = on_data,
    .on_end = on_end,
    .on_closed = on_closed,
    .on_drained = on_drained,
    .may_read_ahead = may_read_ahead,
};

/* All sessions */

void
session_on_busy(void *context)
{
	struct front *front = context;
	struct session *last = TAILQ_LAST(&front->busy, session_list);
	struct session *session;

	session_resume_yielded(front);
	/* An unfinished request runs again in the next loop iteration. */
	while ((session = TAILQ_FIRST(&front->busy)) != NULL) {
		TAILQ_REMOVE(&front->busy, session, busy_link);
		run_again(session);
		if (session == last)
			break;
	}
}

void
session_end_strangers(struct front *front)
{
	uint64_t now_ms = loop_now_ms(front->loop);
	struct session *session;

	TAILQ_FOREACH(session, &front->sessions, link)
		if (session->identity.user == NULL &&
		    !session->identity.may_be_anonymous &&
		    !session->identity.is_logging_in &&
		    session_is_idle(session) &&
		    now_ms - session->accepted_ms > STRANGER_MS &&
		    is_unauthenticated(session))
			(void)turn_away(
			    session, STATUS_INVALID, "log in first");
}

/* From the results of pending requests to replies, in order */

/* The last result that was due has come. */
static void
on_settled(struct session *session)
{
	session_unclaim(session);
	session->replies.old_bytes = 0;
	if (UNLIKELY(session->writes.replies.capacity > REPLIES_BYTES_KEPT))
		buffer_deinit(&session->writes.replies);
	if (session->stream == NULL) {
		session_free(session);
	} else if (session->state == SESSION_WAITING) {
		session_wake(session);
	} else if (session->state == SESSION_LAST) {
		stream_finish(session->stream);
	} else {
		session_set_silence(session);
		session_finish_idle(session);
	}
}

static inline struct buffer *
reply_output(struct session *session)
{
	return LIKELY(session->stream != NULL) ? stream_output(session->stream)
					       : session_output(session);
}

/* Counts a reply, and adds the ready ones after it. May free the session. */
static inline __attribute__((always_inline)) void
finish_reply(struct session *session, const struct pending_write *write,
    const struct write_result *result, struct buffer *out)
{
	tally_result(
	    &session->front->tally, session->protocol->metric, write, result);
	if (UNLIKELY(write->reads > 0 || write->is_traced)) {
		for (unsigned i = 0; i < write->reads; i++)
			buffer_append_slice(
			    out, pending_writes_take_bytes(&session->writes));
		if (write->is_traced)
			trace_result(session, result);
	}
	if (LIKELY(session->stream != NULL))
		session_reply_count(session);
	if (UNLIKELY(session->address != NULL))
		session_limits_charge_output(session);
	if (session->writes.count == 0)
		on_settled(session);
}

static inline __attribute__((always_inline)) void
fill_oldest_reply(struct session *session, const struct write_result *result,
    bool is_submitted)
{
	struct pending_write write;
	struct buffer *out;

	if (UNLIKELY(result->worst > GROUP_CONDITION_FAILED) &&
	    failed_write_handle(session, result))
		return;
	write = pending_writes_pop(&session->writes);
	out = reply_output(session);
	CHECK(write.is_submitted == is_submitted);
	session->protocol->reply(session, &write, result, out);
	finish_reply(session, &write, result, out);
}

void
session_fill_reply(struct session *session, uint32_t reply_number,
    const struct write_result *result)
{
	CHECK(session_reply_is_due(session, reply_number));
	fill_oldest_reply(session, result, true);
}

void
session_on_batch_result(
    struct write_waiter *waiter, const struct write_result *result)
{
	fill_oldest_reply((struct session *)waiter, result, false);
}

void
session_on_marker_result(
    struct write_waiter *waiter, const struct write_result *result)
{
	/* A read does not fail with its marker, and counts its own errors. */
	static const struct write_result done = {.outcome = WRITE_EVALUATED};
	struct session *session = (struct session *)((char *)waiter -
	    offsetof(struct session, marker_waiter));
	struct pending_write marker = pending_writes_pop(&session->writes);
	struct buffer *out = reply_output(session);

	CHECK(marker.is_marker);
	queued_reads_reply(session, &marker, result, out);
	finish_reply(session, &marker, &done, out);
}

void
session_abandon_writes(struct session *session)
{
	static const struct write_result lost = {.outcome = WRITE_UNKNOWN,
	    .status = STATUS_UNKNOWN,
	    .reason = "the frontend has shut down"};

	while (session->writes.count > 0) {
		struct pending_write write =
		    pending_writes_pop(&session->writes);

		if (!write.is_marker)
			session->protocol->reply(
			    session, &write, &lost, session_output(session));
	}
}
