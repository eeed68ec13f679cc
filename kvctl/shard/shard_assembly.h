/*
 * shard_assembly - makes a deployment of shards that were all restored: the
 * same one again for kvctl shard rejoin --all, or a new one for kvctl shard
 * clone. README.md explains the order of the writes.
 */
#ifndef KVCTL_SHARD_SHARD_ASSEMBLY_H
#define KVCTL_SHARD_SHARD_ASSEMBLY_H

#include "kvctl/cli/kvctl.h"

enum exit_code shard_assembly_rejoin(const struct kvctl *kvctl);

#endif
