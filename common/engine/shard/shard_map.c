#include "common/engine/shard/shard_map.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"

void
shard_map_deinit(struct shard_map *map)
{
	for (size_t i = 0; i < map->count; i++)
		shard_info_deinit(&map->shards[i]);
	mem_free(map->shards);
	*map = (struct shard_map){0};
}

/* Returns the index of the first shard whose number is not below `shard`. */
static size_t
find_position(const struct shard_map *map, unsigned shard)
{
	size_t i = 0;

	while (i < map->count && map->shards[i].table->shard < shard)
		i++;
	return i;
}

const struct shard_info *
shard_map_find(const struct shard_map *map, unsigned shard)
{
	size_t i = find_position(map, shard);

	return i < map->count && map->shards[i].table->shard == shard
	    ? &map->shards[i]
	    : NULL;
}

void
shard_map_put(struct shard_map *map, struct shard_info *info)
{
	size_t i = find_position(map, info->table->shard);

	if (shard_map_find(map, info->table->shard) != NULL) {
		shard_info_deinit(&map->shards[i]);
	} else {
		map->shards =
		    array_grow(map->shards, map->count, sizeof(*map->shards));
		memmove(&map->shards[i + 1], &map->shards[i],
		    (map->count++ - i) * sizeof(*map->shards));
	}
	map->shards[i] = *info;
	*info = (struct shard_info){0};
}

/* Returns the shard to which a move has released the range, or NULL. */
static const struct shard_info *
find_successor(const struct shard_map *map, const struct slot_table *table,
    const struct slot_range *range)
{
	return map->follows_handovers
	    ? shard_map_find(map, slot_table_successor(table, range->first))
	    : NULL;
}

/* Returns a run from `slot` on in which no shard's range starts or ends. */
static struct slot_run
find_uniform_run(const struct shard_map *map, int slot)
{
	struct slot_run run = {.first = slot, .last = KEY_SLOTS - 1};
	const struct shard_info *importer = NULL;

	for (size_t i = 0; i < map->count; i++) {
		const struct slot_table *table = map->shards[i].table;
		const struct slot_range *range = slot_table_seek(table, slot);
		const struct shard_info *successor;
		bool is_served;

		if (range == NULL)
			continue;
		if (range->first > slot) {
			if (range->first <= run.last)
				run.last = range->first - 1;
			continue;
		}
		if (range->last < run.last)
			run.last = range->last;
		successor = find_successor(map, table, range);
		if (slot_state_is_import(range->state))
			importer = &map->shards[i];
		/* An open or a dropped import has changed no owner. */
		if (slot_state_is_import(range->state) ||
		    (range->state == SLOTS_PURGING && successor == NULL))
			continue;
		is_served = slot_state_is_served(range->state);
		if (range->epoch > run.epoch ||
		    (range->epoch == run.epoch && !is_served)) {
			run.epoch = range->epoch;
			run.owner = is_served ? &map->shards[i] : successor;
		}
	}
	if (run.owner != NULL)
		return run;
	/* The source has purged the slots, and the target's row is older. */
	if (map->follows_handovers)
		run.owner = importer;
	run.epoch = 0;
	return run;
}

const struct shard_info *
shard_map_owner(const struct shard_map *map, int slot)
{
	return slot == SLOT_OTHER_DATABASES ? shard_map_find(map, 1)
					    : find_uniform_run(map, slot).owner;
}

struct slot_run
shard_map_run(const struct shard_map *map, int first)
{
	struct slot_run run = find_uniform_run(map, first);

	while (run.last + 1 < KEY_SLOTS) {
		struct slot_run next = find_uniform_run(map, run.last + 1);

		if (next.owner != run.owner || next.epoch != run.epoch)
			break;
		run.last = next.last;
	}
	return run;
}
