/*
 * hold - what has expired and is kept all the same, since the clock by which it
 * has may be wrong (common/engine/command/TIME.md); and the tombstones that a
 * move of slots has yet to copy (common/engine/move/README.md, R10).
 *
 * Threads  Pure.
 */
#ifndef STORAGED_COMPACTION_HOLD_H
#define STORAGED_COMPACTION_HOLD_H

#include <stdbool.h>
#include <stdint.h>

/* Zeroed: nothing is kept. */
struct hold {
	uint64_t clock_ms_max; /* no later time drops anything; 0: any does */
	uint64_t sequence; /* what was written up to there ... */
	uint64_t late_ms; /* ... is dropped so long after its deadline */
	uint64_t tombstones_after; /* newer tombstones are kept; 0: none are */
};

static inline bool
hold_keeps_tombstone(const struct hold *hold, uint64_t sequence)
{
	return hold->tombstones_after != 0 && sequence > hold->tombstones_after;
}

/*
 * The clock by which an entry of that sequence may be dropped when the recovery
 * point's is `clock_ms`; of a table with the least sequence, each of its
 * entries.
 */
static inline uint64_t
hold_clock_ms(const struct hold *hold, uint64_t clock_ms, uint64_t sequence)
{
	if (hold->clock_ms_max != 0 && clock_ms > hold->clock_ms_max)
		clock_ms = hold->clock_ms_max;
	if (sequence > hold->sequence)
		return clock_ms;
	return clock_ms > hold->late_ms ? clock_ms - hold->late_ms : 0;
}

#endif
