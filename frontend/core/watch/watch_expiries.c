#include "frontend/core/watch/watch_expiries.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/write_status.h"
#include "common/loop/loop.h"
#include "frontend/core/watch/watch_mark.h"
#include "frontend/core/watch/watch_quorum.h"
#include "frontend/core/worker/front.h"

#define CHECK_MS (WATCH_TICK_MS / 2)

/* A report takes about 0.1 s. */
#define GRACE_MS 1000u
/* Both count from the end of the grace, and outlast a failover. */
#define STALLED_MS failure_timeout(SILENCE_OF_MEMBER, 1500)
#define FAILED_MS failure_timeout(SILENCE_OF_MEMBER, 4000)

/* Each deleted entry costs a step, so the index is read only this far back. */
#define BACKLOG_MS 5000u

/* The work of one check. */
#define CHANGES_MAX 65536u
#define PAGES_MAX 16u

/* Lowers least_deadline_ms. Returns false if the feed lacks some changes. */
static bool
read_feed(struct watch_expiries *expiries, struct feed *feed)
{
	enum feed_result result = FEED_CHANGE;
	struct feed_reader *reader;
	struct change change = {0};
	uint64_t sequence;

	if (!feed_reader_open(feed, expiries->feed_sequence, &reader))
		return false;
	for (unsigned i = 0; i < CHANGES_MAX || !change.is_last; i++) {
		result = feed_reader_next(reader, &change, &sequence);
		if (result != FEED_CHANGE)
			break;
		if (change.is_last)
			expiries->feed_sequence = change.sequence;
		/* A mark has a lower bound of all later deadlines. */
		if (change.kind == CHANGE_PUT && change.deadline_ms != 0 &&
		    change.key.size <= EXPIRY_KEY_BYTES_MAX &&
		    (change.database != SYSTEM_DATABASE ||
			change.sequence == expiries->progress_sequence))
			expiries->least_deadline_ms =
			    u64_min(expiries->least_deadline_ms,
				u64_max(change.deadline_ms, change.time_ms));
	}
	feed_reader_close(reader);
	return result != FEED_GAP;
}

static enum status
stop_at_entry(void *context, const struct entry *entry, struct error *err)
{
	return error_set(err, STATUS_CONFLICT, "a key is due");
}

/* CONFLICT: the index has a key that is due. */
static enum status
read_index(struct watch_expiries *expiries, struct error *err)
{
	struct buffer *cursor = &expiries->index_cursor;
	const struct expiry_scan scan = {.database = SYSTEM_DATABASE,
	    .resume = cursor,
	    .end = expiry_index_time_bound(&expiries->index, expiries->due_ms),
	    .on_entry = stop_at_entry};

	for (unsigned i = 0;
	     i < PAGES_MAX && slice_compare(buffer_slice(cursor), scan.end) < 0;
	     i++) {
		if (expiry_index_scan(&expiries->index, &scan, err) !=
		    STATUS_OK)
			return err->code;
		if (buffer_size(cursor) == 0)
			buffer_append_slice(cursor, scan.end);
	}
	return STATUS_OK;
}

static enum status
check_reporter(struct watch_expiries *expiries, struct feed *feed,
    const struct expiry_cursor *saved, struct error *err)
{
	struct front *front = expiries->marker->front;
	enum status status = read_index(expiries, err);

	if (status != STATUS_OK && status != STATUS_CONFLICT)
		return status;
	/* After a restart of this node, the cursor may precede its feed. */
	if (!read_feed(expiries, feed)) {
		expiries->can_resume = false;
		(void)feed_is_live(feed, &expiries->feed_sequence);
	}
	/* A short disk stops a rebuild, and so any key may be missing. */
	expiries->is_overdue = status == STATUS_CONFLICT ||
	    expiries->least_deadline_ms < expiries->due_ms ||
	    (!saved->is_whole &&
		write_status_is_short(
		    front->write_status, expiries->checked_ms));
	return STATUS_OK;
}

/* No expiry is being reported. Returns true if one may have been missed. */
static bool
may_miss_expiry(struct watch_expiries *expiries, struct feed *feed,
    const struct watch_mark *mark)
{
	if (mark->sequence == 0)
		return expiries->marker->owes_gap;
	/* A renewal hides the deadlines that have passed before it. */
	return mark->kind == WATCH_MARK_RENEWED || !read_feed(expiries, feed) ||
	    expiries->least_deadline_ms < expiries->due_ms;
}

/* Returns true, and forgets what was read, if there has been progress. */
static bool
note_progress(struct watch_expiries *expiries,
    const struct expiry_cursor *saved, const struct watch_mark *mark)
{
	bool is_saved = saved->entry_sequence != 0;
	uint64_t sequence = is_saved ? saved->entry_sequence : mark->sequence;

	if (sequence == expiries->progress_sequence)
		return false;
	expiries->progress_sequence = sequence;
	buffer_replace(&expiries->index_cursor,
	    expiry_index_time_bound(
		&expiries->index, u64_excess(expiries->due_ms, BACKLOG_MS)));
	expiries->feed_sequence =
	    is_saved ? saved->sequence : u64_excess(sequence, 1);
	expiries->least_deadline_ms = UINT64_MAX;
	expiries->can_resume = saved->is_whole;
	expiries->is_overdue = false;
	expiries->overdue_ms = 0;
	return true;
}

static enum status
run_check(struct watch_expiries *expiries, struct feed *feed,
    uint64_t elapsed_ms, struct error *err)
{
	struct front *front = expiries->marker->front;
	struct key_reader *keys = &expiries->index.keys;
	struct expiry_cursor saved;
	struct watch_mark mark;
	bool was_overdue;
	bool is_busy;

	front->is_fresh = false;
	if (front_refresh(front, err) != STATUS_OK ||
	    expiry_index_read_cursor(&expiries->index, &saved, err) !=
		STATUS_OK ||
	    watch_mark_read(keys, &mark, err) != STATUS_OK)
		return err->code;
	/* A reporter that works off a backlog is late, but has not failed. */
	is_busy = note_progress(expiries, &saved, &mark) &&
	    elapsed_ms < 2 * WATCH_TICK_MS;
	was_overdue = expiries->is_overdue;
	expiries->due_ms =
	    u64_excess(view_reader_shown_ms(front->reader), GRACE_MS);
	if (saved.entry_sequence == 0)
		expiries->is_overdue = may_miss_expiry(expiries, feed, &mark);
	else if (!is_busy &&
	    check_reporter(expiries, feed, &saved, err) != STATUS_OK)
		return err->code;
	/* A pause of this process is no failure of the reporter. */
	expiries->overdue_ms = was_overdue && expiries->is_overdue
	    ? expiries->overdue_ms + u64_min(elapsed_ms, WATCH_TICK_MS)
	    : 0;
	if (saved.entry_sequence == 0 && expiries->overdue_ms >= STALLED_MS)
		watch_marker_announce_gap(expiries->marker, &mark);
	return STATUS_OK;
}

void
watch_expiries_check(struct watch_expiries *expiries, struct feed *feed)
{
	struct front *front = expiries->marker->front;
	uint64_t elapsed_ms = loop_now_ms(front->loop) - expiries->checked_ms;
	struct error err;

	if (feed == NULL || elapsed_ms < CHECK_MS ||
	    cold_wait_is_on(&expiries->cold))
		return;
	expiries->checked_ms += elapsed_ms;
	if (run_check(expiries, feed, elapsed_ms, &err) == STATUS_COLD)
		(void)cold_reads_await(
		    front->cold, &expiries->cold, expiries->checked_ms);
	else
		cold_reads_pass(front->cold);
}

bool
watch_expiries_need_substitute(const struct watch_expiries *expiries)
{
	return expiries->can_resume && expiries->overdue_ms >= STALLED_MS;
}

bool
watch_expiries_have_failed(const struct watch_expiries *expiries)
{
	return expiries->is_overdue && expiries->overdue_ms >= FAILED_MS;
}

/* The next check finds the pages in memory. */
static void
on_read(struct cold_wait *wait)
{
}

void
watch_expiries_init(
    struct watch_expiries *expiries, struct watch_marker *marker)
{
	*expiries =
	    (struct watch_expiries){.marker = marker, .cold.on_read = on_read};
	expiry_index_init(
	    &expiries->index, marker->front->reader, marker->front->cold);
}

void
watch_expiries_deinit(struct watch_expiries *expiries)
{
	cold_reads_release(&expiries->cold);
	expiry_index_deinit(&expiries->index);
	buffer_deinit(&expiries->index_cursor);
}
