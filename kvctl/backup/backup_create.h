/* backup_create - stores a checkpoint as a backup. */
#ifndef KVCTL_BACKUP_BACKUP_CREATE_H
#define KVCTL_BACKUP_BACKUP_CREATE_H

#include "kvctl/backup/backup_source.h"

/*
 * The verb's first word is a directory, an s3:// URL, or "-" for a tar archive.
 * Prints the new backup. `bytes_per_s` may be 0 for no limit.
 */
enum status
backup_create_from(const struct kvctl *kvctl, struct backup_source *source,
    uint64_t bytes_per_s, struct error *err) MUST_CHECK;

#endif
