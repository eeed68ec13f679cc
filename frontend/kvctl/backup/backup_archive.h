/*
 * backup_archive - what kvctl backup does with a node's archive.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_ARCHIVE_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_ARCHIVE_H

#include "common/base/status.h"
#include "common/os/path.h"
#include "frontend/kvctl/cli/kvctl.h"

struct backup_list;

/*
 * Finds the backup to begin with for --until, and writes what came after it
 * into the new data directory; the backup itself is still to be copied there.
 */
enum status backup_archive_restore(const struct kvctl *kvctl,
    char backup[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/* Prints a note if the archive beside a backup has later writes. */
void backup_archive_note_newer(const char *backup);

/* Prints from when to when each moment can be restored; nothing without one. */
enum status backup_archive_print(const struct kvctl *kvctl,
    const struct backup_list *list, struct error *err) MUST_CHECK;

/* Runs kvctl backup log on a directory. */
enum exit_code backup_archive_log(const struct kvctl *kvctl);

/* Removes what none of the backups needs that are left. */
enum status
backup_archive_prune(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
