/*
 * change_set - which keys have changed, each once however often that was, and
 * which ranges of keys were deleted.
 *
 * Ownership  Keys are copied, and stay where they are until the set is cleared.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_CHANGE_SET_H
#define KVCTL_MIGRATE_TO_REDIS_CHANGE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/codec/name_table.h"

struct changed_key {
	uint8_t database;
	struct slice key;
};

struct changed_range {
	uint8_t database; /* or FRAME_EVERY_DATABASE */
	struct slice start; /* empty bounds are none */
	struct slice end;
};

/* A zeroed one is empty. */
struct change_set {
	struct changed_key *keys; /* in the order in which they came */
	uint32_t key_count;
	struct changed_range *ranges;
	uint32_t range_count;
	/*
	 * The number of ranges whose sweep has begun. A repeated one is added
	 * again.
	 */
	uint32_t range_begun;
	/* The rest is its own. */
	struct name_table names; /* of the keys, by databases */
	size_t name_bytes;
	bool is_sorted;
	struct arena memory; /* of the ranges */
};

void
change_set_add_key(struct change_set *set, uint8_t database, struct slice key);
void
change_set_add_range(struct change_set *set, const struct changed_range *range);

/*
 * Sorts the keys by database, in the order of the store. No key may be added
 * until the set is cleared.
 */
void change_set_sort(struct change_set *set);

/* The memory that it takes, about. */
size_t change_set_bytes(const struct change_set *set);

/* Empties it, and gives back what it took. */
void change_set_clear(struct change_set *set);

#endif
