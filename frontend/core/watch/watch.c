/*
 * An owner pulls events with watcher_next(), which reads the watcher's own
 * position in the feed, and skips the changes that it did not ask for. A reader
 * that the feed has left behind reports a gap.
 */
#include "frontend/core/watch/watch.h"

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/command/key_space.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/shard/slot.h"
#include "common/engine/shard/slot_table.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/watch/watch_hub.h"
#include "frontend/core/worker/front.h"

/* A watcher that had no event for this long is sent a heartbeat. */
#define QUIET_MS 5000

/* A client's watcher ends if it cannot open the feed for this long. */
#define OPEN_MS failure_timeout(SILENCE_OF_WORKER, 5000)

/* Changes that one call may skip before it yields to other work. */
#define STEPS_MAX 4096

#define VALUE_BYTES_KEPT 4096

/* Returns the slot of the watched keys, as in slot.h. */
static int
watch_scope_slot(const struct watcher_options *options)
{
	if (options->is_local)
		return SLOT_LOCAL;
	if (options->is_everywhere)
		return SLOT_EVERY;
	return options->is_key
	    ? slot_of_key(options->database, options->prefix)
	    : slot_of_prefix(options->database, options->prefix);
}

/* Judges by the worker's present view. Only a shard has a table. */
static bool
watch_scope_is_served(const struct watcher *watcher)
{
	const struct slot_table *table =
	    view_reader_slots(watcher->watch->front->reader);
	int slot = watcher->slot;

	return table == NULL || table->is_whole ||
	    (slot < 0 ? slot != SLOT_EVERY : slot_table_serves(table, slot));
}

/* Events */

uint64_t
watch_ttl_ms(struct front *front, const struct change *change)
{
	struct error ignored;
	uint64_t now_ms;

	if (change->deadline_ms == 0)
		return 0;
	/* The reader's clock advances only when it is refreshed. */
	(void)!front_refresh_to(front, change->sequence, &ignored);
	now_ms = view_reader_shown_ms(front->reader);
	return change->deadline_ms > now_ms ? change->deadline_ms - now_ms : 1;
}

static bool
tell(struct watcher *watcher, enum watch_event_kind kind, bool has_place,
    struct watch_event *out)
{
	out->kind = kind;
	out->has_place = has_place;
	(void)watcher_place(watcher, &out->place);
	watcher->owes_place = !has_place;
	if (has_place)
		watcher->reported_sequence = watcher->place.sequence;
	watcher->told_ms = loop_now_ms(watcher->watch->front->loop);
	if (kind == WATCH_CHANGE && watcher->session != NULL)
		metrics_add(METRIC_WATCH_CHANGES, 0, 0, 1);
	return true;
}

static bool
report_end(struct watcher *watcher, enum watch_end end, struct watch_event *out)
{
	watcher->has_ended = true;
	out->end = end;
	return tell(watcher, WATCH_END, false, out);
}

static bool
report_reset(struct watcher *watcher, struct watch_event *out)
{
	watch_load_begin(
	    &watcher->load, buffer_slice(&watcher->prefix), SLICE_EMPTY);
	return tell(watcher, WATCH_RESET, true, out);
}

static bool
report_gap(struct watcher *watcher, struct watch_event *out)
{
	metrics_add(METRIC_WATCH_GAPS, 0, 0, 1);
	return watcher->has_initial_keys || watcher->load.is_running
	    ? report_reset(watcher, out)
	    : tell(watcher, WATCH_GAP, true, out);
}

static bool
has_passed_barrier(const struct watcher *watcher)
{
	return watch_quorum_has_granted(
	    &watcher->watch->quorum, watcher->barrier);
}

/* Whether the cursor is from another node, and this one may catch up. */
static bool
is_ahead(struct watcher *watcher)
{
	struct front *front = watcher->watch->front;
	uint64_t sequence = watcher->place.sequence;
	struct error ignored;

	if (!has_passed_barrier(watcher))
		return true;
	return front_refresh_to(front, sequence, &ignored) != STATUS_OK ||
	    view_reader_sequence(front->reader) >= sequence;
}

/* Drops the cursor. The watcher restarts from now, with a WATCH_GAP event. */
static void
lose_place(struct watcher *watcher)
{
	feed_reader_close(watcher->reader);
	watcher->reader = NULL;
	watcher->has_change = false;
	watcher->place.history = 0;
}

/* Opens the feed at the watcher's start; false if that is not known yet. */
static bool
open_reader(struct watcher *watcher, uint64_t history, bool *is_gap)
{
	struct watch *watch = watcher->watch;
	bool is_known = watcher->has_place && watcher->place.history == history;
	uint64_t sequence;

	*is_gap = false;
	if (!watch_hub_is_live(watch, &sequence))
		return false;
	if (is_known &&
	    feed_reader_open(
		watch->feed, watcher->place.sequence, &watcher->reader))
		return true;
	if ((is_known && watcher->place.sequence > sequence &&
		is_ahead(watcher)) ||
	    (watcher->session != NULL && !watch_marker_admit(&watch->marker)) ||
	    !watch_hub_is_live(watch, &sequence) ||
	    !feed_reader_open(watch->feed, sequence, &watcher->reader))
		return false;
	*is_gap = watcher->has_place;
	watcher->place =
	    (struct watch_cursor){.history = history, .sequence = sequence};
	return true;
}

/* Starts after the watcher's cursor, or else at the end of the feed. */
static bool
begin(struct watcher *watcher, struct watch_event *out)
{
	struct watch *watch = watcher->watch;
	uint64_t history = watch->feed == NULL ? 0 : watch_hub_history(watch);
	bool is_new = !watcher->has_place;
	bool is_gap;

	if (watcher->session != NULL && !has_passed_barrier(watcher))
		return false;
	if (watcher->lacks_history)
		watcher->place.history = history;
	if (!open_reader(watcher, history, &is_gap))
		return false;
	watcher->lacks_history = false;
	/* The history may have changed in between. */
	if (watch_hub_history(watch) != history) {
		lose_place(watcher);
		return false;
	}
	watcher->has_place = true;
	watcher->is_in_group = false;
	watcher->unopened_ms = 0;
	/* No tick may ever see a client that polls without waiting. */
	if (watcher->session != NULL)
		watch_marker_renew(&watch->marker);
	if (is_gap)
		return report_gap(watcher, out);
	return is_new && watcher->load.is_running
	    ? report_reset(watcher, out)
	    : tell(watcher, WATCH_CURSOR, true, out);
}

static bool
is_in_his_databases(const struct watcher *watcher, const struct change *change)
{
	return watcher->is_everywhere ? change->database != SYSTEM_DATABASE
				      : change->database == watcher->database;
}

/* Clips a deleted range to the watcher's keys; false if none is left. */
static bool
cut_range(const struct watcher *watcher, struct change *change)
{
	struct slice start = buffer_slice(&watcher->prefix);
	struct slice end = buffer_slice(&watcher->end);
	bool is_all = change->database == 0 && change->key.size == 0 &&
	    change->value.size == 0 && watcher->database != SYSTEM_DATABASE;

	if (!is_all && !is_in_his_databases(watcher, change))
		return false;
	if (is_all)
		change->database = watcher->is_everywhere ? SYSTEM_DATABASE
							  : watcher->database;
	if (slice_compare(change->key, start) < 0)
		change->key = start;
	if (end.size > 0 &&
	    (change->value.size == 0 || slice_compare(end, change->value) < 0))
		change->value = end;
	return change->value.size == 0 ||
	    slice_compare(change->key, change->value) < 0;
}

static bool
follows(const struct watcher *watcher, struct change *change)
{
	struct slice prefix = buffer_slice(&watcher->prefix);

	if (change->kind == CHANGE_DELETE_RANGE) {
		if (!cut_range(watcher, change))
			return false;
		if (watcher->is_key)
			change->kind = CHANGE_DELETE;
		return true;
	}
	if (!is_in_his_databases(watcher, change) ||
	    !slice_starts_with(change->key, prefix) ||
	    (watcher->is_key && change->key.size != prefix.size))
		return false;
	return change->kind != CHANGE_PUT ||
	    !watch_load_is_before(&watcher->load, change->key);
}

enum judgement {
	GRANTED,
	DENIED,
	UNKNOWN, /* as yet */
};

/* Checks the client's rights as of the change `sequence`, or later. */
static enum judgement
judge(struct watcher *watcher, uint64_t sequence, uint8_t database)
{
	struct session *session = watcher->session;
	const struct user *user;
	struct error err;

	watcher->types.hidden = 0;
	if (session == NULL || LIKELY(!identity_is_limited(&session->identity)))
		return GRANTED;
	if (session->stream == NULL ||
	    front_refresh_to(watcher->watch->front, sequence, &err) !=
		STATUS_OK)
		return UNKNOWN;
	user = identity_rights(&session->identity, &err);
	if (user == NULL)
		return err.code == STATUS_INVALID ? DENIED : UNKNOWN;
	watcher->types = rights_type_filter(user, database);
	return rights_watch(user, watcher->command, database,
		   buffer_slice(&watcher->prefix),
		   watcher->is_key) == ACCESS_GRANTED
	    ? GRANTED
	    : DENIED;
}

/* Reads the key's current value into the change, unless it is too large. */
static enum status
read_value(struct watcher *watcher, struct change *change, struct error *err)
{
	struct watch *watch = watcher->watch;
	const struct tcp_store store = tcp_reader_store(&watch->keys);
	bool is_held = held_entry_deadline(change->deadline_ms) != 0;
	struct value_view view;
	struct tcp_entry entry;
	bool found;

	if (front_refresh_to(watch->front, change->sequence, err) != STATUS_OK)
		return err->code;
	/* A gap follows the changes of a key whose slot was released. */
	if (store.ask(&watch->keys, change->database, change->key, &entry,
		&found, err) != STATUS_OK &&
	    err->code != STATUS_MOVED)
		return err->code;
	if (!found) {
		if (change->variant == CHANGE_PRESENT)
			change->kind = CHANGE_DELETE;
		if (is_held)
			change->deadline_ms =
			    held_entry_deadline(change->deadline_ms);
		return STATUS_OK;
	}
	if (change->variant == CHANGE_PRESENT) {
		change->sequence = entry.sequence;
		change->type = entry.type;
	}
	if (change->variant == CHANGE_ELEMENTS_ONLY ||
	    change->variant == CHANGE_PRESENT || is_held)
		change->deadline_ms = entry.deadline_ms;
	buffer_clear(&watch->value, VALUE_BYTES_KEPT);
	(void)value_view_open(&store, &entry, &view);
	if (value_view_size(&view) > WATCH_VALUE_BYTES_MAX)
		return STATUS_OK;
	if (!view.is_large && !view.has_deadlines)
		buffer_append_slice(&watch->value, view.value);
	else if (value_view_gather(
		     &view, SIZE_MAX, false, &watch->value, err) != STATUS_OK)
		return err->code;
	change->has_value = true;
	change->sequence = entry.sequence;
	change->type = view.type;
	change->deadline_ms = entry.deadline_ms;
	change->value = buffer_slice(&watch->value);
	return STATUS_OK;
}

/*
 * An expiry is reported after the fact, so the key may have been written again
 * before that. This finds out, if storaged could not.
 */
static enum status
check_expired(struct watcher *watcher, struct change *change, struct error *err)
{
	struct watch *watch = watcher->watch;
	struct entry entry;
	bool found;

	if (front_refresh_to(watch->front, change->sequence, err) !=
		STATUS_OK ||
	    key_reader_find(&watch->keys, change->database, change->key,
		change->sequence, &entry, &found, err) != STATUS_OK)
		return err->code;
	change->variant = found && entry.sequence < change->sequence &&
		!entry_is_expired(&entry, change->time_ms)
	    ? CHANGE_KEY_REWRITTEN
	    : CHANGE_KEY_ABSENT;
	return STATUS_OK;
}

/* STATUS_COLD if the page is empty because the keys are on the disk. */
static enum status
read_page(struct watcher *watcher, struct change *unused, struct error *err)
{
	struct front *front = watcher->watch->front;
	const struct tcp_store store = tcp_reader_store(&watcher->watch->keys);
	const struct tcp_range keys = {
	    .database = watcher->database, .end = buffer_slice(&watcher->end)};
	struct watch_load *load = &watcher->load;

	front->is_fresh = false;
	if (front_refresh(front, err) != STATUS_OK ||
	    watch_load_read_page(load, &store, &keys, err) != STATUS_OK)
		return err->code;
	load->read_sequence = view_reader_sequence(front->reader);
	if (buffer_size(&load->page) == 0 && !load->is_last_page &&
	    cold_reads_miss(front->cold))
		return error_set(err, STATUS_COLD, "the keys are on the disk");
	cold_reads_pass(front->cold);
	return STATUS_OK;
}

/* Runs one of those reads. After STATUS_COLD the watcher waits for the disk. */
static enum status
read_store(struct watcher *watcher, struct change *change,
    enum status (*read)(struct watcher *, struct change *, struct error *))
{
	struct cold_reads *cold = watcher->watch->front->cold;
	struct error err;
	enum status status = read(watcher, change, &err);

	if (status == STATUS_COLD) {
		if (cold_reads_await(cold, &watcher->cold, watcher->read_count))
			return STATUS_COLD;
		cold_reads_let_wait(cold, true);
		status = read(watcher, change, &err);
		cold_reads_let_wait(cold, false);
	}
	watcher->read_count++;
	return status;
}

enum step {
	STEP_DELIVERED, /* *out is an event */
	STEP_ON, /* no event; the next step may have one */
	STEP_YIELD, /* the same, after other work */
	STEP_NONE, /* as yet */
	STEP_CAUGHT_UP, /* the same, and the feed has no more changes */
};

/*
 * Checks the client's rights, and completes out->change from the store. Returns
 * STEP_ON if the change is ready.
 */
static enum step
prepare_change(struct watcher *watcher, struct watch_event *out)
{
	struct change *change = &out->change;
	bool is_held = held_entry_deadline(change->deadline_ms) != 0;
	uint8_t database =
	    watcher->is_everywhere && change->database == SYSTEM_DATABASE
	    ? watcher->database
	    : change->database;

	switch (judge(watcher, change->sequence, database)) {
	case UNKNOWN:
		return STEP_NONE;
	case DENIED:
		(void)report_end(watcher, WATCH_END_FORBIDDEN, out);
		return STEP_DELIVERED;
	case GRANTED:
		break;
	}
	if (change->kind == CHANGE_EXPIRED && change->variant == CHANGE_PLAIN) {
		enum status status = read_store(watcher, change, check_expired);

		if (status == STATUS_OK || status == STATUS_COLD)
			return status == STATUS_OK ? STEP_ON : STEP_NONE;
		lose_place(watcher);
		return STEP_YIELD;
	}
	/* The feed has what an import has stored. A read resolves that. */
	if (is_held)
		change->has_value = false;
	/* After any other error, the client must fetch the value. */
	if (change->kind == CHANGE_PUT && !change->has_value &&
	    (!watcher->keys_only || is_held ||
		change->variant == CHANGE_PRESENT) &&
	    read_store(watcher, change, read_value) == STATUS_COLD)
		return STEP_NONE;
	if (watcher->keys_only ||
	    rights_hide_type(&watcher->types, change->type))
		change->has_value = false;
	return STEP_ON;
}

static enum step
pass_change(struct watcher *watcher, bool is_told, struct watch_event *out)
{
	bool is_last = watcher->change.is_last;

	watcher->has_change = false;
	watcher->is_in_group = !is_last;
	if (is_last)
		watcher->place.sequence = watcher->change.sequence;
	if (is_told)
		(void)tell(watcher, WATCH_CHANGE, is_last, out);
	else if (is_last && watcher->owes_place)
		(void)tell(watcher, WATCH_CURSOR, true, out);
	else
		return STEP_ON;
	return STEP_DELIVERED;
}

static enum step
run_change(struct watcher *watcher, struct watch_event *out)
{
	struct change *change = &out->change;
	enum step step;

	*change = watcher->change;
	if (watcher->session == NULL)
		return pass_change(watcher,
		    change->database != SYSTEM_DATABASE ||
			watcher->has_system_keys,
		    out);
	if (change->database == SYSTEM_DATABASE && watch_mark_is_gap(change)) {
		/* Expiries are reported again only after a new mark. */
		if (change->kind == CHANGE_DELETE) {
			lose_place(watcher);
			return STEP_ON;
		}
		watcher->has_change = watcher->is_in_group = false;
		watcher->place.sequence = change->sequence;
		(void)report_gap(watcher, out);
		return STEP_DELIVERED;
	}
	if (change->database == SYSTEM_DATABASE || !follows(watcher, change))
		return pass_change(watcher, false, out);
	step = prepare_change(watcher, out);
	return step != STEP_ON
	    ? step
	    : pass_change(
		  watcher, change->variant != CHANGE_KEY_REWRITTEN, out);
}

/* Loading the present keys: watch_load.h */

static enum step
load_key(struct watcher *watcher, struct slice key, struct watch_event *out)
{
	struct watch_load *load = &watcher->load;
	struct change *change = &out->change;
	enum step step;

	*change = (struct change){.kind = CHANGE_PUT,
	    .variant = CHANGE_PRESENT,
	    .sequence = watcher->place.sequence,
	    .database = watcher->database,
	    .key = key};
	step = prepare_change(watcher, out);
	if (step != STEP_ON)
		return step;
	change->key = watch_load_pop(load);
	load->read_sequence =
	    view_reader_sequence(watcher->watch->front->reader);
	/* Purging expired fields rewrites a hash without a change. */
	if (change->kind != CHANGE_PUT ||
	    (change->type != VALUE_HASH &&
		change->sequence > watcher->place.sequence &&
		change->sequence <= load->read_sequence))
		return STEP_ON;
	(void)tell(watcher, WATCH_CHANGE, true, out);
	return STEP_DELIVERED;
}

static enum step
load_page(struct watcher *watcher, struct watch_event *out)
{
	enum status status;

	if (watcher->load.is_last_page) {
		watch_load_end(&watcher->load);
		(void)tell(watcher, WATCH_SYNCED, true, out);
		return STEP_DELIVERED;
	}
	status = read_store(watcher, NULL, read_page);
	if (status == STATUS_COLD)
		return STEP_NONE;
	if (status != STATUS_OK) {
		(void)report_end(watcher, WATCH_END_UNREADABLE, out);
		return STEP_DELIVERED;
	}
	/* The page is of a newer view, which hides the keys that have moved. */
	if (!watch_scope_is_served(watcher)) {
		(void)report_end(watcher, WATCH_END_FOREIGN, out);
		return STEP_DELIVERED;
	}
	return buffer_size(&watcher->load.page) > 0 ||
		watcher->load.is_last_page
	    ? STEP_ON
	    : STEP_YIELD;
}

static bool
is_due_for_page(const struct watcher *watcher)
{
	return watcher->load.is_running && !watcher->is_in_group &&
	    watcher->place.sequence >= watcher->load.read_sequence;
}

/* Pulling events */

/*
 * Whether the watcher has been idle long enough to be sent its cursor. A
 * keys-only watcher keeps a copy, and must learn soon that it has caught up.
 * Any other needs a cursor that is still in the history when its node fails.
 */
static bool
is_quiet(const struct watcher *watcher)
{
	uint64_t quiet_ms =
	    loop_now_ms(watcher->watch->front->loop) - watcher->told_ms;
	bool is_behind = watcher->place.sequence > watcher->reported_sequence +
		(watcher->keys_only ? 0 : WATCH_CURSOR_LAG_MAX);

	return quiet_ms >= (is_behind ? WATCH_TICK_MS : QUIET_MS);
}

static enum step
take_step(struct watcher *watcher, struct watch_event *out)
{
	uint64_t sequence;
	struct slice key;

	if (watcher->has_ended || cold_wait_is_on(&watcher->cold))
		return STEP_NONE;
	if (watcher->reader == NULL)
		return begin(watcher, out) ? STEP_DELIVERED : STEP_NONE;
	if (watcher->has_change)
		return run_change(watcher, out);
	if (watcher->load.is_running && watch_load_peek(&watcher->load, &key))
		return load_key(watcher, key, out);
	if (is_due_for_page(watcher))
		return load_page(watcher, out);
	switch (
	    feed_reader_next(watcher->reader, &watcher->change, &sequence)) {
	case FEED_CHANGE:
		/* A copy of the keys is outdated when slots have moved. */
		if (change_is_handover(&watcher->change) &&
		    !watcher->has_system_keys) {
			lose_place(watcher);
			return STEP_ON;
		}
		watcher->has_change = true;
		return run_change(watcher, out);
	case FEED_GAP:
		lose_place(watcher);
		return STEP_ON;
	case FEED_NOTHING:
		break;
	}
	if (watcher->is_in_group)
		return STEP_NONE;
	if (sequence > watcher->place.sequence)
		watcher->place.sequence = sequence;
	return is_due_for_page(watcher) ? STEP_ON : STEP_CAUGHT_UP;
}

void
watcher_request_heartbeat(struct watcher *watcher)
{
	watcher->owes_heartbeat = true;
	if (watcher->session != NULL)
		watcher->barrier =
		    watch_quorum_request(&watcher->watch->quorum);
}

/* Returns true if a client may be waiting for an expiry that is due. */
static bool
lacks_expiries(const struct watcher *watcher)
{
	struct watch *watch = watcher->watch;

	if (watcher->session == NULL)
		return false;
	watch_expiries_check(&watch->expiries, watch->feed);
	return watch->expiries.is_overdue;
}

/* Also reports revoked access, even though nothing has changed. */
static bool
report_heartbeat(struct watcher *watcher, struct watch_event *out)
{
	if (!watcher->owes_heartbeat || !has_passed_barrier(watcher) ||
	    lacks_expiries(watcher))
		return false;
	switch (judge(watcher, 0, watcher->database)) {
	case GRANTED:
		watcher->owes_heartbeat = false;
		out->is_heartbeat = true;
		return tell(watcher, WATCH_CURSOR, true, out);
	case DENIED:
		return report_end(watcher, WATCH_END_FORBIDDEN, out);
	case UNKNOWN:
		break;
	}
	return false;
}

static enum watch_end
find_end(const struct watcher *watcher)
{
	const struct watch *watch = watcher->watch;

	if (watcher->session == NULL || watcher->has_ended)
		return WATCH_END_NONE;
	if (!watch_scope_is_served(watcher))
		return WATCH_END_FOREIGN;
	if (watcher->reader != NULL && watcher->is_in_group)
		return WATCH_END_NONE;
	if (watch_quorum_is_lost(&watch->quorum))
		return WATCH_END_STALE;
	if (watch_expiries_have_failed(&watch->expiries) &&
	    lacks_expiries(watcher))
		return WATCH_END_OVERDUE;
	if (watcher->reader != NULL || watcher->unopened_ms < OPEN_MS)
		return WATCH_END_NONE;
	return has_passed_barrier(watcher) ? WATCH_END_NO_HISTORY
					   : WATCH_END_STALE;
}

bool
watcher_next(struct watcher *watcher, struct watch_event *out)
{
	struct front *front = watcher->watch->front;
	enum watch_end end = find_end(watcher);
	enum step step = STEP_ON;

	if (watcher->turn != TURN_OWNER)
		watch_hub_move(watcher, TURN_OWNER);
	buffer_clear(&watcher->watch->value, VALUE_BYTES_KEPT);
	*out = (struct watch_event){0};
	if (end != WATCH_END_NONE)
		return report_end(watcher, end, out);
	if (!watcher->owes_heartbeat && is_quiet(watcher))
		watcher_request_heartbeat(watcher);
	for (unsigned i = 0; i < STEPS_MAX && step == STEP_ON; i++)
		step = take_step(watcher, out);
	if (step == STEP_DELIVERED && watcher->session != NULL) {
		front->event_bytes += sizeof(*out) + out->change.key.size +
		    out->change.value.size;
		session_limit_events(front, watcher->session);
	}
	if (step == STEP_DELIVERED ||
	    (step == STEP_CAUGHT_UP && report_heartbeat(watcher, out)))
		return true;
	if (step == STEP_ON || step == STEP_YIELD)
		watch_hub_call_soon(watcher);
	else
		watch_hub_move(watcher, TURN_FEED);
	return false;
}

bool
watcher_place(const struct watcher *watcher, struct watch_cursor *out)
{
	*out = watcher->place;
	out->is_loading = watcher->load.is_running;
	if (out->is_loading)
		out->next_key =
		    text_behind(buffer_slice(&watcher->load.next_key),
			buffer_size(&watcher->prefix));
	return watcher->reader != NULL && !watcher->is_in_group;
}

/* Start and end */

/* The value that the watcher waits for has been read from the disk. */
static void
on_read(struct cold_wait *wait)
{
	struct watcher *watcher =
	    (struct watcher *)((char *)wait - offsetof(struct watcher, cold));

	if (watcher->turn == TURN_FEED)
		watch_hub_call_soon(watcher);
}

static void
set_start(struct watcher *watcher, const struct watcher_options *options)
{
	const struct watch_cursor *after = options->after;

	watcher->lacks_history = options->after_sequence != 0;
	watcher->has_place = watcher->lacks_history;
	watcher->place.sequence = options->after_sequence;
	if (after != NULL ? after->is_loading : options->has_initial_keys)
		watch_load_begin(&watcher->load, options->prefix,
		    after != NULL ? after->next_key : SLICE_EMPTY);
	/* The cursor "0" has missed nothing. */
	if (after == NULL || (after->is_loading && after->history == 0))
		return;
	watcher->has_place = true;
	watcher->place.history = after->history;
	watcher->place.sequence = after->sequence;
}

/* Requests the proof that the node is current, unless the request had one. */
static void
confirm_start(struct watcher *watcher, const struct watcher_options *options)
{
	struct watch *watch = watcher->watch;
	bool is_confirmed = options->follows_read &&
	    watcher->session->permit.state == READ_GRANTED &&
	    watcher->session->permit.consistency >= CONSISTENCY_LEASE;

	if (is_confirmed)
		watch_quorum_reset(&watch->quorum);
	else
		watcher->barrier = watch_quorum_request(&watch->quorum);
}

struct watcher *
watcher_create(struct session *session, const struct watcher_options *options)
{
	struct front *front = session != NULL ? session->front : options->front;
	struct watcher *watcher = mem_new(sizeof(*watcher));

	watcher->session = session;
	watcher->on_event = options->on_event;
	watcher->context = options->context;
	watcher->database = options->database;
	watcher->slot = watch_scope_slot(options);
	watcher->is_everywhere = options->is_everywhere;
	watcher->keys_only = options->keys_only;
	watcher->has_system_keys = options->has_system_keys;
	buffer_append_slice(&watcher->prefix, options->prefix);
	watcher->is_key = options->is_key;
	watcher->has_initial_keys = options->has_initial_keys;
	watcher->command = options->command;
	if (options->is_key) {
		buffer_append_slice(&watcher->end, options->prefix);
		buffer_append_byte(&watcher->end, 0);
	} else {
		buffer_append_prefix_end(&watcher->end, options->prefix);
	}
	set_start(watcher, options);
	watcher->told_ms = loop_now_ms(front->loop);
	watcher->cold.on_read = on_read;
	watch_hub_add(front, watcher);
	confirm_start(watcher, options);
	return watcher;
}

void
watcher_close(struct watcher *watcher)
{
	if (watcher == NULL)
		return;
	watch_hub_remove(watcher);
	watch_load_end(&watcher->load);
	cold_reads_release(&watcher->cold);
	feed_reader_close(watcher->reader);
	buffer_deinit(&watcher->prefix);
	buffer_deinit(&watcher->end);
	mem_free(watcher);
}

bool
watcher_is_in_group(const struct watcher *watcher)
{
	return watcher != NULL && watcher->is_in_group && !watcher->has_ended;
}
