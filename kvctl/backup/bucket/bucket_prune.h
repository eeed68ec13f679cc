/*
 * bucket_prune - deletes a store's older backups, and the files and the part of
 * the archive that only they need.
 *
 * Failure  An interruption at any point leaves every listed backup complete.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_PRUNE_H
#define KVCTL_BACKUP_BUCKET_BUCKET_PRUNE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "storaged/backup/backup_folder.h"

struct s3_client;

/*
 * Deletes the store's backups that are in `surplus`. Deletes nothing if the
 * newest lacks an object, or if a kept index is unreadable. Prints what it
 * removes, unless `is_quiet`.
 */
enum status bucket_prune_store(struct s3_client *client,
    const uint8_t *store_id, const struct backup_list *surplus, bool is_quiet,
    struct error *err) MUST_CHECK;

/*
 * Deletes one backup, which may be its store's last, and the files that only it
 * needs. Leaves the archive alone.
 */
enum status bucket_prune_backup(struct s3_client *client,
    const struct backup *backup, bool is_quiet, struct error *err) MUST_CHECK;

#endif
