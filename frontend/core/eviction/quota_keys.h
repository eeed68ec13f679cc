/*
 * quota_keys - reads the keys that a quota may evict: all of them in the order
 * of their names, or some at random.
 *
 * Failure    A walk skips the rest of a database that it cannot read.
 * Threads    That of the reader. The calls wait for the disk.
 */
#ifndef FRONTEND_CORE_EVICTION_QUOTA_KEYS_H
#define FRONTEND_CORE_EVICTION_QUOTA_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/quota/size_limit.h"

struct key_reader;
struct lasting_ranges;

struct quota_keys {
	struct key_reader *reader; /* borrowed; the owner refreshes it */
	bool has_database[SHARED_LIMIT];
	bool needs_deadline; /* only such keys may be evicted */
	/* Borrowed, or NULL. A walk skips these ranges, and updates them. */
	struct lasting_ranges *lasting;
	uint64_t key_count; /* of the quota; an estimate */
};

/* Borrowed for one call. A read of `name` can end that call (bus_guard.h). */
struct quota_key {
	unsigned database;
	struct slice name;
	uint64_t sequence;
	uint64_t deadline_ms;
	uint64_t bytes; /* key_size() */
};

struct quota_visitor {
	/* Returns false to stop after this key. */
	bool (*on_key)(void *context, const struct quota_key *key);
	void *context;
};

/* Zeroed: before the first key. */
struct quota_cursor {
	unsigned database;
	struct buffer key; /* owned; where it continues in that database */
};

/* Running totals. They include the keys that the quota may not evict. */
struct quota_draws {
	uint64_t serial; /* of the last draw; it determines the next ones */
	uint64_t keys;
	uint64_t bytes;
};

/*
 * Visits the next keys, for a bounded distance. Returns true if the cursor has
 * passed the last key, and is back before the first.
 */
bool quota_keys_walk(const struct quota_keys *keys, struct quota_cursor *cursor,
    const struct quota_visitor *visitor);

/*
 * Draws `count` stored entries at random, and visits those that are keys of the
 * quota. All keys are equally likely, and a key can be drawn more than once.
 */
void quota_keys_draw(const struct quota_keys *keys, unsigned count,
    struct quota_draws *draws, const struct quota_visitor *visitor);

#endif
