/*
 * deadline_feed - keeps lasting ranges true, by following the change feed for
 * the keys that get a deadline.
 *
 * Failure    After a gap in the feed, all ranges are forgotten. Without a feed
 *            there are none.
 * Threads    One thread at a time.
 */
#ifndef FRONTEND_CORE_EVICTION_DEADLINE_FEED_H
#define FRONTEND_CORE_EVICTION_DEADLINE_FEED_H

#include <stdint.h>

#include "common/os/path.h"
#include "frontend/core/eviction/lasting_ranges.h"

struct deadline_feed {
	char folder[PATH_BYTES_MAX];
	struct feed *feed; /* NULL: stopped */
	struct feed_reader *reader;
	struct lasting_ranges ranges;
};

void
deadline_feed_init(struct deadline_feed *feed, const char *runtime_directory);

/*
 * Starts the feed if it is stopped, and applies its changes up to `sequence` at
 * least. Returns NULL while it is not live. Otherwise the caller may add ranges
 * that it finds in a view which it refreshes after this call.
 */
struct lasting_ranges *
deadline_feed_follow(struct deadline_feed *feed, uint64_t sequence);

/* Forgets the ranges. storaged stops a feed that has no other reader. */
void deadline_feed_stop(struct deadline_feed *feed);

#endif
