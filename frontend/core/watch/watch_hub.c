/*
 * When the feed has changes, the waiting watchers are scheduled, and a timer
 * calls their owners, each once in a round. A periodic tick opens the feed
 * again after it was lost, checks the quorum and the expiries, and renews the
 * mark.
 */
#include "frontend/core/watch/watch_hub.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/sequence_jump.h"
#include "common/engine/feed/feed_reader.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "frontend/core/watch/feed_waiter.h"
#include "frontend/core/worker/front.h"

/* The store starts the feed only for a reader: poll quickly until then. */
#define QUICK_TICK_MS 10
#define QUICK_TICKS 100

/* Scheduling */

void
watch_hub_move(struct watcher *watcher, enum turn turn)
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
		watch_hub_move(watcher, TURN_OWNER);
		watcher->on_event(watcher->context);
	}
	if (watcher != NULL)
		loop_timer_start(watch->next, 0);
}

void
watch_hub_call_soon(struct watcher *watcher)
{
	watch_hub_move(watcher, TURN_NEXT);
	if (!loop_timer_is_running(watcher->watch->next))
		loop_timer_start(watcher->watch->next, 0);
}

static void
wake_all(struct watch *watch)
{
	struct watcher *watcher;

	while ((watcher = TAILQ_FIRST(&watch->watchers[TURN_FEED])) != NULL)
		watch_hub_move(watcher, TURN_NEXT);
	on_next(watch);
}

/* A read barrier or the mark that watchers wait for is there. */
static void
on_unblocked(void *context)
{
	struct watch *watch = context;
	struct watcher *watcher;

	while ((watcher = TAILQ_FIRST(&watch->watchers[TURN_FEED])) != NULL)
		watch_hub_call_soon(watcher);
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

static void
start_tick(struct watch *watch, unsigned ms)
{
	watch->tick_ms = ms;
	loop_timer_start(watch->tick, ms);
}

static bool
is_left(struct watch *watch)
{
	uint64_t now_ms = loop_now_ms(watch->front->loop);

	if (now_ms - watch->looked_ms < WATCH_TICK_MS)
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
			start_tick(watch, 0);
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

uint64_t
watch_hub_history(const struct watch *watch)
{
	struct reads *reads = watch->front->reads;
	uint64_t history = reads == NULL ? 0 : reads_history(reads);

	return history != 0 ? history : u64_load(feed_history(watch->feed));
}

bool
watch_hub_is_live(const struct watch *watch, uint64_t *sequence)
{
	return watch->feed != NULL && feed_is_live(watch->feed, sequence);
}

/* Periodic work */

/* Counts ticks, so that a pause of this process ends no watcher. */
static void
count_unopened(struct watch *watch, unsigned ms)
{
	struct watcher *watcher;

	TAILQ_FOREACH(watcher, &watch->watchers[TURN_FEED], link)
		if (watcher->reader == NULL)
			watcher->unopened_ms += ms;
}

/* Returns how far the slowest watcher lags, in sequence numbers. */
static uint64_t
find_lag(const struct watch *watch)
{
	const struct watcher *watcher;
	uint64_t sequence;
	uint64_t lag = 0;

	if (!watch_hub_is_live(watch, &sequence))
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
	watch_quorum_tick(&watch->quorum);
	if (watch->client_count > 0 && watch->feed != NULL)
		watch_marker_renew(&watch->marker);
	if (watch->client_count > 0 || watch->front->expiries != NULL)
		watch_expiries_check(&watch->expiries, watch->feed);
	is_quick =
	    watch->quick_ticks > 0 && !watch_hub_is_live(watch, &sequence);
	watch->quick_ticks -= is_quick;
	count_unopened(watch, watch->tick_ms);
	start_tick(watch, is_quick ? QUICK_TICK_MS : WATCH_TICK_MS);
	wake_all(watch);
}

bool
watch_needs_reporter(const struct watch *watch)
{
	return watch != NULL &&
	    watch_expiries_need_substitute(&watch->expiries);
}

/* Start and end */

static struct watch *
watch_create(struct front *front)
{
	struct watch *watch = mem_new(sizeof(*watch));

	watch->front = front;
	watch->keys.view = front->reader;
	watch->log.interval_ms = 10000;
	watch_quorum_init(&watch->quorum, front, on_unblocked, watch);
	watch_marker_init(&watch->marker, front, on_unblocked, watch);
	watch_expiries_init(&watch->expiries, &watch->marker);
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
	watch_quorum_deinit(&watch->quorum);
	watch_expiries_deinit(&watch->expiries);
	watch_marker_deinit(&watch->marker);
	loop_timer_close(watch->next);
	loop_timer_close(watch->tick);
	feed_waiter_close(watch->waiter);
	key_reader_deinit(&watch->keys);
	buffer_deinit(&watch->value);
	mem_free(watch);
}

void
watch_hub_add(struct front *front, struct watcher *watcher)
{
	struct watch *watch;
	uint64_t sequence;

	if (front->watch == NULL)
		front->watch = watch_create(front);
	watch = watcher->watch = front->watch;
	/* The tick stops by itself when no watcher is left. */
	if (!loop_timer_is_running(watch->tick))
		watch_quorum_reset(&watch->quorum);
	if (!watch_hub_is_live(watch, &sequence) ||
	    !loop_timer_is_running(watch->tick)) {
		watch->quick_ticks = QUICK_TICKS;
		start_tick(watch, 0);
	}
	watch->client_count += watcher->session != NULL;
	metrics_move(METRIC_WATCHERS, 0, 0, watcher->session != NULL);
	TAILQ_INSERT_TAIL(&watch->watchers[TURN_OWNER], watcher, link);
	watch_hub_call_soon(watcher);
}

void
watch_hub_remove(struct watcher *watcher)
{
	struct watch *watch = watcher->watch;

	TAILQ_REMOVE(&watch->watchers[watcher->turn], watcher, link);
	watch->client_count -= watcher->session != NULL;
	metrics_move(METRIC_WATCHERS, 0, 0, -(watcher->session != NULL));
}
