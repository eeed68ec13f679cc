#include "common/engine/lsm/view/held_entry.h"

#include "common/base/arithmetic.h"
#include "common/engine/types/hash_fields.h"

uint64_t
held_entry_deadline(uint64_t stored_ms)
{
	return stored_ms / DEADLINE_HOLD_MS == 1
	    ? u64_max(stored_ms - DEADLINE_HOLD_MS, 1)
	    : 0;
}

static bool
is_imported(const struct fence_set *fences, const struct key_spaces *spaces,
    struct slice stored)
{
	int database = key_space_database(spaces, stored);

	if (database < 0 || database >= (int)SYSTEM_DATABASE)
		return false;
	FOR_EACH_FENCE(fence, fences)
		if (fence->kind == FENCE_IMPORT &&
		    fence_has_key(fence, (unsigned)database,
			key_space_strip(spaces, (unsigned)database, stored)))
			return true;
	return false;
}

bool
held_entry_resolve(const struct fence_set *fences,
    const struct key_spaces *spaces, struct slice key, struct entry *entry,
    uint64_t now_ms)
{
	uint64_t true_ms = held_entry_deadline(entry->deadline_ms);
	bool has_fields = hash_has_deadlines(entry->type, entry->value);

	if ((true_ms == 0 && !has_fields) || !is_imported(fences, spaces, key))
		return true;
	if (true_ms != 0)
		entry->deadline_ms = true_ms;
	return !entry_is_expired(entry, now_ms) &&
	    !(has_fields &&
		hash_is_expired(entry->value, hash_field_time(now_ms, true)));
}
