/*
 * shard_removal - the two records of kvctl shard remove: the mark of a shard
 * that is leaving, and the tombstone of one that is gone.
 *
 * Bytes: common/engine/shard/FORMAT.md, "Shard info".
 */
#ifndef KVCTL_SHARD_SHARD_REMOVAL_H
#define KVCTL_SHARD_SHARD_REMOVAL_H

#include "kvctl/shard/deployment.h"

enum status shard_removal_read_leaving(
    const struct shard_link *link, bool *out, struct error *err) MUST_CHECK;

enum status shard_removal_write_leaving(const struct shard_link *link,
    bool is_leaving, struct error *err) MUST_CHECK;

/* Finds the tombstones of all shards that are not down. Prints any failure. */
enum exit_code shard_removal_find(
    const struct deployment *deployment, struct shard_set *removed);

/* Puts tombstones into the map, which must have a shard. */
void shard_removal_put(struct shard_map *map, const struct shard_set *removed);

#endif
