/*
 * index_feed - reports changed keys to the indexer, in a separate ring.
 * workers/indexer/README.md explains the filter and the lineage.
 *
 * Failure  Never affects the store. Without the ring, queries fail.
 * Threads  The engine's thread alone.
 */
#ifndef STORAGED_COMMIT_INDEX_FEED_H
#define STORAGED_COMMIT_INDEX_FEED_H

#include "common/engine/feed/key_filter.h"
#include "common/engine/lsm/record/entry.h"
#include "common/store/store_identity.h"

struct key_spaces;
struct shard_config;

/* It stays zeroed in a store that has never had an index. */
struct index_feed {
	bool is_live; /* only then add entries and ranges */
	const struct shard_config *config;
	struct feed_writer *ring;
	uint8_t lineage[STORE_ID_BYTES];
	uint64_t defined_sequence; /* the filter must be at least this new */
	struct key_filter filter;
};

/*
 * Call before readers see `sequence`. `is_continued` says that they have seen
 * the previous incarnation, which therefore has lost no write.
 */
void index_feed_open(struct index_feed *feed, const struct shard_config *config,
    uint64_t sequence, bool is_continued);
void index_feed_close(struct index_feed *feed, uint64_t sequence);

void index_feed_put(struct index_feed *feed, const struct key_spaces *spaces,
    const struct entry *entry);
void index_feed_delete_range(struct index_feed *feed,
    const struct key_spaces *spaces, const struct range_tombstone *range);
void index_feed_publish(struct index_feed *feed, uint64_t sequence);

/* Looks for the indexer, and for a newer filter. */
void
index_feed_tick(struct index_feed *feed, uint64_t sequence, uint64_t now_ms);

#endif
