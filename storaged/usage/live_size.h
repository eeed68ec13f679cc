/*
 * live_size - a sum of sizes, from which each part drops out at its deadline.
 *
 * The parts are in a hierarchical timing wheel, whose bins hold only sums.
 * A part goes into the finest level that reaches its deadline, and stays there.
 * A whole bin stops counting at its earliest deadline. So a part never counts
 * after its deadline, and stops early by less than 1/127 of the time that it
 * had left when it was added. Deadlines over 17 years ahead count as none.
 *
 * Ownership  A zeroed struct is empty. A level takes 20 KiB once it is used.
 * Threads    Pure. Times are those of the store.
 */
#ifndef STORAGED_USAGE_LIVE_SIZE_H
#define STORAGED_USAGE_LIVE_SIZE_H

#include <stdint.h>

#include "common/engine/quota/size_part.h"

#define LIVE_SIZE_LEVELS 16

struct live_size {
	uint64_t time_ms;
	struct database_size sum; /* of all bins, and the parts without one */
	struct deadline_bin *levels[LIVE_SIZE_LEVELS];
	unsigned level_end; /* no level from this one on is allocated */
};

/* Frees the levels, and leaves an empty size at the same time. */
void live_size_clear(struct live_size *live);

/*
 * Adds a part `factor` times, or removes it if that is negative. Ignores a part
 * that has expired.
 */
void live_size_add(
    struct live_size *live, const struct size_part *part, int64_t factor);

/* Ignores a time that is not later than the current one. */
void live_size_advance(struct live_size *live, uint64_t time_ms);

/* Moves all of `from` into `live`, at the later of their times. */
void live_size_merge(struct live_size *live, struct live_size *from);

struct database_size live_size_get(const struct live_size *live);

/*
 * Returns the bytes that may stop counting over a second early, now or soon.
 * Adding these parts again would put them into finer bins.
 */
uint64_t live_size_coarse_bytes(const struct live_size *live);

#endif
