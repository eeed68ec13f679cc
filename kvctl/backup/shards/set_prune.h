/* set_prune - removes old backup sets, and the backups that only they need. */
#ifndef KVCTL_BACKUP_SHARDS_SET_PRUNE_H
#define KVCTL_BACKUP_SHARDS_SET_PRUNE_H

#include "kvctl/backup/backup_sets.h"
#include "storaged/backup/backup_retention.h"

/* There must be a set. Prints what it removes, and any failure. */
enum exit_code set_prune_run(const struct kvctl *kvctl,
    const struct backup_sets *sets, const struct backup_retention *retention);

#endif
