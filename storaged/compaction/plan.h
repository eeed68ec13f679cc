/*
 * plan - chooses the next compaction among all kinds, within the disk's room.
 *
 *   1. Tables that hold nothing visible are dropped.
 *   2. While space is low, garbage is purged (garbage.h).
 *   3. A level that is due is merged (pick.h), in steps if necessary
 *      (shortage.h).
 *   4. Garbage above the limit is removed.
 *   5. Small tables are merged (coalesce.h).
 *
 * Threads  Pure; the engine's thread.
 */
#ifndef STORAGED_COMPACTION_PLAN_H
#define STORAGED_COMPACTION_PLAN_H

#include <stdint.h>

#include "storaged/compaction/pick.h"

struct pick plan_compaction(const struct catalog *catalog,
    const struct pick_options *options, struct pick_budget *budget);

/* Returns how much garbage the tables may keep. */
uint64_t plan_garbage_limit(
    const struct catalog *catalog, const struct pick_options *options);

#endif
