/*
 * backup_unpack - unpacks a tar archive of a backup, of directories of backups
 * or of a downloaded bucket, at any depth within the archive.
 *
 * Only directories, files and hard links between those files are created. Modes
 * and owners are those of backup_copy.h, whatever the archive says.
 *
 * Failure  As in tar_reader.h. The caller removes what was unpacked.
 */
#ifndef KVCTL_BACKUP_RESTORE_BACKUP_UNPACK_H
#define KVCTL_BACKUP_RESTORE_BACKUP_UNPACK_H

#include <stdbool.h>

#include "common/os/path.h"
#include "storaged/backup/pace.h"

struct backup_unpack {
	int fd; /* read to its end */
	const char *to; /* an empty directory */
	struct pace pace;
	bool (*is_cancelled)(void); /* checked before each read */
	bool syncs; /* the contents of the files, but not their names */
};

/*
 * `out` gets the path of the only data directory, if that is not named like a
 * backup, and otherwise `to`.
 */
enum status backup_unpack_run(struct backup_unpack *unpack,
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

#endif
