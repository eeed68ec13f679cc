/* Detects when the keys of blocked clients may have become ready. */
#include "frontend/core/worker/front.h"
#include "frontend/core/watch/watch.h"
#include "frontend/redis/blocking/wait_turns.h"
#include "frontend/redis/blocking/waiters_private.h"

/* Changes handled in one loop iteration, so that other work is not starved. */
#define CHANGES_MAX 512u

/*
 * Keys are polled every POLL_MS until the change feed is live, and then every
 * POLL_LIVE_MS as a safety net.
 */
#define POLL_MS 5u
#define POLL_LIVE_MS 1000u

/* Workers spread their reactions to one change over this time. */
#define SPREAD_NS 4000000u

/* How long the feed stays open after the last client was unblocked. */
#define FOLLOW_MS 60000u

static void
hear(struct waiters *waiters, const struct watch_event *event)
{
	uint64_t now_ms = loop_now_ms(waiters->front->loop);
	const struct change *change = &event->change;
	struct wait_key *key;

	if (event->kind != WATCH_CHANGE) {
		wait_table_note_all(&waiters->table);
		return;
	}
	if (change->kind == CHANGE_DELETE_RANGE) {
		wait_table_note_all(&waiters->table);
		return;
	}
	key = wait_table_find(&waiters->table, change->database, change->key);
	/* The loss of a stream ends the wait of its consumers. */
	if (key == NULL ||
	    (!wait_key_has_consumers(key) &&
		(change->kind != CHANGE_PUT ||
		    !value_type_is_collection(change->type))))
		return;
	key->has_news = true;
	wait_table_note(&waiters->table, key);
	waiters->is_claiming |= key->will_leave ||
	    now_ms - key->claimed_ms < WAIT_CLAIM_MS ||
	    key->claimed_ms > TAILQ_FIRST(&key->places)->waiter->since_ms;
}

/*
 * Schedules a check of the changed keys. If other workers may wait for them
 * too, each adds a random delay: the first pops all, and the others need not
 * try.
 */
static void
look_soon(struct waiters *waiters)
{
	const struct front *front = waiters->front;

	if ((front->reads == NULL && front->share == NULL) ||
	    waiters->is_claiming)
		waiters_run_soon(waiters);
	else if (!loop_timer_is_running(waiters->later))
		loop_timer_start_ns(
		    waiters->later, rng_below(&waiters->rng, SPREAD_NS));
	waiters->is_claiming = false;
}

void
waiters_on_key_ready(void *context)
{
	struct waiters *waiters = context;
	struct watch_event event;
	unsigned i = 0;

	while (i++ < CHANGES_MAX && watcher_next(waiters->watcher, &event))
		hear(waiters, &event);
	if (i > CHANGES_MAX)
		loop_timer_start(waiters->news, 0);
	look_soon(waiters);
}

/* Returns true if the change feed is known to be live. */
static bool
is_live(const struct waiters *waiters)
{
	struct watch_cursor ignored;

	return watcher_place(waiters->watcher, &ignored);
}

void
waiters_on_poll(void *context)
{
	struct waiters *waiters = context;
	uint64_t now_ms = loop_now_ms(waiters->front->loop);

	if (waiters->waiting == 0 && now_ms - waiters->used_ms > FOLLOW_MS) {
		waiters->front->on_commit = NULL;
		watcher_close(waiters->watcher);
		waiters->watcher = NULL;
		loop_timer_stop(waiters->news);
		return;
	}
	wait_table_note_all(&waiters->table);
	waiters_run_soon(waiters);
	loop_timer_start(
	    waiters->poll, is_live(waiters) ? POLL_LIVE_MS : POLL_MS);
}

void
waiters_follow(struct waiters *waiters)
{
	const struct watcher_options options = {
	    .front = waiters->front,
	    .on_event = waiters_on_key_ready,
	    .context = waiters,
	};

	if (waiters->watcher != NULL)
		return;
	waiters->watcher = watcher_create(NULL, &options);
	waiters->front->on_commit = waiters_on_commit;
	waiters->front->follower = waiters;
	loop_timer_start(waiters->poll, POLL_MS);
}
