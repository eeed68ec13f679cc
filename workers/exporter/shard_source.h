/*
 * shard_source - reads a shard_view from the slot table and the map in this
 * node's store.
 *
 * Failure    A store that cannot be read yields no information.
 * Ownership  A view borrows from its source, until the next read.
 */
#ifndef WORKERS_EXPORTER_SHARD_SOURCE_H
#define WORKERS_EXPORTER_SHARD_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/reader/stored_map.h"
#include "workers/exporter/node_state.h"

struct lease_page;

struct shard_source {
	const char *runtime_directory; /* borrowed */
	bool is_enabled;
	uint64_t instance_id; /* of a single node */
	struct lease_page *lease_page; /* has the id of a cluster */
	struct stored_map stored;
};

void shard_source_deinit(struct shard_source *source);

/* Needs the workers, the cluster and the store of `node`. */
void shard_source_read(struct shard_source *source,
    const struct node_state *node, struct shard_view *out);

#endif
