/*
 * count_cache - a worker's last key count of each database.
 *
 * Many clients send INFO when they connect, so a count is reused while it is
 * still close. A command adds or removes at most one key, and uses at least one
 * sequence number. The sequence therefore bounds how far the count has drifted,
 * except for range deletions and expiry, which are checked separately.
 *
 * Every function accepts a NULL cache, which holds nothing.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_COUNT_CACHE_H
#define FRONTEND_REDIS_COMMANDS_KEYS_COUNT_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/lsm/record/key_count.h"

#define COUNT_DRIFT_DIVISOR 64

struct count_cache;
struct view_reader;

/* The state of the store, as far as it concerns counts. */
struct store_version {
	uint64_t sequence;
	uint64_t incarnation; /* of storaged */
	uint64_t view; /* changes with each flush and compaction */
	uint64_t
	    range_sequence; /* of the newest range deletion in a memtable */
	uint64_t now_ms;
};

struct store_version store_version_of(struct view_reader *reader);

/* Borrows the reader. */
struct count_cache *count_cache_create(struct view_reader *reader);
void count_cache_close(struct count_cache *cache);

/* Returns the version that the reader shows. */
struct store_version count_cache_version(const struct count_cache *cache);

/* Keeps a count that began at `version`. */
void count_cache_add(struct count_cache *cache, unsigned database,
    const struct store_version *version, const struct key_count *count,
    bool is_exact);

/* Keeps an exact count. Until `stale_ms`, expiry lowers it by at most 1/64. */
void count_cache_add_exact(struct count_cache *cache, unsigned database,
    const struct store_version *version, const struct key_count *count,
    uint64_t stale_ms);

/*
 * Returns true if writes have changed the kept count by at most 1/64. So has
 * expiry, or the count is at most 0.1 s old. *is_exact: the count was exact,
 * and cannot have changed.
 */
bool count_cache_find(const struct count_cache *cache, unsigned database,
    const struct store_version *now, struct key_count *out, bool *is_exact);

#endif
