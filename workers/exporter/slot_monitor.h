/*
 * slot_monitor - finds a shard's largest slots on a thread, for the status
 * page. A census (common/engine/reader/slot_census.h) advances only while the
 * page is requested, and the pause after it grows with its duration.
 *
 * Failure    A census that cannot read the store leaves no result.
 * Threads    All functions run on the loop's thread.
 */
#ifndef WORKERS_EXPORTER_SLOT_MONITOR_H
#define WORKERS_EXPORTER_SLOT_MONITOR_H

#include <stddef.h>
#include <stdint.h>

#define LARGEST_SLOTS_MAX 5u

struct front;
struct slot_monitor;

struct largest_slots {
	uint64_t measured_ms; /* when the census began, since 1970 */
	size_t count;
	struct large_slot {
		int slot;
		uint64_t keys;
		uint64_t bytes;
	} slots[LARGEST_SLOTS_MAX];
};

struct slot_monitor *slot_monitor_start(struct front *front);

/* Continues the census if one is due, and returns the last result. */
const struct largest_slots *slot_monitor_poll(struct slot_monitor *monitor);

/* Accepts NULL. */
void slot_monitor_close(struct slot_monitor *monitor);

#endif
