/*
 * backup_tar - unpacks the tar archive that a backup verb is given, so that the
 * verb can treat it as a directory.
 */
#ifndef KVCTL_BACKUP_RESTORE_BACKUP_TAR_H
#define KVCTL_BACKUP_RESTORE_BACKUP_TAR_H

#include <stdbool.h>

#include "common/os/path.h"
#include "storaged/backup/pace.h"

struct backup_tar {
	char directory[PATH_BYTES_MAX]; /* temporary */
	char root[PATH_BYTES_MAX]; /* the deepest directory with all backups */
};

/*
 * Returns true for "-", and for an existing path that is not a directory. The
 * name of a backup or a set may follow such a path, and then ends `root` too.
 */
bool backup_tar_is(const char *path);

/*
 * Unpacks into the target of a restore, with synced files that it can link. If
 * `target` is NULL, unpacks into the temporary directory. A failure leaves
 * nothing, and is CORRUPT for a damaged archive.
 */
enum status backup_tar_unpack(const char *path, const char *target,
    struct pace pace, struct backup_tar *out, struct error *err) MUST_CHECK;

void backup_tar_remove(const struct backup_tar *tar);

#endif
