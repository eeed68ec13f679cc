/*
 * backup_bucket_restore - kvctl backup restore and log, where the first word is
 * an s3:// URL.
 *
 * To read the archive, both download it and a backup's manifest into a scratch
 * directory, which then looks like a local directory of backups.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_BUCKET_RESTORE_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_BUCKET_RESTORE_H

#include <stddef.h>
#include <stdint.h>

#include "frontend/kvctl/cli/kvctl.h"

struct bucket_selection;

/* Fills the directory that the second word names: an open restore_target. */
enum status backup_bucket_restore(const struct kvctl *kvctl,
    uint64_t bytes_per_s, struct error *err) MUST_CHECK;

/*
 * Does what a restore does before it downloads the tables, in the directory
 * that the second word names. Sets *at to the backup that it starts from.
 */
enum status backup_bucket_try_restore(const struct kvctl *kvctl,
    struct bucket_selection *selection, size_t *at,
    struct error *err) MUST_CHECK;

enum exit_code backup_bucket_log(const struct kvctl *kvctl);

#endif
