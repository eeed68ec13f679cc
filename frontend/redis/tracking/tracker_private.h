/* tracker_private - shared by the files that implement tracker.h. */
#ifndef FRONTEND_REDIS_TRACKING_TRACKER_PRIVATE_H
#define FRONTEND_REDIS_TRACKING_TRACKER_PRIVATE_H

#include "frontend/core/watch/watch.h"
#include "frontend/redis/tracking/invalidation_targets.h"
#include "frontend/redis/tracking/tracker.h"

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

/* Returns the options of the worker's watcher. */
struct watcher_options trackers_watcher_options(struct trackers *trackers);

/* Begins to follow the feed, and takes ownership of `watcher`. */
void trackers_follow(struct trackers *trackers, struct watcher *watcher);

void tracker_invalidate_all(struct tracker *tracker);

#endif
