#include "frontend/core/expiry/expiries.h"

#include <stddef.h>

#include "common/base/mem.h"
#include "common/engine/command/system_keys.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/random.h"
#include "common/engine/shard/slot_table.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/store/expiry_index.h"
#include "frontend/core/expiry/expiry_moves.h"
#include "frontend/core/expiry/expiry_rebuild.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/expiry/event_classes.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/watch/watch_mark.h"
#include "frontend/write_client/write_client.h"
#include "frontend/write_client/write_submit.h"

#define TICK_MS 50u /* between rounds */
#define BUSY_MS 1u /* while work is left */
#define IDLE_MS 100u /* between checks whether to begin */
/* After a failure; and after a start, so that subscribers can connect. */
#define PAUSE_MS 1000u

/* Changes of one round: most concern no deadline. */
#define CHANGES_MAX 8192u
/*
 * The cursor is saved after this many changes, which bounds the replay after a
 * restart.
 */
#define PLACE_AGE_MAX 4096u

struct expiries {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct expiry_index index;
	struct loop_timer *timer;
	struct cold_wait cold;
	uint64_t rounds;
	uint64_t writer; /* this worker's, random */
	/* The reasons for reporting, at the start of the round: */
	bool has_subscribers; /* the class `x` is enabled */
	struct watch_mark mark;
	bool has_touched; /* the mark, at this worker's start */
	struct watcher *watcher; /* NULL: it does nothing */
	struct watcher *standby; /* keeps the feed of a follower live */
	bool has_begun; /* the watcher has returned its first event */
	bool awaits_enabling; /* its next change has enabled the reports */
	struct watch_event event; /* consumed, but not yet handled */
	bool has_event;
	struct watch_cursor passed; /* after the handled events */
	uint64_t passed_ms; /* the store's time of the last such change */
	bool has_run; /* a first round, which has set the next field */
	uint64_t reported_ms; /* no key with a later deadline was reported */
	/*
	 * Where the search for due keys resumes. The entries before it are
	 * deleted, and until a compaction each would cost the scan a step.
	 */
	struct buffer due_cursor;
	bool is_busy; /* the last round has left work */
	/* The saved cursor: its stored value, and that in the next write. */
	struct expiry_cursor stored;
	struct expiry_cursor next;
	bool owes_save; /* a restarted node needs a newer cursor */
	bool is_gathered; /* the next write is ready to be sent */
	bool is_whole; /* the index has all deadlines: no rebuild runs */
	struct expiry_rebuild rebuild;
	struct expiry_moves moves; /* none while the rebuild runs */
};

/* Returns true if a successor can continue from the cursor without a scan. */
static bool
is_complete(const struct expiries *expiries)
{
	return expiries->is_whole && expiries->moves.first == NULL;
}

static void
run_later(struct expiries *expiries, uint64_t ms)
{
	loop_timer_start(expiries->timer, ms);
}

/* Following what changes */

/* At the time of the change the key had another deadline, or none. */
static enum status
follow_key(
    struct expiries *expiries, const struct change *change, struct error *err)
{
	struct expiry_index *index = &expiries->index;
	uint64_t new_ms = change->kind == CHANGE_PUT ? change->deadline_ms : 0;
	struct expiry_rebuild *rebuild = expiries->is_whole
	    ? expiry_moves_find_rebuild(&expiries->moves, change)
	    : &expiries->rebuild;
	bool had_expired = false;
	uint64_t old_ms;

	if (change->key.size > EXPIRY_KEY_BYTES_MAX ||
	    change->variant == CHANGE_ELEMENTS_ONLY)
		return STATUS_OK;
	if (rebuild != NULL &&
	    (front_refresh_to(expiries->front, change->sequence, err) !=
		    STATUS_OK ||
		expiry_rebuild_find_replaced(
		    rebuild, change, &had_expired, err) != STATUS_OK))
		return err->code;
	if (expiry_index_find(index, change->database, change->key, &old_ms,
		err) != STATUS_OK)
		return err->code;
	if (old_ms == new_ms && !had_expired)
		return STATUS_OK;
	/* The change has replaced a key that had expired. */
	if (had_expired || (old_ms != 0 && old_ms <= change->time_ms))
		expiry_index_report(index, change->database, change->key);
	expiry_index_change(
	    index, change->database, change->key, old_ms, new_ms);
	return STATUS_OK;
}

static void
follow_range(struct expiries *expiries, const struct change *change)
{
	const struct key_range range = {change->key, change->value};

	if (change->database == 0 && range.start.size + range.end.size == 0)
		expiry_index_clear(&expiries->index);
	else
		expiry_index_forget(&expiries->index, change->database, &range);
}

/* The writes before the event are not all indexed. */
static void
begin_rebuild(struct expiries *expiries, const struct watch_event *event)
{
	struct expiry_rebuild *rebuild = &expiries->rebuild;
	bool is_stored = expiries->stored.entry_sequence != 0;
	/* A single node that was restarted has lost its subscribers anyway. */
	bool is_restart = is_stored && !expiries->has_begun &&
	    expiries->front->reads == NULL &&
	    expiries->passed.history != event->place.history;

	expiries->awaits_enabling = !is_stored && event->kind == WATCH_CURSOR;
	if (!expiries->awaits_enabling && !is_restart)
		expiry_index_announce_gap(&expiries->index);
	if (expiries->is_whole)
		rebuild->missed_after = expiries->passed.sequence;
	expiry_rebuild_begin(
	    rebuild, event->place.sequence, expiries->reported_ms);
	/* Subscribers that connect after the gap need only later events. */
	rebuild->earliest_ms = view_reader_now_ms(expiries->front->reader) + 1;
	/* Do not slow down a worker that has already fallen behind. */
	rebuild->is_lossy = expiries->has_begun && !expiries->is_whole;
	expiries->is_whole = false;
	expiry_moves_clear(&expiries->moves);
}

/* Events are due from the time of this CONFIG SET, or write of the mark. */
static void
follow_enabling(struct expiries *expiries, const struct change *change)
{
	struct expiry_rebuild *rebuild = &expiries->rebuild;

	/* A leader of release 0.7.0 has ignored the earlier mark. */
	if (!expiries->has_subscribers &&
	    expiries->mark.kind == WATCH_MARK_RENEWED)
		expiry_index_announce_gap(&expiries->index);
	expiries->awaits_enabling = false;
	expiries->reported_ms = change->time_ms;
	expiry_rebuild_begin(rebuild, rebuild->missed_until, change->time_ms);
	if (change->deadline_ms > rebuild->earliest_ms)
		rebuild->earliest_ms = change->deadline_ms;
	expiries->is_whole = rebuild->earliest_ms == UINT64_MAX;
}

static enum status
follow(struct expiries *expiries, struct error *err)
{
	const struct watch_event *event = &expiries->event;
	const struct change *change = &event->change;

	if (event->kind == WATCH_GAP ||
	    (!expiries->has_begun && !expiries->is_whole))
		begin_rebuild(expiries, event);
	expiries->has_begun = true;
	if (event->kind != WATCH_CHANGE || change->kind == CHANGE_EXPIRED)
		return STATUS_OK;
	if (change_is_handover(change)) {
		if (!expiries->is_whole ||
		    !expiry_moves_add(&expiries->moves, change))
			begin_rebuild(expiries, event);
		return STATUS_OK;
	}
	if (change->database == SYSTEM_DATABASE) {
		if (expiries->awaits_enabling)
			follow_enabling(expiries, change);
		expiries->owes_save |=
		    slice_equal(change->key, slice_of_string(WATCHED_KEY));
		return STATUS_OK;
	}
	if (change->kind != CHANGE_DELETE_RANGE)
		return follow_key(expiries, change, err);
	follow_range(expiries, change);
	return STATUS_OK;
}

/* Takes what has changed, as much as one write may have. */
static enum status
follow_all(struct expiries *expiries, struct error *err)
{
	for (unsigned i = 0;
	     i < CHANGES_MAX && !expiry_index_is_full(&expiries->index); i++) {
		if (!expiries->has_event &&
		    !watcher_next(expiries->watcher, &expiries->event))
			return STATUS_OK;
		expiries->has_event = true;
		if (follow(expiries, err) != STATUS_OK)
			return err->code;
		expiries->has_event = false;
		if (!expiries->event.has_place)
			continue;
		expiries->passed = expiries->event.place;
		if (expiries->event.kind == WATCH_CHANGE)
			expiries->passed_ms = expiries->event.change.time_ms;
	}
	expiries->is_busy = true;
	return STATUS_OK;
}

/*
 * Finds the store's time up to which all changes were followed, so that expiry
 * of a deadline up to that time is final. Returns false within a group.
 */
static bool
find_followed_time(struct expiries *expiries, uint64_t *out_ms)
{
	struct view_reader *reader = expiries->front->reader;
	struct watch_cursor place;

	if (expiries->has_event || !watcher_place(expiries->watcher, &place))
		return false;
	expiries->passed = place;
	*out_ms = place.sequence >= view_reader_sequence(reader)
	    ? view_reader_now_ms(reader)
	    : expiries->passed_ms;
	return true;
}

/* Due keys */

/*
 * A RELEASE that was not followed yet may be older than the deadline, which
 * the target then reports. So a report of a moving key must precede RELEASE.
 */
static enum status
guard_against_release(
    struct expiries *expiries, const struct expiry *due, struct error *err)
{
	struct expiry_index *index = &expiries->index;
	const struct slot_table *table = view_reader_slots(index->keys.view);
	struct entry entry;
	bool found;

	if (table == NULL || due->database != 0 || index->requires_slots ||
	    due->deadline_ms <= expiries->passed_ms ||
	    slot_table_state(table, key_slot(due->key)) == SLOTS_SERVED ||
	    expiry_moves_is_released(&expiries->moves, due))
		return STATUS_OK;
	if (key_reader_ask(&index->keys, SYSTEM_DATABASE,
		slice_of_string(SLOTS_KEY), &entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found || entry.sequence > expiries->passed.sequence)
		return error_set(err, STATUS_BUSY, "the slots have changed");
	expiry_index_require_slots(index, entry.sequence);
	return STATUS_OK;
}

static enum status
expire_entry(void *context, const struct entry *entry, struct error *err)
{
	struct expiries *expiries = context;
	struct expiry_index *index = &expiries->index;
	uint64_t deadline_ms;
	struct expiry due;
	bool is_told = true;

	if (!expiry_take_due(entry->key, &due))
		return STATUS_OK;
	if (guard_against_release(expiries, &due, err) != STATUS_OK ||
	    expiry_index_find(
		index, due.database, due.key, &deadline_ms, err) != STATUS_OK ||
	    (!expiries->is_whole &&
		expiry_rebuild_should_report(
		    &expiries->rebuild, &due, &is_told, err) != STATUS_OK))
		return err->code;
	/* Else its range was deleted, and perhaps it was written again. */
	if (deadline_ms == due.deadline_ms) {
		deadline_ms = 0;
		if (is_told &&
		    !expiry_moves_is_released(&expiries->moves, &due))
			expiry_index_report(index, due.database, due.key);
	}
	expiry_index_change(
	    index, due.database, due.key, due.deadline_ms, deadline_ms);
	return STATUS_OK;
}

/* Makes the next search for due keys begin at this deadline, or earlier. */
static void
rewind_due_cursor(struct expiries *expiries, uint64_t deadline_ms)
{
	struct buffer *cursor = &expiries->due_cursor;
	struct slice bound =
	    expiry_index_time_bound(&expiries->index, deadline_ms);

	if (buffer_size(cursor) > 0 &&
	    slice_compare(buffer_slice(cursor), bound) <= 0)
		return;
	buffer_clear(cursor, 0);
	buffer_append_slice(cursor, bound);
}

static enum status
expire_due(struct expiries *expiries, uint64_t now_ms, struct error *err)
{
	struct buffer *cursor = &expiries->due_cursor;
	const struct expiry_scan scan = {
	    .database = SYSTEM_DATABASE,
	    .resume = cursor,
	    .end = expiry_index_time_bound(&expiries->index, now_ms + 1),
	    .on_entry = expire_entry,
	    .context = expiries,
	};
	enum status status;

	if (slice_compare(buffer_slice(cursor), scan.end) >= 0)
		return STATUS_OK;
	if (now_ms > expiries->reported_ms)
		expiries->reported_ms = now_ms;
	/* `end` is written over meanwhile; a scan has a copy. */
	status = expiry_index_scan(&expiries->index, &scan, err);
	if (buffer_size(cursor) > 0)
		expiries->is_busy = true;
	else
		rewind_due_cursor(expiries, now_ms + 1);
	return status;
}

/* Rounds */

static void
stop(struct expiries *expiries)
{
	watcher_close(expiries->watcher);
	expiries->watcher = NULL;
	watcher_close(expiries->standby);
	expiries->standby = NULL;
	expiries->has_event = false;
	expiries->is_gathered = false;
	expiry_moves_clear(&expiries->moves);
}

/* Does nothing: the feed is polled on every tick. */
static void
on_event(void *context)
{
}

/* Finds the sequence right before the CONFIG SET that enabled the events. */
static enum status
find_config_set(struct expiries *expiries, uint64_t *out, struct error *err)
{
	struct key_reader *keys = &expiries->index.keys;
	struct entry entry;
	bool found;

	if (key_reader_ask(keys, SYSTEM_DATABASE,
		slice_of_string(EXPIRIES_ENABLED_KEY), &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found) {
		*out = entry.sequence;
		return STATUS_OK;
	}
	/* Release 0.3.0 writes only the parameter. */
	if (key_reader_ask(keys, SYSTEM_DATABASE,
		slice_of_string(EVENT_CLASSES_KEY), &entry, &found,
		err) != STATUS_OK)
		return err->code;
	*out = found ? entry.sequence - 1 : 0;
	return STATUS_OK;
}

/* Finds the sequence right before the first write that asked for reports. */
static enum status
find_enabling(struct expiries *expiries, uint64_t *out, struct error *err)
{
	uint64_t marked = expiries->mark.sequence;

	*out = UINT64_MAX;
	if (expiries->has_subscribers &&
	    find_config_set(expiries, out, err) != STATUS_OK)
		return err->code;
	if (marked != 0 && marked <= *out)
		*out = marked - 1;
	return STATUS_OK;
}

/* Follows the feed from the stored place, or else from that write. */
static enum status
start(struct expiries *expiries, struct error *err)
{
	bool has_place = expiries->stored.entry_sequence != 0;
	struct watcher_options options = {
	    .front = expiries->front,
	    .has_system_keys = true,
	    .after = has_place ? &expiries->passed : NULL,
	    .on_event = on_event,
	    .context = expiries,
	};

	stop(expiries);
	if (!has_place &&
	    find_enabling(expiries, &options.after_sequence, err) != STATUS_OK)
		return err->code;
	expiries->has_begun = false;
	expiries->awaits_enabling = false;
	expiries->is_whole = expiries->stored.is_whole;
	expiries->rebuild.missed_after = 0;
	expiries->passed.history = expiries->stored.history;
	expiries->passed.sequence = expiries->stored.sequence;
	expiries->passed_ms = 0;
	rewind_due_cursor(expiries, 0);
	expiries->watcher = watcher_create(NULL, &options);
	return STATUS_OK;
}

/* This node does not lead. The watcher is never read, and so costs little. */
static void
stand_by(struct expiries *expiries)
{
	const struct watcher_options options = {
	    .front = expiries->front, .on_event = on_event};

	if (expiries->standby != NULL)
		return;
	stop(expiries);
	expiries->standby = watcher_create(NULL, &options);
}

/*
 * Reads the saved cursor. *is_kept is true if no other worker has written it.
 */
static enum status
read_place(struct expiries *expiries, bool *is_kept, struct error *err)
{
	struct expiry_cursor *stored = &expiries->stored;
	const struct expiry_cursor *next = &expiries->next;
	struct expiry_cursor read;

	if (expiry_index_read_cursor(&expiries->index, &read, err) != STATUS_OK)
		return err->code;
	*is_kept = read.entry_sequence == stored->entry_sequence ||
	    (read.history == next->history && read.sequence == next->sequence &&
		read.writer == next->writer && read.is_whole == next->is_whole);
	*stored = read;
	return STATUS_OK;
}

/* The next write is this, with the place up to which all is known then. */
static void
finish(struct expiries *expiries)
{
	expiries->next =
	    (struct expiry_cursor){.history = expiries->passed.history,
		.sequence = expiries->passed.sequence,
		.writer = expiries->writer,
		.is_whole = is_complete(expiries)};
	expiries->is_gathered = true;
	expiries->owes_save = false;
	/* Only a rebuild adds much more than clients have written. */
	if (is_complete(expiries))
		expiry_index_pass_short_disk(&expiries->index);
}

/* Adds the keys that are due, and a step of the rebuild, to the next write. */
static enum status
search_store(struct expiries *expiries, struct error *err)
{
	struct expiry_rebuild *rebuild = &expiries->rebuild;
	struct front *front = expiries->front;
	uint64_t now_ms;

	if (!find_followed_time(expiries, &now_ms))
		return STATUS_OK;
	/* The scans must see all changes that were followed. */
	front->is_fresh = false;
	if (front_refresh(front, err) != STATUS_OK)
		return err->code;
	if (is_complete(expiries))
		return expire_due(expiries, now_ms, err);
	if (expiries->is_whole)
		return expire_due(expiries, now_ms, err) != STATUS_OK
		    ? err->code
		    : expiry_moves_continue(&expiries->moves,
			  expiries->passed.sequence, expiries->reported_ms,
			  err);
	rebuild->database_count = front->limits.databases;
	rebuild->followed_sequence = expiries->passed.sequence;
	/* Tables have no earlier versions: the feed must be followed first. */
	if (view_reader_horizon(front->reader).sequence >
	    rebuild->followed_sequence)
		return STATUS_OK;
	if (expire_due(expiries, now_ms, err) != STATUS_OK)
		return err->code;
	rebuild->followed_ms = expiries->reported_ms;
	return expiry_rebuild_continue(rebuild, &expiries->is_whole, err);
}

/* Gathers the next write, if there is anything to do at present. */
static enum status
gather(struct expiries *expiries, struct error *err)
{
	struct expiry_index *index = &expiries->index;
	uint64_t written = expiries->stored.sequence;
	bool was_whole = expiries->stored.is_whole;
	enum status status;

	expiry_index_begin(index);
	expiries->is_busy = false;
	status = follow_all(expiries, err);
	if (status == STATUS_OK && !index->has_range)
		status = search_store(expiries, err);
	rewind_due_cursor(expiries, index->earliest_ms);
	/* The step that has failed is retried after this write. */
	if (status != STATUS_OK && expiry_index_is_empty(index))
		return status;
	if (!expiry_index_is_empty(index) || expiries->owes_save ||
	    is_complete(expiries) != was_whole ||
	    expiries->passed.sequence > written + PLACE_AGE_MAX)
		finish(expiries);
	return STATUS_OK;
}

static bool
send(struct expiries *expiries, enum command_op op)
{
	uint8_t value[EXPIRY_CURSOR_BYTES];
	const struct command place = {.op = op,
	    .flags = command_if_unchanged(expiries->stored.entry_sequence),
	    .sequence = expiries->stored.entry_sequence,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(EXPIRY_CURSOR_KEY),
	    .value = op == COMMAND_PUT
		? expiry_cursor_encode(&expiries->next, value)
		: SLICE_EMPTY};

	return expiry_index_send(&expiries->index,
	    expiries->front->write_client, &place, &expiries->waiter);
}

/* Expiry events are disabled, so deletes the index. */
static bool
clear(struct expiries *expiries)
{
	if (expiries->stored.entry_sequence == 0)
		return false;
	expiry_index_begin(&expiries->index);
	expiry_index_clear(&expiries->index);
	return send(expiries, COMMAND_DELETE);
}

static bool
submit(struct expiries *expiries, struct command command)
{
	struct error ignored;

	return write_submit_group(expiries->front->write_client, &command, 1,
		   &expiries->waiter, &ignored) == STATUS_OK;
}

/* Returns true if it has submitted a write of the mark. */
static bool
maintain_mark(struct expiries *expiries, bool leads)
{
	const struct watch_mark *mark = &expiries->mark;
	uint8_t value[WATCH_MARK_BYTES];

	if (leads)
		return !expiries->is_gathered && watch_mark_has_lapsed(mark) &&
		    submit(expiries, watch_mark_deletion(mark));
	/*
	 * After a restart, this node's feed may begin after the saved cursor,
	 * so that taking over would give every watcher a gap. This write makes
	 * the leader save a newer cursor.
	 */
	if (expiries->has_run || expiries->has_touched || mark->sequence == 0)
		return false;
	expiries->has_touched = submit(expiries, watch_mark_touch(mark, value));
	return expiries->has_touched;
}

static enum status
lead(struct expiries *expiries, struct error *err)
{
	bool is_kept = false;
	bool is_busy;

	if (read_place(expiries, &is_kept, err) != STATUS_OK)
		return err->code;
	if ((!is_kept || expiries->watcher == NULL) &&
	    start(expiries, err) != STATUS_OK)
		return err->code;
	if (!expiries->is_gathered && gather(expiries, err) != STATUS_OK)
		return err->code;
	is_busy = !expiries->is_gathered &&
	    (expiries->is_busy ||
		(expiries->has_begun && !is_complete(expiries)));
	if (!expiries->is_gathered || !send(expiries, COMMAND_PUT))
		run_later(expiries, is_busy ? BUSY_MS : TICK_MS);
	return STATUS_OK;
}

static enum status
run_round(struct expiries *expiries, struct error *err)
{
	struct front *front = expiries->front;
	bool leads = front->reads == NULL || reads_leads(front->reads);
	unsigned classes;
	bool is_wanted;
	bool is_kept;

	if (event_classes_ask(front, &classes, err) != STATUS_OK ||
	    watch_mark_read(&expiries->index.keys, &expiries->mark, err) !=
		STATUS_OK)
		return err->code;
	if (maintain_mark(expiries, leads))
		return STATUS_OK;
	expiries->has_subscribers =
	    event_classes_send(classes, EVENT_CLASS_EXPIRED);
	is_wanted = expiries->has_subscribers || expiries->mark.sequence != 0;
	if (is_wanted && expiries->has_run &&
	    (leads || watch_needs_reporter(front->watch)))
		return lead(expiries, err);
	expiries->has_run = true;
	expiries->reported_ms = view_reader_now_ms(front->reader);
	if (is_wanted) {
		stand_by(expiries);
		run_later(expiries, leads ? PAUSE_MS : IDLE_MS);
		return STATUS_OK;
	}
	stop(expiries);
	if (leads && read_place(expiries, &is_kept, err) != STATUS_OK)
		return err->code;
	if (!leads || !clear(expiries))
		run_later(expiries, IDLE_MS);
	return STATUS_OK;
}

static void
run(void *context)
{
	struct expiries *expiries = context;
	struct front *front = expiries->front;
	struct error err;

	if (front->stage != FRONT_SERVES) {
		stop(expiries);
		return;
	}
	if (run_round(expiries, &err) == STATUS_OK) {
		cold_reads_pass(front->cold);
		return;
	}
	if (err.code != STATUS_COLD ||
	    !cold_reads_await(front->cold, &expiries->cold, ++expiries->rounds))
		run_later(expiries, IDLE_MS);
}

static void
on_read(struct cold_wait *wait)
{
	struct expiries *expiries =
	    (struct expiries *)((char *)wait - offsetof(struct expiries, cold));
	bool has_failed = wait->count == COLD_WAITS_MAX;

	if (has_failed)
		run_later(expiries, PAUSE_MS);
	else
		run(expiries);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct expiries *expiries = (struct expiries *)waiter;
	bool is_applied = result->outcome == WRITE_EVALUATED &&
	    result->worst == GROUP_APPLIED;
	uint64_t retry_ms = expiries->index.requires_slots ? IDLE_MS : PAUSE_MS;

	/* The cursor or the slots have changed, or the outcome is unknown. */
	if (!is_applied)
		stop(expiries);
	expiries->is_gathered = false;
	run_later(expiries, is_applied ? 0 : retry_ms);
}

struct expiries *
expiries_start(struct front *front)
{
	struct expiries *expiries = mem_new(sizeof(*expiries));

	expiries->waiter.on_result = on_result;
	expiries->front = front;
	expiry_index_init(&expiries->index, front->reader, front->cold);
	expiries->rebuild.index = &expiries->index;
	expiries->moves.index = &expiries->index;
	expiries->cold.on_read = on_read;
	random_fill(&expiries->writer, sizeof(expiries->writer));
	expiries->timer = loop_timer_create(front->loop, run, expiries);
	run_later(expiries, 0);
	return expiries;
}

void
expiries_close(struct expiries *expiries)
{
	if (expiries == NULL)
		return;
	stop(expiries);
	cold_reads_release(&expiries->cold);
	loop_timer_close(expiries->timer);
	expiry_index_deinit(&expiries->index);
	buffer_deinit(&expiries->rebuild.resume);
	buffer_deinit(&expiries->due_cursor);
	mem_free(expiries);
}
