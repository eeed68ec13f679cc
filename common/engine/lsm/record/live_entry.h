/*
 * live_entry - decides whether readers see the newest entry of a key.
 */
#ifndef COMMON_ENGINE_LSM_RECORD_LIVE_ENTRY_H
#define COMMON_ENGINE_LSM_RECORD_LIVE_ENTRY_H

#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/hash_fields.h"

/*
 * Returns false for a tombstone, for an entry past its deadline, and for a hash
 * whose fields have all expired. Range tombstones are left to the caller.
 */
static inline bool
entry_is_live(const struct entry *entry, uint64_t now_ms)
{
	return entry->kind == ENTRY_PUT && !entry_is_expired(entry, now_ms) &&
	    !(hash_has_deadlines(entry->type, entry->value) &&
		hash_is_expired(entry->value, now_ms));
}

#endif
