/*
 * follow_schedule - decides when kvctl backup follow checks its bucket and when
 * it makes a backup, and records the results for the node's status.
 *
 * A backup is due when the newest is too old, when the archive has a gap, and
 * when the bucket has lost an object.
 */
#ifndef KVCTL_BACKUP_FOLLOW_FOLLOW_SCHEDULE_H
#define KVCTL_BACKUP_FOLLOW_FOLLOW_SCHEDULE_H

#include "kvctl/backup/follow/follow_activity.h"
#include "kvctl/backup/follow/follow_backup.h"
#include "kvctl/backup/follow/follow_check.h"
#include "kvctl/backup/follow/follow_rivals.h"

struct backup_target_file;

struct follow_schedule {
	/* Set by the caller after follow_schedule_init(). */
	struct follow_backup job;
	uint64_t every_ms;
	uint64_t check_every_ms;
	/* The caller may signal it. */
	struct follow_child child;
	/* Private. */
	struct backup_target_file *file; /* NULL: it cannot be written */
	struct backup_target unstored; /* takes the results without a file */
	struct follow_check check;
	struct follow_rivals rivals;
	uint64_t full_check_ms; /* when the next is due */
	uint64_t made_before_s; /* in the record, when the child started */
	bool is_repairing; /* a backup for a loss has not yet succeeded */
	struct follow_activity checking, backup, repair, prune;
};

void follow_schedule_init(struct follow_schedule *schedule);
void follow_schedule_deinit(struct follow_schedule *schedule);

/* Call first, and again when the data directory was replaced. */
void follow_schedule_attach(
    struct follow_schedule *schedule, const uint8_t *store_id);

/* Records the outcome of a backup that has ended. */
void follow_schedule_reap(struct follow_schedule *schedule);

/*
 * Checks the bucket if that is due. If `client` is NULL, the check fails with
 * `client_error`.
 */
void follow_schedule_check(struct follow_schedule *schedule,
    struct s3_client *client, const struct error *client_error);

/* Starts a backup if one is due. The node must be running. */
void follow_schedule_back_up(struct follow_schedule *schedule);

/* Ends the delay after a failed backup, because its cause may be gone. */
void follow_schedule_retry(struct follow_schedule *schedule);

#endif
