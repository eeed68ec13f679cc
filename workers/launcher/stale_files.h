/*
 * stale_files - renames those of Redis's files that Redis would keep current,
 * and the node does not. A backup job then fails, instead of copying old data.
 *
 * Failure  A file that cannot be renamed is logged, and stays.
 */
#ifndef WORKERS_LAUNCHER_STALE_FILES_H
#define WORKERS_LAUNCHER_STALE_FILES_H

#include "common/os/path.h"
#include "workers/launcher/translation.h"

/* A name is empty if there is no such file. */
struct stale_files {
	char rdb[PATH_BYTES_MAX];
	char aof_directory[PATH_BYTES_MAX];
	char aof[PATH_BYTES_MAX];
};

/* Call in Redis's `dir`, after volume_prepare(). Fills a zeroed *out. */
void stale_files_find(
    const struct translation *translation, struct stale_files *out);

/*
 * Renames each to NAME.replaced-N, except the store's own dump. Call only when
 * the node serves: after a failed start, Redis must find its files.
 */
void stale_files_rename(const struct stale_files *files, const char *store);

#endif
