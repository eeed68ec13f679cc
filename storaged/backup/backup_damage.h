/*
 * backup_damage - records in a directory of backups what a verification has
 * found, for backup_check_present(). FORMAT.md specifies the mark.
 */
#ifndef STORAGED_BACKUP_BACKUP_DAMAGE_H
#define STORAGED_BACKUP_BACKUP_DAMAGE_H

#include <stdbool.h>

#include "common/base/status.h"

#define BACKUP_DAMAGED_NAME "damaged"

/*
 * Sets or removes the backup's mark. Also marks the backups beside it that have
 * a hard link to one of its damaged tables. Does nothing if the directory is
 * not named like a backup, because it may be a node's data directory.
 */
enum status backup_damage_record(
    const char *path, bool is_damaged, struct error *err) MUST_CHECK;

#endif
