/*
 * held_entry - the true deadlines of keys that are being imported.
 *
 * An import stores deadlines far in the future, so that only its source expires
 * keys (common/engine/command/fence.h). Clients read them at their true values.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_HELD_ENTRY_H
#define COMMON_ENGINE_LSM_VIEW_HELD_ENTRY_H

#include "common/engine/command/fence.h"
#include "common/engine/lsm/record/entry.h"

/* Returns the true deadline of a key if the stored one is held; otherwise 0. */
uint64_t held_entry_deadline(uint64_t stored_ms);

/*
 * Gives the entry of a stored key its true deadline, if that is held. Returns
 * false if the key, or all fields of its hash, have expired by those.
 */
bool held_entry_resolve(const struct fence_set *fences,
    const struct key_spaces *spaces, struct slice key, struct entry *entry,
    uint64_t now_ms);

#endif
