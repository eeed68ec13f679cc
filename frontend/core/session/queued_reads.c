#include "frontend/core/session/queued_reads.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/lsm/view/view_history.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics.h"
#include "common/net/stream_spool.h"
#include "common/os/clock.h"
#include "common/engine/shard/slot_table.h"
#include "frontend/core/session/logged_query.h"
#include "frontend/core/session/reply_source.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_reads.h"
#include "common/engine/reader/write_status.h"
#include "frontend/write_client/write_client.h"
#include "frontend/write_client/write_submit.h"

/* A flush may wait this long for the history to advance. */
#define ADVANCE_MS 10

/* A second run of a larger read would take about as long as a sync. */
#define QUEUED_REQUEST_BYTES_MAX (64U << 10U)
#define QUEUED_REPLY_BYTES_MAX (256U << 10U)

/* The replies of one session that a single batch may cause. */
#define EXPECTED_BYTES_MAX (8U << 20U)

/* By how much the replies of one turn may exceed those of their trials. */
#define EXCESS_BYTES_MAX (4U << 20U)

/*
 * A postponed read counts as an unread reply of SNAPSHOT_BYTES, however small
 * its reply is. They must not exhaust the limit of a client that reads only
 * when it has sent its whole pipeline. So beyond this, no more reads are
 * queued, and slow ones run without waiting for the client.
 */
#define POSTPONED_BYTES_MAX (1U << 20U)

/* Postponing a quicker read would take about as long as running it. */
#define SLOW_READ_NS 30000U
#define SLOW_NS_MAX 2000000U

/* What the reads of one loop iteration have used. */
struct turn {
	uint64_t begun_ns;
	size_t excess_bytes;
	uint64_t slow_ns;
	uint64_t slowest_ns;
};

struct queued_reads {
	struct front *front;
	struct view_history *history; /* NULL while the timer is stopped */
	struct loop_timer *timer;
	size_t count; /* of all sessions */
	bool is_used; /* since the timer last fired */
	uint64_t oldest; /* no queued read had its trial at an older state */
	struct turn turn;
};

/* Precedes each request in `replies` of struct pending_writes. */
struct trial {
	uint64_t sequence;
	uint64_t time_ms;
	uint32_t reply_bytes;
	bool is_local; /* it reads no data, as PING and PUBLISH */
};

/* A read that runs when its client has taken the earlier replies. */
struct late_read {
	struct reply_source source; /* first */
	struct buffer request;
};

static void
refresh(struct front *front)
{
	struct error ignored;

	front->is_fresh = false;
	(void)!front_refresh(front, &ignored);
}

static void
on_timer(void *context)
{
	struct queued_reads *reads = context;

	if (reads->count == 0 && !reads->is_used) {
		view_history_close(reads->history);
		reads->history = NULL;
		return;
	}
	reads->is_used = false;
	refresh(reads->front);
	view_history_advance(reads->history, reads->oldest);
	loop_timer_start(reads->timer, ADVANCE_MS);
}

struct queued_reads *
queued_reads_create(struct front *front)
{
	struct queued_reads *reads = mem_new(sizeof(*reads));

	reads->front = front;
	reads->timer = loop_timer_create(front->loop, on_timer, reads);
	return reads;
}

void
queued_reads_close(struct queued_reads *reads)
{
	if (reads == NULL)
		return;
	view_history_close(reads->history);
	loop_timer_close(reads->timer);
	mem_free(reads);
}

/* Queueing */

/* Keeps all states from the reader's on, until the read has its reply. */
static void
retain_history(struct queued_reads *reads)
{
	struct view_reader *reader = reads->front->reader;

	reads->is_used = true;
	if (reads->count++ == 0)
		reads->oldest = view_reader_sequence(reader);
	if (reads->history != NULL) {
		view_history_extend(reads->history);
		return;
	}
	reads->history = view_history_create(reader);
	loop_timer_start(reads->timer, ADVANCE_MS);
}

/*
 * Returns true if a wait would make a later write miss the open batch. That
 * batch leaves only after the results of the earlier ones have arrived.
 */
static bool
holds_up_write(struct session *session, const struct request *request)
{
	struct slice rest = text_behind(request->input, request->size);
	uint64_t end = stream_received_bytes(session->stream) - rest.size;
	size_t offset;

	if (pending_writes_newest(&session->writes)->batch !=
	    write_client_next(session->front->write_client))
		return false;
	if (session->next_write >= end)
		return true;
	if (!session->protocol->queued_reads->find_write(
		session, rest, &offset))
		return false;
	session->next_write = end + offset;
	return true;
}

static bool
has_room(struct session *session, const struct request *request)
{
	struct front *front = session->front;
	/* An EXEC has the commands that the session has kept. */
	size_t size = request->size + session->kept_bytes;

	/* On a short disk each marker would need a batch, and so a sync. */
	return size <= QUEUED_REQUEST_BYTES_MAX &&
	    pending_writes_has_room(&session->writes, size) &&
	    session->writes.count < write_client_share(front->write_client) &&
	    session->replies.old_bytes < EXPECTED_BYTES_MAX &&
	    stream_source_bytes(session->stream) < POSTPONED_BYTES_MAX &&
	    write_client_has_room(front->write_client) &&
	    !write_status_is_short(
		front->write_status, loop_now_ms(front->loop));
}

/*
 * The commit of the marker would do for any consistency level. But if the
 * marker is refused, the read falls back on the state of its trial.
 */
static bool
may_read(struct session *session, const struct request *request)
{
	struct front *front = session->front;
	const struct slot_table *slots;
	struct error ignored;

	if (request->class == REQUEST_LOCAL)
		return front_refresh(front, &ignored) == STATUS_OK;
	if (session_may_read(session, request, &ignored) != READ_GOES)
		return false;
	/* A move may release the read's slot before the marker is applied. */
	slots = view_reader_slots(front->reader);
	return slots == NULL || !slot_table_has(slots, SLOTS_EXPORTING);
}

static bool
passes_trial(struct session *session, struct request *request,
    struct logged_query *query)
{
	struct front *front = session->front;
	bool has_queries =
	    (view_reader_features(front->reader) & FEATURE_APPLY_V5) != 0;
	bool passes;

	logged_query_init(query, false);
	/* The rate limits count the reply of the trial. */
	query->needs_trial =
	    session->address != NULL || cold_reads_try_now(front->cold);
	session->is_in_trial = front->tally.lookups.ignores_keys = true;
	passes = session->protocol->queued_reads->try_out(
	    session, request, has_queries ? query : NULL);
	session->is_in_trial = front->tally.lookups.ignores_keys = false;
	front->tally.lookups.totals = request->lookups;
	/* A refresh during the trial, as for its rights, may have failed. */
	return passes && buffer_size(request->out) <= QUEUED_REPLY_BYTES_MAX &&
	    view_reader_describe(front->reader) != NULL;
}

static bool
submit_marker(struct session *session, const struct logged_query *query)
{
	struct write_client *client = session->front->write_client;
	struct error ignored;

	if (!command_is_query(&query->command))
		return write_submit_barrier(client, &session->marker_waiter);
	return write_submit_group(client, &query->command, 1,
		   &session->marker_waiter, &ignored) == STATUS_OK;
}

/* The marker is in the open batch, and `request->out` has the trial's reply. */
static void
enqueue(struct session *session, struct request *request)
{
	struct front *front = session->front;
	struct pending_write *marker = &request->write;
	const struct trial trial = {
	    .sequence = view_reader_sequence(front->reader),
	    .time_ms = view_reader_now_ms(front->reader),
	    .reply_bytes = (uint32_t)buffer_size(request->out),
	    .is_local = request->class == REQUEST_LOCAL,
	};

	retain_history(front->queued_reads);
	*marker = (struct pending_write){
	    .arrived_ns = session_arrival_ns(session),
	    .operation = (uint8_t)request->operation,
	    .is_marker = true,
	    .batch = write_client_next(front->write_client),
	};
	if (front->trace != NULL)
		marker->is_traced = trace_written(session, request, false);
	buffer_append(request->out, &trial, sizeof(trial));
	session->protocol->queued_reads->encode(session, request, request->out);
	sized_append(&session->writes.replies,
	    text_behind(buffer_slice(request->out), trial.reply_bytes));
	/* The rate limits count this reply, since the real one comes later. */
	request->out->end = request->out->start + trial.reply_bytes;
	pending_writes_push(&session->writes, marker);
}

enum queueing
queued_reads_offer(struct session *session, struct request *request)
{
	const struct queued_read_protocol *protocol =
	    session->protocol->queued_reads;
	struct logged_query query;
	size_t reply_bytes;

	if (protocol == NULL ||
	    pending_writes_newest(&session->writes)->is_submitted ||
	    !protocol->is_eligible(session))
		return QUEUEING_REFUSED;
	if (!holds_up_write(session, request))
		return QUEUEING_NOT_YET;
	if (!has_room(session, request) || !may_read(session, request))
		return QUEUEING_REFUSED;
	if (!passes_trial(session, request, &query))
		return QUEUEING_FAILED_TRIAL;
	reply_bytes = u64_max(buffer_size(request->out), query.reply_bytes_max);
	/* A postponed read has a snapshot in place of its reply. */
	if (!session_expects(session, u64_max(reply_bytes, SNAPSHOT_BYTES)) ||
	    !submit_marker(session, &query))
		return QUEUEING_REFUSED;
	enqueue(session, request);
	return QUEUEING_DONE;
}

/* Replying */

/* Its trial or its query has read the data, so a miss may block. */
static void
run(struct session *session, const struct queued_read *read)
{
	struct front *front = session->front;

	cold_reads_let_wait(front->cold, true);
	if (read->reader != NULL)
		cold_reads_share(front->cold, read->reader);
	snapshots_set_origin(front->snapshots, read->reader);
	session->protocol->queued_reads->run(session, read);
	snapshots_set_origin(front->snapshots, front->reader);
	cold_reads_let_wait(front->cold, false);
}

static void
write_late(void *context)
{
	const struct late_read *late = context;
	struct session *session = late->source.session;
	const struct queued_read read = {
	    .request = buffer_slice(&late->request),
	    .reader = late->source.snapshot.reader,
	    .out = stream_output(session->stream)};

	run(session, &read);
}

/* The reply may be large enough to need sources of its own. */
static enum status
run_late(struct reply_source *source, struct buffer *out, bool *is_end,
    struct error *err)
{
	stream_source_expand(source->session->stream, write_late, source);
	*is_end = true;
	return STATUS_OK;
}

static void
free_late(struct reply_source *source)
{
	struct late_read *late = (struct late_read *)source;

	buffer_deinit(&late->request);
	mem_free(late);
}

static void
postpone(struct session *session, const struct queued_read *read)
{
	struct front *front = session->front;
	struct late_read *late = mem_new(sizeof(*late));

	snapshots_set_origin(front->snapshots, read->reader);
	reply_source_init(&late->source, session, 0, SLICE_EMPTY);
	snapshots_set_origin(front->snapshots, front->reader);
	buffer_append_slice(&late->request, read->request);
	late->source.step = run_late;
	late->source.free = free_late;
	late->source.stream.memory_bytes =
	    sizeof(*late) + SNAPSHOT_BYTES + late->request.capacity;
	reply_source_send(&late->source, buffer_size(read->out));
}

/*
 * One write may enlarge a value that a thousand queued reads return or search.
 * Those beyond the turn's memory and time each get a later turn.
 */
static void
run_within_turn(struct session *session, const struct queued_read *read,
    const struct trial *trial)
{
	struct turn *turn = &session->front->queued_reads->turn;
	uint64_t now_ns = loop_now_ns(session->front->loop);
	size_t expected = buffer_size(read->out) + trial->reply_bytes;
	uint64_t took_ns;

	if (turn->begun_ns != now_ns)
		*turn = (struct turn){.begun_ns = now_ns};
	if (read->reader != NULL &&
	    (turn->excess_bytes > EXCESS_BYTES_MAX ||
		session->spent_turn_ns == now_ns)) {
		postpone(session, read);
		if (turn->excess_bytes <= EXCESS_BYTES_MAX &&
		    stream_source_bytes(session->stream) >= POSTPONED_BYTES_MAX)
			stream_spool_sources(session->stream);
		return;
	}
	now_ns = clock_monotonic_ns(&clock_system);
	run(session, read);
	took_ns = clock_monotonic_ns(&clock_system) - now_ns;
	turn->excess_bytes += u64_excess(buffer_size(read->out), expected);
	if (took_ns < SLOW_READ_NS)
		return;
	/* The slowest read does not count, since it may have been preempted. */
	turn->slow_ns += u64_min(took_ns, turn->slowest_ns);
	turn->slowest_ns = u64_max(took_ns, turn->slowest_ns);
	if (turn->slow_ns > SLOW_NS_MAX)
		session->spent_turn_ns = turn->begun_ns;
}

/*
 * Returns a reader at the marker, or NULL. A marker that was refused, or whose
 * outcome is unknown, stands for a state that has the session's acknowledged
 * writes and none of its later ones.
 */
static struct view_reader *
find_state(struct queued_reads *reads, const struct trial *trial,
    const struct write_result *result)
{
	struct front *front = reads->front;
	uint64_t sequence = result->outcome == WRITE_EVALUATED
	    ? result->group.sequence
	    : u64_max(trial->sequence,
		  write_client_answered_sequence(front->write_client));

	if (view_reader_sequence(front->reader) < sequence)
		refresh(front);
	view_history_extend(reads->history);
	return view_history_read_at(reads->history, sequence, trial->time_ms);
}

void
queued_reads_reply(struct session *session, const struct pending_write *marker,
    const struct write_result *result, struct buffer *out)
{
	static const struct error lost = {.code = STATUS_BUSY,
	    .text = "not read: this node fell too far behind the writes that "
		    "follow the read"};
	const struct queued_read_protocol *protocol =
	    session->protocol->queued_reads;
	struct queued_reads *reads = session->front->queued_reads;
	struct slice bytes = pending_writes_take_bytes(&session->writes);
	struct queued_read read = {.failure = &lost, .out = out};
	struct trial trial;

	memcpy(&trial, bytes.data, sizeof(trial));
	read.request = text_behind(bytes, sizeof(trial));
	if (result->outcome == WRITE_EVALUATED)
		read.answer =
		    logged_query_answer(&result->group, result->commands);
	/* A PUBLISH takes effect even if its client has gone. */
	if (trial.is_local) {
		read.reader = session->front->reader;
		run(session, &read);
	} else if (read.answer.size > 0) {
		metrics_add(METRIC_GATE_QUERIES, 0, 0, 1);
		read.reader = session->front->reader;
		protocol->run(session, &read);
	} else if (session->stream != NULL) {
		read.reader = find_state(reads, &trial, result);
		run_within_turn(session, &read, &trial);
	}
	if (protocol->on_reply != NULL)
		protocol->on_reply(session, marker);
	/* The markers of all sessions get their results in order. */
	reads->oldest = trial.sequence;
	reads->count--;
}
