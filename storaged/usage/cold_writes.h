/*
 * cold_writes - finds out later which values the writes to cold keys replaced.
 *
 * No write waits for the disk only to be counted. If its old value is not in
 * memory, the tracker gets a guess: a value of the new size, with no deadline.
 * The scan's thread then reads the old value, which takes the place of the
 * guess. When the disk cannot keep up, a sample stands for all writes of the
 * round, and a scan corrects the result.
 *
 * Ownership  A zeroed struct is empty.
 * Threads    One thread at a time.
 */
#ifndef STORAGED_USAGE_COLD_WRITES_H
#define STORAGED_USAGE_COLD_WRITES_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/quota/size_limit.h"
#include "storaged/usage/live_size.h"

struct size_tracker;

struct cold_write {
	unsigned database;
	struct slice key; /* as it is stored */
	struct slice name; /* the end of `key`, after the database's prefix */
	uint64_t sequence;
	struct database_size guess; /* zeroes for a deletion */
};

/* The writes to one database, including those that did not fit the queue. */
struct cold_database {
	uint64_t generation; /* of its tracker */
	uint64_t count;
	uint64_t guessed_bytes;
};

/* The writes of one round. */
struct cold_writes {
	struct buffer records;
	struct buffer keys;
	struct buffer parts; /* of the old values that were found */
	struct cold_database databases[SHARED_LIMIT];
};

/* Leaves an empty round. */
void cold_writes_clear(struct cold_writes *cold);

/* Subtracts the guess from the database's tracker, and queues the write. */
void cold_writes_add(struct cold_writes *cold, struct size_tracker *tracker,
    const struct cold_write *write);

size_t cold_writes_count(const struct cold_writes *cold);

/*
 * Returns the write that is to be looked up in this turn, from 0 to the count.
 * The first turns are spread over the whole round.
 */
struct cold_write cold_writes_get(const struct cold_writes *cold, size_t turn);

/* Records the value that this write replaced; NULL if there was none. */
void cold_writes_resolve(
    struct cold_writes *cold, size_t turn, const struct entry *old);

/* Corrects the trackers, indexed by database, and clears the round. */
void
cold_writes_settle(struct cold_writes *cold, struct size_tracker *trackers);

#endif
