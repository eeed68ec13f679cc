/*
 * shard_map - the shards of a deployment, and which of them serves each slot.
 *
 * A map is a cache: it is used for redirects, and never grants ownership.
 *
 * Ownership  A map owns its shards. Pointers to them last until it is changed.
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_MAP_H
#define COMMON_ENGINE_SHARD_SHARD_MAP_H

#include <stddef.h>

#include "common/engine/shard/shard_info.h"

/* Zeroed: no shard. */
struct shard_map {
	struct shard_info *shards; /* by ascending number */
	size_t count;
	/*
	 * For redirects: a slot that a move has released belongs to its
	 * target, which makes requests wait until it serves the slot.
	 */
	bool follows_handovers;
};

/* Slots in a row that have the same owner and epoch. */
struct slot_run {
	int first;
	int last;
	const struct shard_info *owner; /* NULL: no shard serves them */
	uint64_t epoch; /* 0 without an owner */
};

void shard_map_deinit(struct shard_map *map);

/* Adds or replaces a shard. Takes what *info owns, and zeroes it. */
void shard_map_put(struct shard_map *map, struct shard_info *info);

/* Returns the shard with that number, or NULL. */
const struct shard_info *
shard_map_find(const struct shard_map *map, unsigned shard);

/*
 * Returns the shard that serves a hash slot or SLOT_OTHER_DATABASES, or NULL. A
 * claim is void if any shard has the slot with a higher epoch, or has released
 * it with the same epoch.
 */
const struct shard_info *shard_map_owner(const struct shard_map *map, int slot);

/* Returns the longest run that starts at the hash slot `first`. */
struct slot_run shard_map_run(const struct shard_map *map, int first);

#endif
