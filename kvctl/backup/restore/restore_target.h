/*
 * restore_target - the data directory that a restore fills.
 *
 * Until it is complete, the directory has the mark `restoring`, so no server
 * starts on it, and a later restore may take it over. The running restore
 * locks the mark.
 */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_TARGET_H
#define KVCTL_BACKUP_RESTORE_RESTORE_TARGET_H

#include <stdbool.h>

#include "common/base/status.h"

/* Temporary directories inside the target. The second name is a prefix. */
#define RESTORE_DOWNLOAD_NAME "download"
#define RESTORE_TAR_PREFIX "tar-"

struct file;

struct restore_target {
	const char *path; /* set by the caller; borrowed */
	struct file *mark;
};

/*
 * Creates the directory if necessary, and marks it. Fails unless it is empty,
 * or has only the files of an incomplete restore that is no longer running.
 */
enum status restore_target_open(
    struct restore_target *target, struct error *err) MUST_CHECK;

enum restore_entry {
	RESTORE_REMOVE,
	RESTORE_KEEP, /* a file, or a directory with all its content */
	RESTORE_DESCEND, /* keep a directory, and ask about its entries */
};

/* `name` is relative to the target. */
typedef enum restore_entry
restore_filter(const void *context, const char *name, bool is_directory);

/*
 * Removes what an earlier restore has left in an open target, except the files
 * and directories that `filter` keeps. `filter` may be NULL.
 */
enum status restore_target_sweep(const char *path, restore_filter *filter,
    const void *context, struct error *err) MUST_CHECK;

/* Removes the mark. After a failure, call restore_target_abandon(). */
enum status restore_target_finish(
    struct restore_target *target, struct error *err) MUST_CHECK;

/* Returns true if files remain, and false if the directory is empty again. */
bool restore_target_abandon(struct restore_target *target);

#endif
