/*
 * clock_sweep - chooses the keys to evict, like the hand of CLOCK.
 *
 * The hand walks the databases of a quota in key order. It decrements the use
 * count of each key, and evicts a key whose count is zero, unless that key is
 * among the newest writes. After laps in which it finds nothing, it ignores
 * first the counts and then the age of keys.
 *
 * Victims are deleted in small groups, each on the condition that its keys are
 * unchanged. So a key that is rewritten meanwhile survives.
 *
 * Failure    The hand skips the rest of a database that it cannot read.
 * Threads    One thread at a time. It waits for the disk.
 */
#ifndef FRONTEND_CORE_EVICTION_CLOCK_SWEEP_H
#define FRONTEND_CORE_EVICTION_CLOCK_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/command/batch.h"
#include "common/quota/size_limit.h"

struct key_reader;
struct use_counts;

/* Zeroed: at the start. */
struct clock_hand {
	unsigned database;
	struct buffer key; /* owned; where it continues in that database */
	bool has_evicted; /* in this lap */
	unsigned barren_laps; /* the last laps, in which it found no victim */
};

struct sweep_order {
	bool has_database[SHARED_LIMIT];
	bool needs_deadline; /* only such keys may be evicted */
	uint64_t recent_sequence; /* later writes are spared */
	uint64_t bytes; /* to free */
};

/*
 * Moves the hand by a bounded distance, at most to the end of its lap, and adds
 * the deletions to `writes`, which is empty. The reader has been refreshed.
 */
void clock_sweep_run(struct clock_hand *hand, const struct sweep_order *order,
    struct key_reader *keys, struct use_counts *counts,
    struct batch_builder *writes);

/* Returns true if the hand has found that no key at all can be evicted. */
bool clock_hand_is_exhausted(const struct clock_hand *hand);

#endif
