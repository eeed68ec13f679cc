/*
 * All watchers of a worker share one open feed, and each has its own reader in
 * it. When the feed has changes, the waiting watchers are scheduled, and a
 * timer calls their owners, each once in a round. An owner then pulls events
 * with watcher_next(), which skips the changes that the watcher did not ask
 * for. A reader that the feed has left behind reports a gap. Periodic work
 * opens the feed again after it was lost.
 */
#include "frontend/core/watch/watch.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/limits.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/sequence_jump.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_view.h"
#include "common/engine/shard/slot.h"
#include "common/engine/shard/slot_table.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/path.h"
#include "common/protocols/access/rights.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/watch/feed_waiter.h"
#include "frontend/core/worker/front.h"

/* Interval for querying the cluster, and for checking for a new feed. */
#define TICK_MS 500
/* The store starts the feed only for a reader: poll quickly until then. */
#define QUICK_TICK_MS 10
#define QUICK_TICKS 100

/* A watcher that had no event for this long is sent its cursor. */
#define QUIET_MS 15000

/* Changes that one call may skip before it yields to other work. */
#define STEPS_MAX 4096

#define VALUE_BYTES_KEPT 4096

/* The next step that a watcher waits for. */
enum turn {
	TURN_OWNER, /* its owner to call watcher_next() */
	TURN_FEED, /* new changes, which call on_event */
	TURN_NEXT, /* on_event in the next loop iteration */
	TURN_COUNT,
};

struct watcher {
	struct watch *watch;
	struct session *session; /* NULL: internal, for all changes */
	void (*on_event)(void *context);
	void *context;
	uint8_t database;
	int slot; /* of its keys: watch_scope_slot() */
	bool is_everywhere;
	bool keys_only;
	bool has_system_keys;
	struct buffer prefix;
	struct buffer end; /* upper bound of its keys; empty: none */
	struct feed_reader *reader; /* NULL: to be opened at `place` */
	bool has_place;
	bool lacks_history; /* `place` is in this node's store */
	struct watch_cursor place; /* after the last group consumed */
	uint64_t question; /* the read barrier that covers `place` */
	uint64_t told_ms;
	uint64_t reported_sequence; /* of the last cursor sent */
	bool is_in_group;
	bool owes_place; /* after the group's sent events */
	bool is_denied;
	struct type_filter types; /* of its user, at the last check */
	bool has_change; /* taken from the feed, and not yet passed */
	struct change change;
	struct cold_wait cold;
	enum turn turn;
	uint64_t round; /* in which it entered `turn` */
	TAILQ_ENTRY(watcher) link;
};

TAILQ_HEAD(watcher_list, watcher);

struct watch {
	struct front *front;
	struct feed_waiter *waiter; /* owns the feed; NULL: not open */
	struct feed *feed; /* NULL: missing, or no watchers */
	uint64_t looked_ms; /* last check that it is current */
	struct key_reader keys;
	struct buffer value; /* of the last event, read from the store */
	struct watcher_list watchers[TURN_COUNT];
	uint64_t round;
	struct loop_timer *next; /* for TURN_NEXT */
	struct loop_timer *tick;
	unsigned quick_ticks; /* that are left */
	struct log_limiter log;
	/* In a cluster, a read barrier reveals new commits at once. */
	struct read_permit permit;
	uint64_t asked; /* read barriers requested */
	uint64_t answered; /* the last one granted */
};

/* Returns the slot of the watched keys, as in slot.h. */
static inline int
watch_scope_slot(const struct watcher_options *options)
{
	if (options->is_local)
		return SLOT_LOCAL;
	return options->is_everywhere
	    ? SLOT_EVERY
	    : slot_of_prefix(options->database, options->prefix);
}

/* `table` is NULL for a store that is not a shard. */
static inline bool
watch_scope_is_served(const struct slot_table *table, int slot)
{
	return table == NULL || table->is_whole ||
	    (slot < 0 ? slot != SLOT_EVERY : slot_table_serves(table, slot));
}

/* Scheduling */

static void
move(struct watcher *watcher, enum turn turn)
{
	struct watch *watch = watcher->watch;

	TAILQ_REMOVE(&watch->watchers[watcher->turn], watcher, link);
	TAILQ_INSERT_TAIL(&watch->watchers[turn], watcher, link);
	watcher->turn = turn;
	watcher->round = watch->round;
}

/* Calls the scheduled watchers. Those added meanwhile run next time. */
static void
on_next(void *context)
{
	struct watch *watch = context;
	struct watcher_list *list = &watch->watchers[TURN_NEXT];
	struct watcher *watcher;

	watch->round++;
	while ((watcher = TAILQ_FIRST(list)) != NULL &&
	    watcher->round < watch->round) {
		move(watcher, TURN_OWNER);
		watcher->on_event(watcher->context);
	}
	if (watcher != NULL)
		loop_timer_start(watch->next, 0);
}

static void
call_soon(struct watcher *watcher)
{
	move(watcher, TURN_NEXT);
	if (!loop_timer_is_running(watcher->watch->next))
		loop_timer_start(watcher->watch->next, 0);
}

static void
wake_all(struct watch *watch)
{
	struct watcher *watcher;

	while ((watcher = TAILQ_FIRST(&watch->watchers[TURN_FEED])) != NULL)
		move(watcher, TURN_NEXT);
	on_next(watch);
}

static bool
has_watchers(const struct watch *watch)
{
	for (unsigned i = 0; i < TURN_COUNT; i++)
		if (!TAILQ_EMPTY(&watch->watchers[i]))
			return true;
	return false;
}

/* The feed */

/* Closes the feed. Watchers resume from their cursors in the next one. */
static void
leave_feed(struct watch *watch)
{
	struct watcher *watcher;

	for (unsigned i = 0; i < TURN_COUNT; i++)
		TAILQ_FOREACH(watcher, &watch->watchers[i], link) {
			feed_reader_close(watcher->reader);
			watcher->reader = NULL;
			watcher->has_change = false;
		}
	feed_waiter_close(watch->waiter);
	watch->waiter = NULL;
	watch->feed = NULL;
}

static bool
is_left(struct watch *watch)
{
	uint64_t now_ms = loop_now_ms(watch->front->loop);

	if (now_ms - watch->looked_ms < TICK_MS)
		return false;
	watch->looked_ms = now_ms;
	return !has_watchers(watch) || !feed_is_current(watch->feed);
}

static void
on_changes(void *context)
{
	struct watch *watch = context;

	if (is_left(watch)) {
		leave_feed(watch);
		watch->quick_ticks = QUICK_TICKS;
		if (has_watchers(watch))
			loop_timer_start(watch->tick, 0);
	}
	wake_all(watch);
}

static void
open_feed(struct watch *watch)
{
	struct front *front = watch->front;
	uint64_t now_ms = loop_now_ms(front->loop);
	char folder[PATH_BYTES_MAX];
	uint64_t suppressed;
	struct error err;

	path_join(folder, settings_string(front->settings, CONFIG_RUNTIME_DIR),
	    "shard-0");
	if (feed_open(folder, &watch->feed, &err) == STATUS_OK) {
		watch->looked_ms = now_ms;
		watch->waiter = feed_waiter_create(
		    front->loop, watch->feed, on_changes, watch);
	} else if (err.code != STATUS_NOT_FOUND &&
	    log_limiter_pass(&watch->log, now_ms, &suppressed)) {
		log_event(LOG_WARN, "feed_not_readable",
		    "reason=\"%s\" suppressed=%" PRIu64, err.text, suppressed);
	}
}

/* In a cluster, cursors refer to its log, and are the same on all nodes. */
static uint64_t
history_of(const struct watch *watch)
{
	struct reads *reads = watch->front->reads;
	uint64_t history = reads == NULL ? 0 : reads_history(reads);

	return history != 0 ? history : u64_load(feed_history(watch->feed));
}

static bool
is_live(const struct watch *watch, uint64_t *sequence)
{
	return watch->feed != NULL && feed_is_live(watch->feed, sequence);
}

/* Periodic work */

static void
on_permit(struct read_permit *permit)
{
	struct watch *watch =
	    (struct watch *)((char *)permit - offsetof(struct watch, permit));

	if (permit->state == READ_GRANTED)
		watch->answered = watch->asked;
}

static void
ask_cluster(struct watch *watch)
{
	struct read_wish wish = {.consistency = CONSISTENCY_LEASE};
	struct error ignored;

	if (watch->front->reads == NULL || watch->permit.state == READ_ASKED)
		return;
	wish.end = wish.arrived = ++watch->asked;
	if (reads_judge(watch->front->reads, &watch->permit, &wish, &ignored) ==
	    READ_GOES)
		watch->answered = watch->asked;
}

/* Returns how far the slowest watcher lags, in sequence numbers. */
static uint64_t
find_lag(const struct watch *watch)
{
	const struct watcher *watcher;
	uint64_t sequence;
	uint64_t lag = 0;

	if (!is_live(watch, &sequence))
		return 0;
	for (unsigned i = 0; i < TURN_COUNT; i++)
		TAILQ_FOREACH(watcher, &watch->watchers[i], link) {
			uint64_t distance = sequence_distance(
			    watcher->place.sequence, sequence);

			if (watcher->reader != NULL && distance > lag)
				lag = distance;
		}
	return lag;
}

static void
on_tick(void *context)
{
	struct watch *watch = context;
	uint64_t sequence;
	bool is_quick;

	metrics_set(METRIC_WATCH_LAG, 0, 0, find_lag(watch));
	if (!has_watchers(watch))
		return;
	if (watch->feed == NULL)
		open_feed(watch);
	ask_cluster(watch);
	is_quick = watch->quick_ticks > 0 && !is_live(watch, &sequence);
	watch->quick_ticks -= is_quick;
	loop_timer_start(watch->tick, is_quick ? QUICK_TICK_MS : TICK_MS);
	wake_all(watch);
}

/* Events */

static bool
tell(struct watcher *watcher, enum watch_event_kind kind, bool has_place,
    struct watch_event *out)
{
	out->kind = kind;
	out->has_place = has_place;
	out->place = watcher->place;
	watcher->owes_place = !has_place;
	if (has_place)
		watcher->reported_sequence = watcher->place.sequence;
	watcher->told_ms = loop_now_ms(watcher->watch->front->loop);
	if (kind == WATCH_GAP)
		metrics_add(METRIC_WATCH_GAPS, 0, 0, 1);
	else if (kind == WATCH_CHANGE && watcher->session != NULL)
		metrics_add(METRIC_WATCH_CHANGES, 0, 0, 1);
	return true;
}

/* Whether the cursor is from another node, and this one may catch up. */
static bool
is_ahead(struct watcher *watcher)
{
	struct watch *watch = watcher->watch;
	struct front *front = watch->front;
	uint64_t sequence = watcher->place.sequence;
	struct error ignored;

	if (front->reads != NULL && watch->answered < watcher->question)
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
	if (!is_live(watch, &sequence))
		return false;
	if (is_known &&
	    feed_reader_open(
		watch->feed, watcher->place.sequence, &watcher->reader))
		return true;
	if ((is_known && watcher->place.sequence > sequence &&
		is_ahead(watcher)) ||
	    !feed_reader_open(watch->feed, sequence, &watcher->reader))
		return false;
	*is_gap = watcher->has_place;
	watcher->place = (struct watch_cursor){history, sequence};
	return true;
}

/* Starts after the watcher's cursor, or else at the end of the feed. */
static bool
begin(struct watcher *watcher, struct watch_event *out)
{
	struct watch *watch = watcher->watch;
	uint64_t history = watch->feed == NULL ? 0 : history_of(watch);
	bool is_gap;

	if (watcher->lacks_history)
		watcher->place.history = history;
	if (!open_reader(watcher, history, &is_gap))
		return false;
	watcher->lacks_history = false;
	/* The history may have changed in between. */
	if (history_of(watch) != history) {
		lose_place(watcher);
		return false;
	}
	watcher->has_place = true;
	watcher->is_in_group = false;
	return tell(watcher, is_gap ? WATCH_GAP : WATCH_CURSOR, true, out);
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
	if (change->kind == CHANGE_DELETE_RANGE)
		return cut_range(watcher, change);
	return is_in_his_databases(watcher, change) &&
	    slice_starts_with(change->key, buffer_slice(&watcher->prefix));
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
	return rights_scan(user, database, buffer_slice(&watcher->prefix),
		   buffer_slice(&watcher->end)) == ACCESS_GRANTED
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
		if (is_held)
			change->deadline_ms =
			    held_entry_deadline(change->deadline_ms);
		return STATUS_OK;
	}
	if (change->variant == CHANGE_ELEMENTS_ONLY || is_held)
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

/* Loads the value; false while cold. On error, the client must fetch it. */
static bool
complete(struct watcher *watcher, struct change *change)
{
	struct cold_reads *cold = watcher->watch->front->cold;
	struct error err;

	if (change->kind != CHANGE_PUT || change->has_value ||
	    read_value(watcher, change, &err) == STATUS_OK ||
	    err.code != STATUS_COLD)
		return true;
	if (cold_reads_await(cold, &watcher->cold, change->sequence))
		return false;
	cold_reads_let_wait(cold, true);
	(void)!read_value(watcher, change, &err);
	cold_reads_let_wait(cold, false);
	return true;
}

enum step {
	STEP_DELIVERED, /* *out is an event */
	STEP_ON, /* no event; the next step may have one */
	STEP_NONE, /* as yet */
};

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

static bool
report_denied(struct watcher *watcher, struct watch_event *out)
{
	watcher->is_denied = true;
	return tell(watcher, WATCH_DENIED, false, out);
}

static enum step
run_change(struct watcher *watcher, struct watch_event *out)
{
	uint8_t database;
	bool is_held;

	out->change = watcher->change;
	if (out->change.database == SYSTEM_DATABASE)
		return pass_change(watcher, watcher->has_system_keys, out);
	if (watcher->session == NULL)
		return pass_change(watcher, true, out);
	if (!follows(watcher, &out->change))
		return pass_change(watcher, false, out);
	database = out->change.database;
	if (watcher->is_everywhere && database == SYSTEM_DATABASE)
		database = watcher->database;
	switch (judge(watcher, out->change.sequence, database)) {
	case UNKNOWN:
		return STEP_NONE;
	case DENIED:
		(void)report_denied(watcher, out);
		return STEP_DELIVERED;
	case GRANTED:
		break;
	}
	is_held = held_entry_deadline(out->change.deadline_ms) != 0;
	/* The feed has what an import has stored. A read resolves that. */
	if (is_held)
		out->change.has_value = false;
	if ((!watcher->keys_only || is_held) &&
	    !complete(watcher, &out->change))
		return STEP_NONE;
	if (watcher->keys_only ||
	    rights_hide_type(&watcher->types, out->change.type))
		out->change.has_value = false;
	return pass_change(watcher, true, out);
}

/*
 * Whether the watcher has been idle long enough to be sent its cursor. A
 * keys-only watcher keeps a copy, and must learn soon that it has caught up.
 */
static bool
is_quiet(const struct watcher *watcher)
{
	uint64_t quiet_ms =
	    loop_now_ms(watcher->watch->front->loop) - watcher->told_ms;
	bool is_behind = watcher->keys_only &&
	    watcher->place.sequence > watcher->reported_sequence;

	return !watcher->is_in_group && !watcher->is_denied &&
	    quiet_ms >= (is_behind ? TICK_MS : QUIET_MS);
}

static enum step
take_step(struct watcher *watcher, struct watch_event *out)
{
	uint64_t sequence;

	if (watcher->is_denied || cold_wait_is_on(&watcher->cold))
		return STEP_NONE;
	if (watcher->reader == NULL)
		return begin(watcher, out) ? STEP_DELIVERED : STEP_NONE;
	if (watcher->has_change)
		return run_change(watcher, out);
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
	if (!watcher->is_in_group && sequence > watcher->place.sequence)
		watcher->place.sequence = sequence;
	return STEP_NONE;
}

/* Sends the cursor, or reports revoked access even though nothing changed. */
static bool
tell_quiet(struct watcher *watcher, struct watch_event *out)
{
	switch (judge(watcher, 0, watcher->database)) {
	case GRANTED:
		return tell(watcher, WATCH_CURSOR, true, out);
	case DENIED:
		return report_denied(watcher, out);
	case UNKNOWN:
		break;
	}
	return false;
}

bool
watcher_next(struct watcher *watcher, struct watch_event *out)
{
	struct front *front = watcher->watch->front;
	enum step step = STEP_ON;

	if (watcher->turn != TURN_OWNER)
		move(watcher, TURN_OWNER);
	buffer_clear(&watcher->watch->value, VALUE_BYTES_KEPT);
	*out = (struct watch_event){0};
	out->is_foreign = watcher->session != NULL && !watcher->is_denied &&
	    !watch_scope_is_served(
		view_reader_slots(front->reader), watcher->slot);
	if (out->is_foreign)
		return report_denied(watcher, out);
	for (unsigned i = 0; i < STEPS_MAX && step == STEP_ON; i++)
		step = take_step(watcher, out);
	if (step == STEP_DELIVERED && watcher->session != NULL) {
		front->event_bytes += sizeof(*out) + out->change.key.size +
		    out->change.value.size;
		session_limit_events(front, watcher->session);
	}
	if (step == STEP_DELIVERED)
		return true;
	if (watcher->reader != NULL && is_quiet(watcher) &&
	    tell_quiet(watcher, out))
		return true;
	if (step == STEP_ON)
		call_soon(watcher);
	else
		move(watcher, TURN_FEED);
	return false;
}

bool
watcher_place(const struct watcher *watcher, struct watch_cursor *out)
{
	*out = watcher->place;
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
		call_soon(watcher);
}

static struct watch *
watch_create(struct front *front)
{
	struct watch *watch = mem_new(sizeof(*watch));

	watch->front = front;
	watch->keys.view = front->reader;
	watch->log.interval_ms = 10000;
	watch->permit.on_settled = on_permit;
	for (unsigned i = 0; i < TURN_COUNT; i++)
		TAILQ_INIT(&watch->watchers[i]);
	watch->next = loop_timer_create(front->loop, on_next, watch);
	watch->tick = loop_timer_create(front->loop, on_tick, watch);
	return watch;
}

void
watch_close(struct watch *watch)
{
	if (watch == NULL)
		return;
	reads_release(watch->front->reads, &watch->permit);
	loop_timer_close(watch->next);
	loop_timer_close(watch->tick);
	feed_waiter_close(watch->waiter);
	key_reader_deinit(&watch->keys);
	buffer_deinit(&watch->value);
	mem_free(watch);
}

struct watcher *
watcher_create(struct session *session, const struct watcher_options *options)
{
	struct front *front = session != NULL ? session->front : options->front;
	struct watcher *watcher = mem_new(sizeof(*watcher));
	struct watch *watch;
	uint64_t sequence;

	if (front->watch == NULL)
		front->watch = watch_create(front);
	watch = front->watch;
	watcher->watch = watch;
	watcher->session = session;
	watcher->on_event = options->on_event;
	watcher->context = options->context;
	watcher->database = options->database;
	watcher->slot = watch_scope_slot(options);
	watcher->is_everywhere = options->is_everywhere;
	watcher->keys_only = options->keys_only;
	watcher->has_system_keys = options->has_system_keys;
	buffer_append_slice(&watcher->prefix, options->prefix);
	buffer_append_prefix_end(&watcher->end, options->prefix);
	watcher->lacks_history = options->after_sequence != 0;
	watcher->has_place = options->after != NULL || watcher->lacks_history;
	watcher->place.sequence = options->after_sequence;
	if (options->after != NULL)
		watcher->place = *options->after;
	watcher->question = watch->asked + 1;
	watcher->told_ms = loop_now_ms(front->loop);
	watcher->cold.on_read = on_read;
	/* The tick stops by itself when no watcher is left. */
	if (!is_live(watch, &sequence) || !loop_timer_is_running(watch->tick)) {
		watch->quick_ticks = QUICK_TICKS;
		loop_timer_start(watch->tick, 0);
	}
	TAILQ_INSERT_TAIL(&watch->watchers[TURN_OWNER], watcher, link);
	call_soon(watcher);
	metrics_move(METRIC_WATCHERS, 0, 0, session != NULL);
	return watcher;
}

void
watcher_close(struct watcher *watcher)
{
	if (watcher == NULL)
		return;
	TAILQ_REMOVE(&watcher->watch->watchers[watcher->turn], watcher, link);
	metrics_move(METRIC_WATCHERS, 0, 0, -(watcher->session != NULL));
	cold_reads_release(&watcher->cold);
	feed_reader_close(watcher->reader);
	buffer_deinit(&watcher->prefix);
	buffer_deinit(&watcher->end);
	mem_free(watcher);
}

/*
 * Not passed, of struct watcher:
 *   from the options  watch session on_event context slot end
 *                     has_system_keys
 *   set again when the successor opens the feed at the cursor
 *                     reader question told_ms reported_sequence is_in_group
 *                     owes_place types has_change change cold turn round link
 */

/* Decoding sets the options that select the changes. */
static void
code_options(struct watcher_options *options, unsigned databases,
    struct state_coder *coder)
{
	STATE_NUMBER(coder, options->database, UINT8_MAX);
	(void)state_require(coder,
	    options->database < databases ||
		options->database == SYSTEM_DATABASE);
	options->is_everywhere = state_flag(coder, options->is_everywhere);
	options->is_local = state_flag(coder, options->is_local);
	options->keys_only = state_flag(coder, options->keys_only);
	options->prefix = state_bytes(coder, options->prefix, KEY_BYTES_MAX);
}

struct watcher *
watcher_code(struct watcher *watcher, struct session *session,
    const struct watcher_options *callbacks, struct state_coder *coder)
{
	const struct front *front =
	    session != NULL ? session->front : callbacks->front;
	struct watcher_options options = *callbacks;

	if (watcher != NULL) {
		options.database = watcher->database;
		options.is_everywhere = watcher->is_everywhere;
		options.is_local = watcher->slot == SLOT_LOCAL;
		options.keys_only = watcher->keys_only;
		options.prefix = buffer_slice(&watcher->prefix);
	}
	code_options(&options, front->limits.databases, coder);
	if (watcher == NULL)
		watcher = watcher_create(session, &options);
	watcher->has_place = state_flag(coder, watcher->has_place);
	watcher->lacks_history = state_flag(coder, watcher->lacks_history);
	STATE_NUMBER(coder, watcher->place.history, UINT64_MAX);
	STATE_NUMBER(coder, watcher->place.sequence, UINT64_MAX);
	watcher->is_denied = state_flag(coder, watcher->is_denied);
	return watcher;
}

bool
watcher_is_in_group(const struct watcher *watcher)
{
	return watcher != NULL && watcher->is_in_group && !watcher->is_denied;
}
