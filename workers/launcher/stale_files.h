/*
 * stale_files - renames those of Redis's files that Redis would keep current,
 * and the node does not, and puts guards where Redis would find nothing. A
 * backup job then fails instead of copying old data, and Redis fails instead of
 * starting empty.
 *
 * Failure  A file that cannot be renamed is logged, and stays. A guard that
 *          cannot be created is logged too.
 */
#ifndef WORKERS_LAUNCHER_STALE_FILES_H
#define WORKERS_LAUNCHER_STALE_FILES_H

#include "common/os/path.h"
#include "workers/launcher/translation.h"

/* A name is empty if Redis would not keep such a file. */
struct stale_files {
	char rdb[PATH_BYTES_MAX];
	char aof_directory[PATH_BYTES_MAX];
	char aof[PATH_BYTES_MAX];
	bool renames_rdb;
	bool renames_aof_directory;
	bool renames_aof;
};

/* Call in Redis's `dir`, after volume_prepare(). Fills a zeroed *out. */
void stale_files_find(
    const struct translation *translation, struct stale_files *out);

/*
 * Renames each to NAME.replaced-N, except the store's own dump, and guards the
 * names. Call only when the node serves: after a failed start, Redis must find
 * its files.
 */
void stale_files_replace(const struct stale_files *files, const char *store);

#endif
