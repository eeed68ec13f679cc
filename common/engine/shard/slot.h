/*
 * slot - which part of a sharded deployment a request is for.
 *
 * A slot is a hash slot of database 0 (key_slot.h), or one of the values below.
 */
#ifndef COMMON_ENGINE_SHARD_SLOT_H
#define COMMON_ENGINE_SHARD_SLOT_H

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/codec/key_slot.h"
#include "common/engine/command/key_space.h"

/* The databases from 1 on are not spread: shard 1 serves this extra slot. */
#define SLOT_OTHER_DATABASES KEY_SLOTS
/* No client's key. Each shard has its own SYSTEM_DATABASE. */
#define SLOT_NONE (-1)
/* Keys in more than one slot. */
#define SLOT_SEVERAL (-2)
/* The keys that this shard has: SCAN, or a listing with the option LOCAL. */
#define SLOT_LOCAL (-3)
/* A range that may have keys on every shard. */
#define SLOT_EVERY (-4)

static inline int
slot_of_key(unsigned database, struct slice key)
{
	if (LIKELY(database == 0))
		return key_slot(key);
	return database < SYSTEM_DATABASE ? SLOT_OTHER_DATABASES : SLOT_NONE;
}

/* In database 0, returns SLOT_EVERY unless the prefix has a whole hash tag. */
int slot_of_prefix(unsigned database, struct slice prefix);

/* Like slot_of_prefix(), for a prefix that all keys of the range share. */
int slot_of_range(unsigned database, struct slice start, struct slice end);

/* Returns the slot of a request with keys in both slots. */
static inline int
slot_join(int first, int second)
{
	if (first == second || second == SLOT_NONE)
		return first;
	if (first == SLOT_NONE)
		return second;
	if (first == SLOT_EVERY || second == SLOT_EVERY)
		return SLOT_EVERY;
	if (first == SLOT_LOCAL || second == SLOT_LOCAL)
		return first == SLOT_LOCAL ? second : first;
	return SLOT_SEVERAL;
}

/*
 * Sets STATUS_MOVED. The message names the slot, because some layers pass on
 * only the status and the message of an error.
 */
enum status slot_set_moved(struct error *err, int slot);

/* Returns the slot that such a message names, or SLOT_NONE. */
int slot_parse_moved(const char *message);

#endif
