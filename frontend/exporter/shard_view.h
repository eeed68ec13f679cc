/*
 * shard_view - this node's place in a sharded deployment, from the slot table
 * and the map in its store.
 *
 * Failure    A store that cannot be read yields no information.
 * Ownership  A view borrows from its source, until the next read.
 */
#ifndef FRONTEND_EXPORTER_SHARD_VIEW_H
#define FRONTEND_EXPORTER_SHARD_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/store/stored_map.h"

struct lease_page;
struct node_state;

/* The `kvctl shard` command without which the store serves no keys. */
enum shard_wait {
	SHARD_WAITS_NOT,
	SHARD_WAITS_INIT,
	SHARD_WAITS_REJOIN
};

/* Zeroed: a store without shards. */
struct shard_view {
	bool is_enabled; /* shards.enabled */
	enum shard_wait wait;
	const struct slot_table *table; /* NULL: the store has none */
	const struct shard_map *map; /* set if `table` is */
};

struct shard_source {
	const char *runtime_directory; /* borrowed */
	bool is_enabled;
	uint64_t instance_id; /* of a single node */
	struct lease_page *lease_page; /* has the id of a cluster */
	struct stored_map stored;
};

void shard_source_deinit(struct shard_source *source);

/* Needs the workers, the cluster and the store of `node`. */
void shard_view_read(struct shard_source *source, const struct node_state *node,
    struct shard_view *out);

static inline bool
shard_view_is_sharded(const struct shard_view *view)
{
	return view->is_enabled || view->table != NULL;
}

/* Returns the number of hash slots that this shard serves now. */
unsigned shard_view_served_slots(const struct shard_view *view);

/* Returns the number of hash slots that no shard of the map serves. */
unsigned shard_view_unowned_slots(const struct shard_view *view);

#endif
