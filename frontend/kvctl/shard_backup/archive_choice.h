/* archive_choice - finds the archive of a shard that reaches furthest. */
#ifndef FRONTEND_KVCTL_SHARD_BACKUP_ARCHIVE_CHOICE_H
#define FRONTEND_KVCTL_SHARD_BACKUP_ARCHIVE_CHOICE_H

#include "frontend/kvctl/shard_backup/backup_sets.h"

struct archive_choice {
	char source[PATH_BYTES_MAX]; /* for kvctl backup restore --until */
	uint64_t end_ms; /* 0: no archive continues a backup */
};

/*
 * Considers the last backup before `until_ms` of each store, in the shard's
 * directory and in its subdirectories, of which each member may have one.
 */
enum status archive_choice_find(const struct kvctl *kvctl,
    const struct backup_sets *sets, unsigned shard, uint64_t until_ms,
    struct archive_choice *out, struct error *err) MUST_CHECK;

#endif
