/*
 * disk_pressure - makes evicting databases give way before the disk is short.
 *
 * The headroom is what may still be written before the soft limit. A compaction
 * takes much of it for a while, for its output and until idle readers have
 * closed its input. The lasting headroom leaves that out.
 *
 * An eviction frees nothing until a compaction has rewritten the surviving
 * keys. So caches leave a reserve: room for that output, and a cushion for the
 * other databases. As the lasting headroom falls, these things happen in turn:
 *
 *   1. A cushion above the reserve, caches stop growing, and compaction
 *      reclaims space early.
 *   2. Below the reserve, writes to caches wait. Other writes continue.
 *   3. If that has not helped after some seconds, caches shrink.
 *
 * Writes to caches also wait while a flush would leave less than a cushion of
 * actual headroom. Compaction leaves half a cushion, so it gets no write
 * refused. That ends if other data takes the cushion: compaction may then need
 * all the room there is.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_USAGE_DISK_PRESSURE_H
#define STORAGED_USAGE_DISK_PRESSURE_H

#include <stdbool.h>
#include <stdint.h>

struct disk_facts {
	uint64_t disk_bytes;
	int64_t headroom_bytes;
	uint64_t data_bytes; /* in tables and memtables */
	uint64_t memtable_bytes;
	uint64_t cache_bytes; /* in all quotas that have evictable keys */
	bool is_compacting;
};

/* Zeroed: nothing was seen yet. */
struct disk_pressure {
	/* The most of headroom plus data, in this period and the previous. */
	int64_t capacity_bytes[2];
	uint64_t period_end_ms;
	uint64_t low_since_ms; /* or since the caches shrank; 0: not low */
	uint64_t low_data_bytes; /* at that time */
	uint64_t compacting_until_ms; /* includes the pause before a retry */
};

struct disk_action {
	uint64_t kept_bytes; /* of headroom, which compaction must leave */
	bool reclaims_early;
	uint64_t grow_bytes; /* that each cache has room for */
	double shrink_share; /* of its size that each cache gives up */
};

/* Returns true if writes to caches must wait. */
bool disk_pressure_is_low(
    const struct disk_pressure *pressure, const struct disk_facts *facts);

/* Call several times a second. */
struct disk_action disk_pressure_update(struct disk_pressure *pressure,
    const struct disk_facts *facts, uint64_t now_ms);

/* Returns the size that the disk allows a cache, after `cap_bytes` so far. */
uint64_t disk_pressure_cap(
    const struct disk_action *action, uint64_t cap_bytes, uint64_t bytes);

#endif
