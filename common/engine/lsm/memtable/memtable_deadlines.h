/*
 * memtable_deadlines - the expiry times of a memtable's entries, earliest
 * first.
 *
 * The caller is expected to fetch each deadline soon after it has passed.
 * Memtables are short-lived, so distant deadlines are not kept.
 *
 * Ownership  A zeroed one is empty. Uses the writer's memory, 16 bytes each.
 * Threads    The writer's.
 */
#ifndef COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_DEADLINES_H
#define COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_DEADLINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Later ones, counted from the last memtable_deadlines_take(), are left out. */
#define MEMTABLE_DEADLINES_AHEAD_MS 120000u

struct memtable_deadline {
	uint64_t deadline_ms;
	uint32_t node; /* offsets: memtable_format.h */
	uint32_t version;
};

struct memtable_deadline_list {
	struct memtable_deadline *all;
	size_t count;
	size_t capacity;
};

struct memtable_deadlines {
	uint64_t now_ms;
	/* Those that came in their order, as with one time to live for all. */
	struct memtable_deadline_list queue;
	size_t taken; /* of the queue */
	struct memtable_deadline_list heap; /* the others */
};

void memtable_deadlines_add(struct memtable_deadlines *deadlines,
    const struct memtable_deadline *deadline);

/* Takes out the first one, if it is not after `now_ms`. */
bool memtable_deadlines_take(struct memtable_deadlines *deadlines,
    uint64_t now_ms, struct memtable_deadline *out);

void memtable_deadlines_deinit(struct memtable_deadlines *deadlines);

#endif
