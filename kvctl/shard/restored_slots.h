/*
 * restored_slots - gives each slot one owner among shards that were all
 * restored, possibly in the middle of a move.
 *
 * The owner is the shard with the latest complete copy. The result is the same
 * if some shards already have their new tables, so a run can be repeated.
 */
#ifndef KVCTL_SHARD_RESTORED_SLOTS_H
#define KVCTL_SHARD_RESTORED_SLOTS_H

#include "common/engine/shard/slot_set.h"
#include "common/engine/shard/slot_table.h"

/*
 * Fills each table of `out`, which has no ranges, from the one at the same
 * position of `old`. Adds the slots without a complete copy to `unowned`.
 * Each owner gets at least `epoch_min`.
 */
void restored_slots_decide(struct slot_table *const *old,
    struct slot_table *const *out, size_t count, uint64_t epoch_min,
    struct slot_set *unowned);

#endif
