/* import_targets - connects an import to a store, or to all its shards. */
#ifndef KVCTL_MIGRATE_LOADER_IMPORT_TARGETS_H
#define KVCTL_MIGRATE_LOADER_IMPORT_TARGETS_H

#include "kvctl/cli/kvctl.h"

struct target_set;

/*
 * Adds the targets of the node that `kvctl` is logged in to. With --shard that
 * node is the only one. Fails, and prints why, if a shard is down.
 */
enum exit_code
import_targets_find(const struct kvctl *kvctl, struct target_set *set);

#endif
