/*
 * archive_base - the backup and the timeline from which a restore of a
 * directory reaches a moment.
 */
#ifndef FRONTEND_KVCTL_BACKUP_ARCHIVE_BASE_H
#define FRONTEND_KVCTL_BACKUP_ARCHIVE_BASE_H

#include "storaged/archive/archive_list.h"

struct archive_base {
	struct archive_backup backup;
	struct archive_timeline timeline;
};

/*
 * `path` is `folder`, which holds the backups, or names one of them. Prints a
 * note if it passes an incomplete backup, or if another node shares `archive`.
 */
enum status archive_base_find(const char *path, const char *folder,
    const char *archive, uint64_t until_ms, uint64_t now_ms,
    struct archive_base *out, struct error *err) MUST_CHECK;

#endif
