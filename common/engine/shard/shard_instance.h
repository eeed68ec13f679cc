/*
 * shard_instance - decides whether a store is the shard that its table names,
 * or may be a copy of that shard.
 *
 * The map of a copy has the addresses of the live deployment. So no protocol
 * passes an address on, and no verb of kvctl follows one, unless
 * shard_instance_is_live() returns true. README.md, "Copies", has the cases.
 */
#ifndef COMMON_ENGINE_SHARD_SHARD_INSTANCE_H
#define COMMON_ENGINE_SHARD_SHARD_INSTANCE_H

#include "common/engine/shard/shard_info.h"

/* In a restored data directory: kvctl/backup/shards/FORMAT.md. */
#define SHARD_RESTORE_RECORD_NAME "restored-from"

struct shard_instance {
	const struct slot_table *table; /* NULL: the store has none */
	uint64_t id; /* of the cluster or single node; 0: not known yet */
	bool
	    has_sharder; /* a node has shards.enabled, and would fence a copy */
	bool is_starting; /* that check has not ended */
};

/* Returns false for a store that is restored, recovered, fenced or no shard. */
static inline bool
shard_instance_has_joined(const struct slot_table *table, uint64_t id)
{
	return table != NULL && table->instance_id == id;
}

/* Returns true if a node of the shard is up, and has shards.enabled. */
bool shard_instance_has_sharder(const struct shard_info *info);

/* If it returns false, *reason has STATUS_UNAVAILABLE and the remedy. */
bool shard_instance_is_live(
    const struct shard_instance *instance, struct error *reason);

#endif
