/*
 * follow_check - finds out what a bucket can restore, and records that for the
 * node's status.
 *
 * A scan reads all indexes, and chooses this node's newest backup that is
 * complete and not stale. Later checks list only that backup and the archive
 * that follows it, so their cost does not grow with the history. They scan
 * again after a loss.
 *
 * Limits  No object is read whole, so one that is altered but keeps its size is
 *         noticed only after kvctl backup verify has flagged it.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_CHECK_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "kvctl/backup/bucket/bucket_index.h"

struct backup_target;
struct s3_client;

/* Zeroed: not scanned yet. Times are seconds since 1970. */
struct follow_check {
	bool is_scanned; /* clear it after a backup; the results need it */
	uint64_t backup_s; /* of the watched backup; 0: there is none */
	uint64_t stale_s; /* of the newest backup if that is stale, or 0 */
	uint64_t restorable_s;
	struct error loss; /* OK, or why a new backup is needed */
	/* Private. */
	uint64_t made_s; /* of the last backup that the bucket has received */
	uint64_t files_checked_s; /* of the last check beyond the index */
	bool is_broken;
	struct bucket_index watched;
	uint64_t index_bytes; /* the stored size of its index */
	size_t next_file;
};

enum follow_check_scope {
	FOLLOW_CHECK_INDEX, /* one request, which notices an emptied bucket */
	FOLLOW_CHECK_ALL,
};

/* Fails if the bucket cannot be read. A loss is a result, not a failure. */
enum status follow_check_run(struct follow_check *check,
    struct s3_client *client, const uint8_t *store_id,
    enum follow_check_scope scope, struct error *err) MUST_CHECK;

/* Clears `is_scanned` if the record has a backup that is new to the check. */
void follow_check_load(
    struct follow_check *check, const struct backup_target *target);

/* Copies the results of a run to the record; `failure` is NULL if it worked. */
void follow_check_store(const struct follow_check *check,
    const struct error *failure, struct backup_target *target);

void follow_check_deinit(struct follow_check *check);

#endif
