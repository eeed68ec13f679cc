/*
 * follower - moves the shared view forward, and makes the changed keys pending.
 *
 * A round refreshes the view, and then reads the ring of `storaged` up to that
 * view's sequence, and no further. After a gap, all keys are pending.
 */
#ifndef WORKERS_INDEXER_FOLLOWER_H
#define WORKERS_INDEXER_FOLLOWER_H

#include "common/engine/feed/change.h"
#include "workers/indexer/index_catalog.h"

/* The owner sets the first two members, and zeroes the rest. */
struct follower {
	struct index_catalog *catalog;
	const char *runtime_directory;
	uint64_t change_count; /* read so far */
	struct error failure; /* of the last round */
	/* Private: */
	struct feed *feed;
	struct feed_reader *reader;
	struct change change;
	bool has_change; /* which is newer than the view */
	uint64_t now_ms; /* the latest time of a view */
	uint64_t shards_version;
	struct key_filter filter;
	bool is_filter_stale;
	uint64_t filter_ms; /* when it was published */
};

void follower_deinit(struct follower *follower);

/* Returns false if the indexes must not be used, or changed, in this turn. */
bool follower_round(struct follower *follower);

#endif
