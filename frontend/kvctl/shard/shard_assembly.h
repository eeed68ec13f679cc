/*
 * shard_assembly - makes a deployment of shards that were all restored: the
 * same one again for kvctl shard rejoin --all, or a new one for kvctl shard
 * clone. README.md explains the order of the writes.
 */
#ifndef FRONTEND_KVCTL_SHARD_SHARD_ASSEMBLY_H
#define FRONTEND_KVCTL_SHARD_SHARD_ASSEMBLY_H

#include "frontend/kvctl/cli/kvctl.h"

enum exit_code shard_assembly_rejoin(const struct kvctl *kvctl);

#endif
