/*
 * follow_backup - the child process in which kvctl backup follow makes a backup
 * and then prunes, so that a long backup does not delay the archive.
 *
 * Threads  The caller must have no other thread, because it forks.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_BACKUP_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_BACKUP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/store/backup_target.h"
#include "common/store/store_identity.h"
#include "storaged/backup/backup_retention.h"

struct kvctl;

struct follow_backup {
	const struct kvctl *kvctl;
	char target[BACKUP_TARGET_NAME_BYTES];
	const char *data_directory;
	uint8_t store_id[STORE_ID_BYTES];
	struct backup_retention retention; /* zeroed: all are kept */
	uint64_t bytes_per_s; /* 0: no limit */
	bool refuses_stale;
};

static inline bool
follow_backup_prunes(const struct follow_backup *job)
{
	return job->retention.count > 0 || job->retention.period_s > 0;
}

struct follow_outcome {
	bool is_made; /* if `backup` is STATUS_NOT_LEADER, a stale one */
	uint64_t current_s; /* the time in its name; 0: not made, or stale */
	struct error backup;
	struct error prune; /* only if `is_made` */
};

/* Zeroed: no child is running. */
struct follow_child {
	pid_t pid;
	struct follow_outcome *outcome; /* memory that the child shares */
};

/* Starts the child, which dies with this process. */
enum status follow_backup_start(const struct follow_backup *job,
    struct follow_child *child, struct error *err) MUST_CHECK;

/* Returns true, once, if the child has ended. Does not wait. */
bool follow_backup_reap(struct follow_child *child, struct follow_outcome *out);

#endif
