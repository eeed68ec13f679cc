/*
 * key_range - selects the commands of a source that concern the imported keys,
 * when only some keys are imported.
 */
#ifndef KVCTL_MIGRATE_TARGET_KEY_RANGE_H
#define KVCTL_MIGRATE_TARGET_KEY_RANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/codec/key_slot.h"
#include "common/engine/shard/slot_set.h"
#include "common/protocols/commands/key_spec.h"

/* The keys in [start, end). An empty bound means unbounded. */
struct import_range {
	struct slice start;
	struct slice end;
	const struct slot_set *slots; /* only keys in these; NULL: in any */
};

static inline bool
key_range_is_all(const struct import_range *range)
{
	return range->start.size == 0 && range->end.size == 0 &&
	    range->slots == NULL;
}

static inline bool
key_range_has(const struct import_range *range, struct slice key)
{
	return slice_compare(key, range->start) >= 0 &&
	    (range->end.size == 0 || slice_compare(key, range->end) < 0) &&
	    (range->slots == NULL || slot_set_has(range->slots, key_slot(key)));
}

/* Returns true if `names`, such as "XGROUP,XACK" or NULL, includes `name`. */
bool command_names_have(const char *names, struct slice name);

/* Finds the keys of a command. An unknown command has none. */
struct resp_keys command_find_keys(const struct slice *words, size_t count);

/* Returns true if a command, or one of its subcommands, may change a key. */
bool command_writes_keys(struct slice name);

/* Returns false for keys in several slots. Sets *key to the first, if any. */
bool command_has_one_slot(
    const struct slice *words, size_t count, struct slice *key);

enum key_share {
	KEYS_ALL, /* of the command are in the range; or it has none */
	KEYS_NONE,
	KEYS_SOME, /* and it does the same for them alone, as DEL and MSET */
	KEYS_MIXED, /* it needs all of them */
};

/* For KEYS_SOME, reduces the command in place to the keys of the range. */
enum key_share key_range_share(
    const struct import_range *range, struct slice *words, size_t *count);

/* Each key begins `step` words. Keeps those of the range; returns the count. */
size_t key_range_keep(const struct import_range *range, struct slice *words,
    size_t count, size_t step);

#endif
