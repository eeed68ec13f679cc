/*
 * The trackers of a worker share one watcher of the change feed, and one table
 * of the keys that their clients have read. The keys of a request are entered
 * when it is answered. A change of a key invalidates it for the clients in the
 * table; a deleted range or a gap invalidates everything. An invalidation that
 * cannot be sent yet is held until the reply before it is complete.
 */
#include "frontend/redis/tracking/tracker.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/reader/value_view.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/protocols/access/user.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/watch/watch.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/server/client_memory.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/tracking/invalidation_targets.h"

/* Changes handled in one loop iteration, so that other work is not starved. */
#define CHANGES_AT_ONCE 2048
/* Changes handled before the reply to a tracking client's own write. */
#define CATCH_UP_CHANGES_MAX 32768u
/* Keys tracked for one request. With more, all keys are invalidated instead. */
#define KEYS_AT_ONCE_MAX 16384u

#define TICK_MS 1000u
/* How long CLIENT TRACKING ON waits for the change feed to start. */
#define BEGIN_MS failure_timeout(SILENCE_OF_WORKER, 3000)
/* After the feed has failed, CLIENT TRACKING ON fails at once for this long. */
#define FAILED_MS 1000u
/* If the feed is silent for this long, client caches may be stale. */
#define SILENCE_MS failure_timeout(SILENCE_OF_WORKER, 5000)
/* How long the feed stays open after the last client has stopped tracking. */
#define UNUSED_MS 10000u

/* A time to live is not counted beyond 35 years. */
#define TTL_MS_MAX (1ull << 40)

struct trackers {
	struct invalidation_targets targets;
	struct front *front;
	struct tracked_keys table;
	TAILQ_HEAD(, tracker) all;
	size_t count;
	struct watcher *watcher; /* NULL if no client has tracked recently */
	bool is_live; /* the feed delivers changes */
	bool has_gap; /* clients have read keys before it was live */
	uint64_t begun_ms; /* when the watcher was created */
	uint64_t heard_ms; /* when the watcher was last up to date */
	uint64_t used_ms; /* when a client was last tracking */
	uint64_t failed_ms; /* when the feed was given up; 0: never */
	struct loop_timer *more; /* continues with further changes */
	struct loop_timer *tick;
	uint64_t tick_ns; /* when `tick` fires */
};

/* An invalidation that is held until the reply with this number is written. */
struct held_event {
	uint32_t number;
	bool is_all;
	struct slice key;
};

/* Sending invalidations */

/* Handles the disconnection of the client's redirect target. */
static void
break_redirect(struct tracker *tracker)
{
	if (!tracker->is_broken)
		invalidation_targets_push_broken(
		    &tracker->resp->tcp->trackers->targets, tracker->resp,
		    tracker->redirect);
	tracker->is_broken = true;
}

/* Invalidates the key at once, or all keys if it is NULL. */
static void
invalidate_now(struct tracker *tracker, const struct slice *key)
{
	struct resp *resp = tracker->resp;
	struct invalidation_targets *targets = &resp->tcp->trackers->targets;

	if (tracker->redirect == 0) {
		invalidation_targets_push(targets, resp, key);
	} else if (!tracker->is_broken &&
	    !invalidation_targets_push_other(
		targets, tracker->redirect, resp->client.id, key)) {
		break_redirect(tracker);
		/* RESP2 cannot report a broken redirect, so disconnect. */
		if (!resp->client.is_resp3 && resp->session->stream != NULL)
			stream_close(resp->session->stream);
	}
}

/* Decodes and consumes the next held invalidation. */
static bool
take_held(struct slice *held, struct held_event *out)
{
	uint8_t is_all;

	if (!u32_take(held, &out->number) || !u8_take(held, &is_all) ||
	    !sized_take(held, &out->key))
		return false;
	out->is_all = is_all != 0;
	return true;
}

/* Sends an invalidation, or holds it if the reply to a read is pending. */
static void
push(struct tracker *tracker, const struct slice *key)
{
	if (!tracker->is_at_hand && tracker->asked == tracker->answered) {
		invalidate_now(tracker, key);
		return;
	}
	if (buffer_size(&tracker->held) > INVALIDATION_BYTES_MAX) {
		buffer_clear(&tracker->held, 0);
		tracker->flushed_bytes = 0;
		key = NULL;
	}
	u32_append(&tracker->held, tracker->asked + tracker->is_at_hand);
	buffer_append_byte(&tracker->held, key == NULL);
	sized_append(&tracker->held, key != NULL ? *key : SLICE_EMPTY);
}

/* Sends the invalidations that were held for the replies written so far. */
static void
release(struct tracker *tracker)
{
	struct slice held = buffer_slice(&tracker->held);
	struct slice rest = held;
	struct held_event event;
	size_t released_bytes;

	while (take_held(&rest, &event) &&
	    (int32_t)(event.number - tracker->answered) <= 0) {
		invalidate_now(tracker, event.is_all ? NULL : &event.key);
		held = rest;
	}
	released_bytes = buffer_size(&tracker->held) - held.size;
	buffer_consume(&tracker->held, released_bytes);
	tracker->flushed_bytes =
	    u64_excess(tracker->flushed_bytes, released_bytes);
}

static void
tracker_invalidate_all(struct tracker *tracker)
{
	tracked_keys_forget(
	    &tracker->resp->tcp->trackers->table, &tracker->client);
	push(tracker, NULL);
}

/*
 * Returns true if the client's ACL lets it receive the key's invalidation.
 * Disconnects the client if its rights cannot be determined.
 */
static bool
may_hear(struct tracker *tracker, unsigned database, struct slice key)
{
	struct session *session = tracker->resp->session;
	struct identity *identity = &session->identity;
	const struct user *user;
	struct error ignored;

	if (LIKELY(!identity_is_limited(identity)) || session->stream == NULL)
		return true;
	user = identity_rights(identity, &ignored);
	if (user == NULL) {
		stream_close(session->stream);
		return false;
	}
	/*
	 * The ACL changed. The client may cache keys whose invalidations the
	 * old ACL suppressed, so invalidate all.
	 */
	if (tracker->rights != identity->changes) {
		tracker->rights = identity->changes;
		push(tracker, NULL);
	}
	/* The client may have cached the key by any command, such as HGET. */
	return tracker->mode != TRACKER_PREFIXES ||
	    user_may_use(user, database, key, KEY_READ);
}

static void
on_stale(void *context, struct tracked_client *client, unsigned database,
    struct slice key)
{
	struct tracker *tracker = (struct tracker *)client;

	if (may_hear(tracker, database, key))
		push(tracker, &key);
}

/* Breaks the redirect of `client`, or of all clients if 0, to `target`. */
static void
lose(struct trackers *trackers, uint64_t client, uint64_t target)
{
	struct tracker *tracker;

	TAILQ_FOREACH(tracker, &trackers->all, link)
		if (tracker->redirect == target &&
		    (client == 0 || tracker->resp->client.id == client))
			break_redirect(tracker);
}

void
trackers_on_message(struct trackers *trackers, const struct message *message)
{
	uint64_t gone;

	if (!invalidation_targets_on_message(
		&trackers->targets, message, &gone))
		lose(trackers, message->client, gone);
}

/* Following the change feed */

/* Schedules the tick for the next expiry, or after `delay_ms` if sooner. */
static void
schedule(struct trackers *trackers, uint64_t delay_ms)
{
	uint64_t now_ns = loop_now_ns(trackers->front->loop);
	uint64_t next_ns = tracked_keys_deadline_ns(&trackers->table);

	next_ns = u64_min(next_ns, now_ns + delay_ms * 1000000);
	if (loop_timer_is_running(trackers->tick) &&
	    trackers->tick_ns <= next_ns)
		return;
	trackers->tick_ns = next_ns;
	loop_timer_start_ns(trackers->tick, u64_excess(next_ns, now_ns));
}

/* Wakes all sessions, so that those waiting for the feed check it again. */
static void
wake_all(struct trackers *trackers)
{
	struct session *session;

	TAILQ_FOREACH(session, &trackers->front->sessions, link)
		session_wake(session);
}

/* Applies a feed event to the table. Any event shows that the feed is live. */
static void
take_event(struct trackers *trackers, const struct watch_event *event)
{
	const struct change *change = &event->change;
	struct tracker *tracker;

	trackers->is_live = true;
	if (event->kind == WATCH_CURSOR && !trackers->has_gap)
		return;
	trackers->has_gap = false;
	if (event->kind == WATCH_CHANGE &&
	    change->kind != CHANGE_DELETE_RANGE) {
		tracked_keys_change(&trackers->table, change->database,
		    change->key, change->sequence);
		return;
	}
	/* The feed lags, so a range may be older than a client's cache. */
	TAILQ_FOREACH(tracker, &trackers->all, link)
		if (event->kind != WATCH_CHANGE ||
		    change->sequence > tracker->begun_sequence)
			tracker_invalidate_all(tracker);
}

/*
 * Applies up to `count_max` feed events. Returns false if more may remain.
 * `writing` is the session whose reply is being built, or NULL.
 */
static bool
consume_feed(struct trackers *trackers, unsigned count_max,
    const struct session *writing)
{
	struct watch_event event;
	unsigned count = 0;

	while (count < count_max && watcher_next(trackers->watcher, &event)) {
		/* The ACL may have changed just before this event. */
		trackers->front->is_fresh = false;
		take_event(trackers, &event);
		session_limit_events(trackers->front, writing);
		count++;
	}
	/*
	 * Later reads must see these changes, so force a refresh of the reader.
	 */
	trackers->front->is_fresh = false;
	if (count > 0)
		trackers->heard_ms = loop_now_ms(trackers->front->loop);
	if (count == count_max)
		loop_timer_start(trackers->more, 0);
	return count < count_max;
}

static void
on_changes(void *context)
{
	struct trackers *trackers = context;
	bool was_live = trackers->is_live;

	if (trackers->watcher == NULL)
		return;
	(void)consume_feed(trackers, CHANGES_AT_ONCE, NULL);
	if (trackers->is_live != was_live)
		wake_all(trackers);
}

static void
stop_following(struct trackers *trackers)
{
	watcher_close(trackers->watcher);
	trackers->watcher = NULL;
	trackers->is_live = false;
}

/*
 * The feed has failed, so no cache is safe: invalidates all keys and
 * disconnects the tracking clients.
 */
static void
fail(struct trackers *trackers)
{
	struct tracker *tracker;

	trackers->failed_ms = loop_now_ms(trackers->front->loop);
	TAILQ_FOREACH(tracker, &trackers->all, link) {
		struct stream *stream = tracker->resp->session->stream;

		tracker_invalidate_all(tracker);
		if (stream != NULL)
			stream_close(stream);
	}
	stop_following(trackers);
	wake_all(trackers);
}

/* Returns true if this node lags its cluster too far to see remote writes. */
static bool
is_cut_off(const struct trackers *trackers)
{
	struct front *front = trackers->front;
	struct error ignored;

	return front->reads != NULL &&
	    (front_refresh(front, &ignored) != STATUS_OK ||
		view_reader_lag_ms(front->reader) > IDENTITY_LAG_MS_MAX);
}

static void
check_feed(struct trackers *trackers)
{
	uint64_t now_ms = loop_now_ms(trackers->front->loop);
	struct watch_cursor ignored;

	if (trackers->count > 0)
		trackers->used_ms = now_ms;
	if (trackers->is_live && watcher_place(trackers->watcher, &ignored))
		trackers->heard_ms = now_ms;
	if (trackers->is_live ? now_ms - trackers->heard_ms > SILENCE_MS ||
		    is_cut_off(trackers)
			      : now_ms - trackers->begun_ms > BEGIN_MS)
		fail(trackers);
	else if (now_ms - trackers->used_ms > UNUSED_MS)
		stop_following(trackers);
}

/* For INFO. */
static void
publish_metrics(const struct trackers *trackers)
{
	const uint64_t figures[] = {trackers->count,
	    trackers->table.names.count, trackers->table.note_count,
	    trackers->table.prefixes.count};

	for (unsigned i = 0; i < sizeof(figures) / sizeof(figures[0]); i++)
		metrics_set(
		    METRIC_USAGE, METRIC_USAGE_TRACKERS + i, 0, figures[i]);
}

static void
on_tick(void *context)
{
	struct trackers *trackers = context;
	uint64_t now_ns = loop_now_ns(trackers->front->loop);
	bool is_done = tracked_keys_expire(&trackers->table, now_ns);

	is_done &= tracked_keys_tidy(&trackers->table);
	if (trackers->watcher != NULL)
		check_feed(trackers);
	publish_metrics(trackers);
	if (trackers->watcher != NULL || !is_done)
		schedule(trackers, is_done ? TICK_MS : 0);
}

struct trackers *
trackers_create(struct front *front, unsigned worker)
{
	struct trackers *trackers = mem_new(sizeof(*trackers));

	trackers->front = front;
	invalidation_targets_init(&trackers->targets, front, worker);
	tracked_keys_init(&trackers->table, on_stale, trackers);
	TAILQ_INIT(&trackers->all);
	trackers->more = loop_timer_create(front->loop, on_changes, trackers);
	trackers->tick = loop_timer_create(front->loop, on_tick, trackers);
	return trackers;
}

struct invalidation_targets *
trackers_targets(struct trackers *trackers)
{
	return &trackers->targets;
}

void
trackers_reconfigure(struct trackers *trackers)
{
	tracked_keys_read_budget(&trackers->table);
}

void
trackers_close(struct trackers *trackers)
{
	if (trackers == NULL)
		return;
	stop_following(trackers);
	loop_timer_close(trackers->more);
	loop_timer_close(trackers->tick);
	tracked_keys_deinit(&trackers->table);
	invalidation_targets_deinit(&trackers->targets);
	mem_free(trackers);
}

/* Returns the options of the worker's watcher. */
static struct watcher_options
trackers_watcher_options(struct trackers *trackers)
{
	return (struct watcher_options){.front = trackers->front,
	    .on_event = on_changes,
	    .context = trackers};
}

/* Begins to follow the feed, and takes ownership of `watcher`. */
static void
trackers_follow(struct trackers *trackers, struct watcher *watcher)
{
	trackers->watcher = watcher;
	trackers->begun_ms = trackers->used_ms =
	    loop_now_ms(trackers->front->loop);
	schedule(trackers, 0);
}

enum trackers_state
trackers_await(struct trackers *trackers)
{
	uint64_t now_ms = loop_now_ms(trackers->front->loop);
	const struct watcher_options options =
	    trackers_watcher_options(trackers);

	if (trackers->is_live)
		return is_cut_off(trackers) ? TRACKERS_FAIL : TRACKERS_BEGIN;
	if (trackers->failed_ms != 0 &&
	    now_ms - trackers->failed_ms < FAILED_MS)
		return TRACKERS_FAIL;
	if (trackers->watcher == NULL)
		trackers_follow(trackers, watcher_create(NULL, &options));
	return TRACKERS_WAIT;
}

/* Clients */

void
tracker_begin(struct resp *resp, enum tracker_mode mode, bool is_noloop,
    uint64_t redirect)
{
	struct trackers *trackers = resp->tcp->trackers;
	struct tracker *tracker = resp->tracker;
	struct error ignored;

	if (tracker == NULL) {
		tracker = resp->tracker = mem_new(sizeof(*tracker));
		tracked_client_init(&tracker->client);
		tracker->resp = resp;
		tracker->rights = resp->session->identity.changes;
		if (front_refresh(trackers->front, &ignored) == STATUS_OK)
			tracker->begun_sequence =
			    view_reader_sequence(trackers->front->reader);
		TAILQ_INSERT_TAIL(&trackers->all, tracker, link);
		trackers->count++;
	}
	tracker->mode = mode;
	tracker->is_noloop = is_noloop;
	tracker->redirect = redirect;
	tracker->is_broken = false;
	resp_listen(resp);
}

void
tracker_follow(struct tracker *tracker, struct slice prefix)
{
	client_memory_add(tracker->resp, client_memory_of_name(prefix.size));
	tracked_keys_follow(
	    &tracker->resp->tcp->trackers->table, &tracker->client, prefix);
}

static void
close_tracker(struct resp *resp)
{
	struct trackers *trackers = resp->tcp->trackers;
	struct tracker *tracker = resp->tracker;
	const struct prefix_use *use;

	if (tracker == NULL)
		return;
	TAILQ_FOREACH(use, &tracker->client.prefixes, of_client)
		client_memory_remove(
		    resp, client_memory_of_name(tracked_prefix_name(use).size));
	tracked_keys_leave(&trackers->table, &tracker->client);
	TAILQ_REMOVE(&trackers->all, tracker, link);
	trackers->count--;
	buffer_deinit(&tracker->held);
	mem_free(tracker);
	resp->tracker = NULL;
	schedule(trackers, TICK_MS);
}

void
tracker_end(struct resp *resp)
{
	close_tracker(resp);
	resp_listen(resp);
}

void
tracker_forget(struct resp *resp)
{
	struct trackers *trackers = resp->tcp->trackers;

	close_tracker(resp);
	invalidation_targets_forget(&trackers->targets, resp);
	if (resp->is_redirect_target)
		lose(trackers, 0, resp->client.id);
}

/* Requests */

/* Returns the time until a cached read of the key is stale; 0: never. */
static uint64_t
fresh_ms(const struct tcp_store *store, const struct tcp_entry *entry)
{
	struct value_view view;
	uint64_t next_ms;

	(void)value_view_open(store, entry, &view);
	next_ms = value_view_fresh_ms(&view);
	if (next_ms == 0)
		return entry->ttl_ms;
	return entry->ttl_ms > 0 && entry->ttl_ms < next_ms ? entry->ttl_ms
							    : next_ms;
}

/*
 * Records a key that the client has read. In BCAST mode, only a key that has a
 * TTL and matches a prefix is recorded.
 */
static void
note_key(struct tracker *tracker, const struct tcp_store *store,
    unsigned database, struct slice key)
{
	struct trackers *trackers = tracker->resp->tcp->trackers;
	struct tcp_entry entry;
	struct error ignored;
	uint64_t deadline_ns = 0;
	bool found;

	if (store->get(store->context, database, key, &entry, &found,
		&ignored) != STATUS_OK) {
		push(tracker, &key);
		return;
	}
	if (found)
		entry.ttl_ms = fresh_ms(store, &entry);
	/* The loop's cached time may be much older than the TTL just read. */
	if (found && entry.ttl_ms > 0 && entry.ttl_ms < TTL_MS_MAX)
		deadline_ns =
		    clock_monotonic_ns(&clock_system) + entry.ttl_ms * 1000000;
	if (tracker->mode == TRACKER_PREFIXES &&
	    (deadline_ns == 0 ||
		!tracked_client_follows(&tracker->client, key)))
		return;
	tracked_keys_note(&trackers->table, &tracker->client, database, key,
	    view_reader_sequence(trackers->front->reader), deadline_ns);
}

/* Counts the keys that the commands of one request have read. */
struct reading {
	struct tracker *tracker;
	uint32_t count; /* keys */
};

static void
note_call(void *context, const struct resp_call *call)
{
	const struct resp_command *command = call->command;
	struct reading *reading = context;
	struct resp_keys keys;

	if ((command->flags & (CMD_READONLY | CMD_SCRIPT)) == 0)
		return;
	keys = resp_keys_find(command, call->arguments, call->count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (call->arguments[i].size > 0 &&
		    call->arguments[i].size <= call->server->key_bytes_max &&
		    reading->count++ < KEYS_AT_ONCE_MAX)
			note_key(reading->tracker, call->store, call->database,
			    call->arguments[i]);
}

static void
note_request(struct tracker *tracker)
{
	struct resp *resp = tracker->resp;
	struct trackers *trackers = resp->tcp->trackers;
	struct resp_transaction *transaction = resp->client.transaction;
	struct reading reading = {.tracker = tracker};
	struct error ignored;

	if (front_refresh(trackers->front, &ignored) != STATUS_OK)
		reading.count = KEYS_AT_ONCE_MAX + 1;
	else if (transaction != NULL)
		resp_transaction_show(
		    transaction, &resp->call, note_call, &reading);
	else
		note_call(&reading, &resp->call);
	if (reading.count > KEYS_AT_ONCE_MAX)
		tracker_invalidate_all(tracker);
	schedule(trackers, TICK_MS);
}

/* Returns true if the request may read cacheable data. EXEC always may. */
static bool
reads(const struct resp *resp)
{
	const struct resp_command *command = resp->call.command;

	return resp->client.transaction != NULL
	    ? command->kind == KIND_EXEC
	    : (command->flags & (CMD_READONLY | CMD_SCRIPT)) != 0;
}

void
tracker_answered(struct resp *resp, struct request *request, enum answer answer)
{
	struct tracker *tracker = resp->tracker;
	struct resp_pending pending;
	bool was_long = tracker->is_long;

	/* A read that waits for the disk may already have its snapshot. */
	tracker->is_long = answer == ANSWER_AGAIN ||
	    (answer == ANSWER_WAITS && resp->task.snapshot != NULL);
	tracker->is_late =
	    answer == ANSWER_QUEUED || answer == ANSWER_SUBMITTED;
	tracker->is_at_hand = tracker_keeps(tracker) && reads(resp) &&
	    (answer == ANSWER_REPLIED || answer == ANSWER_DONE ||
		tracker->is_late || tracker->is_long);
	if (!tracker->is_at_hand)
		return;
	/*
	 * A long read is recorded at its start and again at its end, because
	 * keys may have changed in between.
	 */
	if (!was_long || !tracker->is_long)
		note_request(tracker);
	if (!tracker->is_late)
		return;
	memcpy(&pending, request->write.note, sizeof(pending));
	pending.is_noted = true;
	memcpy(request->write.note, &pending, sizeof(pending));
}

void
tracker_taken(struct resp *resp)
{
	const struct resp_command *command = resp->call.command;
	struct tracker *tracker = resp->tracker;

	/* CLIENT CACHING applies to the next command, or to a whole MULTI. */
	if (resp->client.transaction == NULL &&
	    !(command != NULL && command->container != NULL &&
		strcmp(command->container, "client") == 0))
		tracker->is_caching = false;
	if (!tracker->is_at_hand)
		return;
	tracker->is_at_hand = false;
	tracker->asked++;
	if (!tracker->is_late)
		tracker_replied(resp);
}

void
tracker_replied(struct resp *resp)
{
	struct tracker *tracker = resp->tracker;

	tracker->answered++;
	release(tracker);
}

/* storaged publishes a write in the feed before it sends the write's result. */
void
tracker_catch_up(struct resp *resp)
{
	struct trackers *trackers = resp->tcp->trackers;
	struct watch_cursor ignored;

	if (!trackers->is_live ||
	    !consume_feed(trackers, CATCH_UP_CHANGES_MAX, resp->session) ||
	    !watcher_place(trackers->watcher, &ignored))
		tracker_invalidate_all(resp->tracker);
}

void
tracker_flush(struct resp *resp)
{
	struct invalidation_targets *targets = &resp->tcp->trackers->targets;
	struct tracker *tracker = resp->tracker;
	struct slice rest =
	    text_behind(buffer_slice(&tracker->held), tracker->flushed_bytes);
	struct held_event event;

	/* They stay held, because they must also follow the pending reads. */
	while (take_held(&rest, &event))
		invalidate_now(tracker, event.is_all ? NULL : &event.key);
	tracker->flushed_bytes = buffer_size(&tracker->held);
	if (tracker->redirect == 0)
		invalidation_targets_flush(targets, resp);
	else
		invalidation_targets_flush_other(targets, tracker->redirect);
}

/*
 * Not passed, of struct tracker:
 *   set up again  resp link
 *   of the requests in progress; the client gets a full invalidation instead
 *                 flushed_bytes is_at_hand is_long is_late asked answered
 */

void
trackers_code(struct trackers *trackers, struct state_coder *coder)
{
	const struct watcher_options options =
	    trackers_watcher_options(trackers);

	/* The successor repeats an unfinished group, which does no harm. */
	if (!state_flag(
		coder, trackers->count > 0 && trackers->watcher != NULL))
		return;
	trackers->has_gap = state_flag(coder, trackers->has_gap);
	if (!coder->is_decoding)
		(void)watcher_code(trackers->watcher, NULL, &options, coder);
	else if (state_require(coder, trackers->watcher == NULL))
		trackers_follow(
		    trackers, watcher_code(NULL, NULL, &options, coder));
}

static void
code_prefixes(struct tracker *tracker, struct state_coder *coder)
{
	const struct prefix_use *use = TAILQ_FIRST(&tracker->client.prefixes);
	size_t count = 0;
	size_t bytes = 0;

	while (state_flag(coder, use != NULL)) {
		struct slice prefix = state_bytes(coder,
		    use != NULL ? tracked_prefix_name(use) : SLICE_EMPTY,
		    TRACKER_PREFIX_BYTES_MAX - bytes);

		bytes += prefix.size;
		if (use != NULL)
			use = TAILQ_NEXT(use, of_client);
		else if (state_require(coder,
			     tracker->mode == TRACKER_PREFIXES &&
				 ++count <= TRACKER_PREFIXES_MAX))
			tracker_follow(tracker, prefix);
	}
}

/* The worker's watcher may be past the changes that the client lacks. */
static void
restore_late(struct tracker *tracker, struct state_coder *coder)
{
	struct trackers *trackers = tracker->resp->tcp->trackers;
	enum trackers_state state = trackers_await(trackers);

	trackers->has_gap |= state == TRACKERS_WAIT;
	if (state_require(coder, state != TRACKERS_FAIL))
		tracker_invalidate_all(tracker);
}

static void
code_tracker(struct tracker *tracker, struct state_coder *coder)
{
	const struct identity *identity = &tracker->resp->session->identity;
	struct trackers *trackers = tracker->resp->tcp->trackers;
	bool is_stale = buffer_size(&tracker->held) > 0 ||
	    (identity_is_limited(identity) &&
		tracker->rights != identity->changes);

	STATE_NUMBER(coder, tracker->mode, TRACKER_PREFIXES);
	tracker->is_noloop = state_flag(coder, tracker->is_noloop);
	tracker->is_caching = state_flag(coder, tracker->is_caching);
	STATE_NUMBER(coder, tracker->redirect, INT64_MAX);
	tracker->is_broken = state_flag(coder, tracker->is_broken);
	STATE_NUMBER(coder, tracker->begun_sequence, UINT64_MAX);
	is_stale = state_flag(coder, is_stale);
	code_prefixes(tracker, coder);
	tracked_keys_code(&trackers->table, &tracker->client, coder);
	if (!state_is_restoring(coder))
		return;
	if (!trackers->front->is_adopting || trackers->watcher == NULL)
		restore_late(tracker, coder);
	else
		/* Its redirect target may not have been decoded yet. */
		trackers->has_gap |= is_stale || identity->changes > 0;
}

void
tracker_code(struct resp *resp, struct state_coder *coder)
{
	if (state_flag(coder, resp->is_redirect_target) && coder->is_decoding)
		invalidation_targets_mark(
		    trackers_targets(resp->tcp->trackers), resp);
	resp->owes_all = state_flag(coder, resp->owes_all);
	if (coder->is_decoding && resp->owes_all)
		stream_tell_drained(resp->session->stream);
	if (!state_flag(coder, resp->tracker != NULL))
		return;
	if (state_require(coder, !resp->client.is_sentinel))
		tracker_begin(resp, TRACKER_ALL, false, 0);
	if (resp->tracker != NULL)
		code_tracker(resp->tracker, coder);
}
