/*
 * backup_check - verifies the tables of a backup or a checkpoint.
 *
 * Failure  STATUS_CORRUPT, naming the file, for damage.
 */
#ifndef STORAGED_BACKUP_BACKUP_CHECK_H
#define STORAGED_BACKUP_BACKUP_CHECK_H

#include "common/base/status.h"

enum backup_check_scope {
	BACKUP_CHECK_ALL,
	/* Skips hard links, which backup_copy_run() has verified. */
	BACKUP_CHECK_COPIED,
	/* Only the identity, the manifest, and that no table is missing. */
	BACKUP_CHECK_MANIFEST,
};

enum status backup_check(const char *path, enum backup_check_scope scope,
    struct error *err) MUST_CHECK;

/*
 * Checks the identity, the manifest, that each table has its size, and that the
 * backup is not marked as damaged. Unlike backup_check(), it takes no lock, and
 * so disturbs no other user.
 */
enum status
backup_check_present(const char *path, struct error *err) MUST_CHECK;

/* Reads all of one table. `name` is its path relative to the backup. */
enum status backup_check_table(
    const char *path, const char *name, struct error *err) MUST_CHECK;

#endif
