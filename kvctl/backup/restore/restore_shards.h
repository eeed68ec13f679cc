/* restore_shards - verifies or restores each shard of a deployment's plan. */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_SHARDS_H
#define KVCTL_BACKUP_RESTORE_RESTORE_SHARDS_H

#include "kvctl/backup/restore/restore_act.h"

enum exit_code restore_shards_verify(const struct restore_act *act);

/* Restores into DIRECTORY/shard-N. The same call continues after a failure. */
enum exit_code
restore_shards_restore(const struct restore_act *act, const char *directory);

/* Prints the result for all shards, or for shard `only` unless that is 0. */
void restore_shards_report(
    const struct restore_act *act, unsigned only, bool has_restored);

#endif
