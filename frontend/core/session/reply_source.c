#include "frontend/core/session/reply_source.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics.h"
#include "common/net/stream_spool.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/session/session_memory.h"

/* A chunk usually ends with a small element, which fits in the extra room. */
#define CHUNK_CAPACITY_BYTES (2 * REPLY_CHUNK_BYTES)

static struct reply_source *
source_at(void *member, size_t offset)
{
	return (struct reply_source *)((char *)member - offset);
}

static void
on_grant(struct memory_claim *claim)
{
	struct reply_source *source =
	    source_at(claim, offsetof(struct reply_source, claim));

	stream_source_resume(source->session->stream, &source->stream);
}

static void
on_disk_read(struct cold_wait *wait)
{
	struct reply_source *source =
	    source_at(wait, offsetof(struct reply_source, cold));

	stream_source_resume(source->session->stream, &source->stream);
}

static bool
is_client_stalled(const struct reply_source *source)
{
	return stream_output_is_stalled(
	    source->session->stream, session_stall_ms(source->session));
}

static bool
is_claim_stalled(struct memory_claim *claim)
{
	return is_client_stalled(
	    source_at(claim, offsetof(struct reply_source, claim)));
}

static void
evict_claim(struct memory_claim *claim)
{
	struct reply_source *source =
	    source_at(claim, offsetof(struct reply_source, claim));

	stream_close(source->session->stream);
}

static bool
is_claim_slow(struct memory_claim *claim)
{
	return stream_is_slow(
	    source_at(claim, offsetof(struct reply_source, claim))
		->session->stream);
}

static void
spool_chunk(struct memory_claim *claim)
{
	struct reply_source *source =
	    source_at(claim, offsetof(struct reply_source, claim));
	struct session *session = source->session;

	if (!source->has_used_claim || !stream_spool_output(session->stream))
		return;
	source->has_used_claim = false;
	memory_quota_release(&session->front->chunks, claim);
}

/* A slow client gets the rest of its reply from the spool. */
static void
release_snapshot(struct snapshot *snapshot)
{
	struct reply_source *source =
	    source_at(snapshot, offsetof(struct reply_source, snapshot));

	if (is_client_stalled(source))
		stream_close(source->session->stream);
	else
		stream_spool_sources(source->session->stream);
}

/* Each chunk queues for memory again, so that clients take turns. */
static bool
claim_chunk(struct reply_source *source, struct buffer *chunk)
{
	struct memory_quota *quota = &source->session->front->chunks;

	if (source->has_used_claim)
		memory_quota_release(quota, &source->claim);
	source->has_used_claim = source->claim.bytes > 0 ||
	    memory_quota_ask(quota, &source->claim, CHUNK_CAPACITY_BYTES);
	if (!source->has_used_claim) {
		metrics_add(METRIC_REPLIES_HELD, 0, 0, 1);
		buffer_deinit(chunk);
		return false;
	}
	buffer_clear(chunk, CHUNK_CAPACITY_BYTES);
	(void)buffer_reserve(chunk, CHUNK_CAPACITY_BYTES);
	return true;
}

static void
abort_reply(struct reply_source *source, const struct error *err)
{
	struct session *session = source->session;
	struct front *front = session->front;
	uint64_t suppressed;

	tally_error(
	    &front->tally, tally_reason(err->code), session->protocol->metric);
	if (log_limiter_pass(
		&front->abort_log, loop_now_ms(front->loop), &suppressed))
		log_event(LOG_WARN, "reply_aborted",
		    "reason=\"%s\" suppressed=%" PRIu64, err->text, suppressed);
	stream_close(session->stream);
}

/* Runs one step. Returns true if it needs pages that are not in memory. */
static bool
run_step(struct reply_source *source, struct buffer *chunk, bool *is_end)
{
	struct front *front = source->session->front;
	struct error err;
	enum status status;

	cold_reads_share(front->cold, source->snapshot.reader);
	status = source->step(source, chunk, is_end, &err);
	if (status != STATUS_OK && status != STATUS_COLD) {
		abort_reply(source, &err);
		*is_end = true;
	}
	if (!*is_end && cold_reads_miss(front->cold))
		return true;
	cold_reads_pass(front->cold);
	source->progress++;
	return false;
}

static enum source_state
fill(struct stream_source *stream_source, struct buffer *chunk)
{
	struct reply_source *source = (struct reply_source *)stream_source;
	struct front *front = source->session->front;
	bool is_end = false;
	bool waits;

	if (!claim_chunk(source, chunk))
		return SOURCE_WAITING;
	waits = run_step(source, chunk, &is_end);
	source->progress += buffer_size(chunk) > 0;
	if (waits &&
	    !cold_reads_await(front->cold, &source->cold, source->progress)) {
		/* The pages are evicted again and again, or are unreadable. */
		cold_reads_let_wait(front->cold, true);
		waits = run_step(source, chunk, &is_end);
		cold_reads_let_wait(front->cold, false);
	}
	stream_source->expected_bytes =
	    u64_excess(stream_source->expected_bytes, buffer_size(chunk));
	memory_quota_take(&front->chunks, &source->claim, chunk->capacity);
	if (source->session->address != NULL)
		session_limits_charge_output(source->session);
	return is_end ? SOURCE_DONE : waits ? SOURCE_WAITING : SOURCE_READY;
}

static void
close_source(struct stream_source *stream_source)
{
	reply_source_discard((struct reply_source *)stream_source);
}

void
reply_source_init(struct reply_source *source, struct session *session,
    unsigned database, struct slice key)
{
	*source = (struct reply_source){
	    .stream = {.fill = fill, .close = close_source},
	    .snapshot.release_soon = release_snapshot,
	    .session = session,
	    .claim = {.on_grant = on_grant,
		.is_stalled = is_claim_stalled,
		.evict = evict_claim,
		.is_slow = is_claim_slow,
		.spool = spool_chunk},
	    .cold.on_read = on_disk_read,
	};
	snapshot_init(
	    &source->snapshot, session->front->snapshots, database, key);
}

void
reply_source_discard(struct reply_source *source)
{
	cold_reads_release(&source->cold);
	memory_quota_release(&source->session->front->chunks, &source->claim);
	snapshot_deinit(&source->snapshot);
	source->free(source);
}

bool
reply_source_admit(
    struct session *session, enum snapshot_kind kind, size_t mark)
{
	struct front *front = session->front;

	snapshots_update(front->snapshots);
	if (!snapshots_are_full(front->snapshots, kind))
		return session_reply_fits(session, mark);
	metrics_add(METRIC_REPLIES_HELD, 0, 0, 1);
	stream_drop_output(session->stream, mark);
	/* The retry needs no reply memory before it has a snapshot. */
	session->replies.is_granted = false;
	stream_tell_drained(session->stream);
	front->needs_room = true;
	return false;
}

void
reply_source_send(struct reply_source *source, size_t offset)
{
	stream_source_insert(source->session->stream, &source->stream, offset);
}
