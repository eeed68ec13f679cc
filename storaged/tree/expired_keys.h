/*
 * expired_keys - counts keys as they expire.
 *
 * Expiry does not touch an entry: readers skip it, and the next flush or
 * compaction drops it. The active memtable knows its deadlines. Its expired
 * entries are examined before any other write, and count if they are still the
 * current version of their key. Entries that are in tables by then count when a
 * compaction drops them.
 */
#ifndef STORAGED_TREE_EXPIRED_KEYS_H
#define STORAGED_TREE_EXPIRED_KEYS_H

#include <stdint.h>

struct tree;

/*
 * How many keys have expired in the active memtable up to `now_ms`, since the
 * last call. After many looks the rest is left to the next one.
 */
uint64_t expired_keys_count(struct tree *tree, uint64_t now_ms);

#endif
