/*
 * key_parts - divides the size of a key by the times at which it expires.
 *
 * A key is one part, unless it is a hash with field deadlines. The parts depend
 * only on the key's own entry, so a write can subtract what an earlier one has
 * added. For a large hash they are an estimate, from the average size of its
 * fields and the root of its tree of deadlines. Their sum is always key_size().
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_QUOTA_KEY_PARTS_H
#define COMMON_ENGINE_QUOTA_KEY_PARTS_H

#include <stddef.h>

#include "common/engine/lsm/record/entry.h"
#include "common/engine/quota/size_part.h"

/* More than the fields of an inline hash, or the items of a root. */
#define KEY_PARTS_MAX 256

/* `name` is the key without the prefix of its database. Returns the count. */
size_t key_parts_split(struct slice name, const struct entry *entry,
    struct size_part out[KEY_PARTS_MAX]);

/* Returns the bytes of a value's expired fields, which no quota counts. */
uint64_t key_parts_expired_bytes(
    enum value_type type, struct slice value, uint64_t now_ms);

#endif
