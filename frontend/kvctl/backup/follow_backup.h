/*
 * follow_backup - the child process in which kvctl backup follow makes a backup
 * and then prunes, so that a long backup does not delay the archive.
 *
 * Threads  The caller must have no other thread, because it forks.
 */
#ifndef FRONTEND_KVCTL_BACKUP_FOLLOW_BACKUP_H
#define FRONTEND_KVCTL_BACKUP_FOLLOW_BACKUP_H

#include <stdint.h>
#include <sys/types.h>

#include "common/base/status.h"
#include "storaged/backup/backup_retention.h"

struct kvctl;

struct follow_backup {
	const struct kvctl *kvctl;
	const char *data_directory;
	const uint8_t *store_id;
	struct backup_retention retention; /* zeroed: all are kept */
	uint64_t bytes_per_s; /* 0: no limit */
};

/* Starts the child, which dies with this process. */
enum status follow_backup_start(
    const struct follow_backup *job, pid_t *out, struct error *err) MUST_CHECK;

#endif
