/*
 * unfinished_import - what backups, restores and kvctl doctor report about a
 * store that has the mark of an import (kvctl/migrate/target/import_mark.h),
 * or a fence. Both stay until the migration or kvctl import --finish ends them.
 *
 * Failure  A store that cannot be read gets no report.
 */
#ifndef KVCTL_DB_UNFINISHED_IMPORT_H
#define KVCTL_DB_UNFINISHED_IMPORT_H

#include <jansson.h>

struct failover;
struct kvctl;

/* Warns about the checkpoint from which a backup is made. */
void unfinished_import_warn_of_checkpoint(const char *directory);

/* Warns about a restored store, which no server may have open. */
void unfinished_import_warn_of_restored(const char *directory);

/* Warns about a shard that is being backed up, or was restored and serves. */
void unfinished_import_warn_of_shard(struct failover *nodes, unsigned shard);

/*
 * Returns why the node on this host refuses writes to migrated keys, as a new
 * string, or NULL.
 */
json_t *unfinished_import_find_refusal(const struct kvctl *kvctl);

/* Appends a sentence about the node on this host to the JSON array. */
void unfinished_import_examine(const struct kvctl *kvctl, json_t *notes);

#endif
