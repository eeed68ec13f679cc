/*
 * write_throttle - slows writers down while compaction frees disk space.
 *
 * A flood of overwrites can fill the disk with garbage faster than compaction
 * removes it. Writers then wait, instead of being refused at the soft limit.
 * They always keep a minimum rate, so a light load is never delayed, and a
 * compaction that hangs does not stop all writes.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_SCHEDULER_WRITE_THROTTLE_H
#define STORAGED_SCHEDULER_WRITE_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

struct write_throttle {
	uint64_t bytes_per_s; /* the minimum rate */
	uint64_t needed_bytes; /* with less headroom, that rate applies */
	uint64_t debt_bytes; /* written, and not yet covered by that rate */
	uint64_t updated_ms;
};

void write_throttle_update(
    struct write_throttle *throttle, uint64_t needed_bytes, uint64_t now_ms);

static inline void
write_throttle_count(struct write_throttle *throttle, uint64_t bytes)
{
	throttle->debt_bytes += bytes;
}

/* Returns true if the next write must wait. */
bool write_throttle_holds(
    const struct write_throttle *throttle, int64_t headroom_bytes);

#endif
