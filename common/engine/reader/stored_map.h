/*
 * stored_map - the map of shards, as the rows in this node's store have it.
 *
 * Threads  That of the reader.
 */
#ifndef COMMON_ENGINE_READER_STORED_MAP_H
#define COMMON_ENGINE_READER_STORED_MAP_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"
#include "common/engine/shard/shard_map.h"

struct view_reader;

/* Zeroed: empty. */
struct stored_map {
	/*
	 * Empty if the store has no slot table. The entry of this shard has the
	 * current table, and nodes only if the store has a row for it. Rows
	 * that are malformed, or of another deployment, are left out.
	 */
	struct shard_map map;
	uint64_t version; /* view_reader_shards_version() of `map` */
};

void stored_map_deinit(struct stored_map *stored);

/*
 * Brings the map to the state of the reader's last refresh. It reads the store
 * only after a change, and then blocks on the disk. A failure keeps the map.
 */
enum status stored_map_update(struct stored_map *stored,
    struct view_reader *reader, struct error *err) MUST_CHECK;

#endif
