/*
 * shard_view - this node's place in a sharded deployment, as a plain value.
 */
#ifndef WORKERS_EXPORTER_SHARD_VIEW_H
#define WORKERS_EXPORTER_SHARD_VIEW_H

#include <stdbool.h>

#include "common/engine/move/move_status.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_map.h"

/* The `kvctl shard` command without which the store serves no keys. */
enum shard_wait {
	SHARD_WAITS_NOT,
	SHARD_WAITS_INIT,
	SHARD_WAITS_REJOIN
};

/* This shard's part in a move. */
enum shard_move_stage {
	SHARD_MOVE_NONE,
	SHARD_MOVE_EXPORTING,
	SHARD_MOVE_RELEASED,
	SHARD_MOVE_CANCELLED,
	SHARD_MOVE_IMPORTING,
	SHARD_MOVE_PURGING,
};

struct shard_move {
	enum shard_move_stage stage;
	unsigned slot_count;
	unsigned peer; /* the other shard; 0 while purging */
	uint64_t key_count; /* that were imported or purged */
	uint64_t bytes; /* that were imported */
};

/* Zeroed: a store without shards. */
struct shard_view {
	bool is_enabled; /* shards.enabled */
	enum shard_wait wait;
	/* No sharder updates the rows, so they may be long out of date. */
	bool is_map_frozen;
	bool may_be_copy; /* so the status page links to no node of the map */
	const struct slot_table *table; /* NULL: the store has none */
	const struct shard_map *map; /* set if `table` is */
	struct shard_move move;
	struct move_stall stall; /* only on the leader */
};

struct shard_move shard_view_describe_move(const struct move_status *status);

static inline bool
shard_view_is_sharded(const struct shard_view *view)
{
	return view->is_enabled || view->table != NULL;
}

/* Returns the number of hash slots that this shard serves now. */
unsigned shard_view_served_slots(const struct shard_view *view);

/* Returns the number of hash slots that no shard of the map serves. */
unsigned shard_view_unowned_slots(const struct shard_view *view);

/* Returns the number of hash slots that two reachable shards serve. */
unsigned shard_view_contested_slots(const struct shard_view *view);

#endif
