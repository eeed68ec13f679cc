/*
 * place_bucket - the survey's adapter for a bucket's prefix, or for a directory
 * to which one was downloaded.
 */
#ifndef KVCTL_BACKUP_RESTORE_PLACE_BUCKET_H
#define KVCTL_BACKUP_RESTORE_PLACE_BUCKET_H

#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/record_summary.h"
#include "kvctl/backup/restore/survey.h"

struct bucket_store;

struct bucket_place {
	struct s3_client *client;
	bool owns_client; /* set by the caller of place_bucket_add() */
	struct bucket_catalog catalog; /* parallel to the place's backups */
	struct bucket_store *stores;
	size_t store_count;
};

/*
 * Adds the stores at the client's URL, or only `store_id` unless that is NULL.
 * Adds nothing if they have no backup. Borrows the client.
 * `archive` is a local one that replaces the bucket's, or NULL.
 */
enum status place_bucket_add(struct survey *survey, struct s3_client *client,
    const uint8_t *store_id, const char *archive, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void place_bucket_close(struct bucket_place *bucket);

const struct bucket_index *
place_bucket_index(const struct survey_backup *backup);

/* Reads the end of a branch's timeline again. */
enum status
place_bucket_refresh(struct branch *branch, struct error *err) MUST_CHECK;

/* As in struct survey_probes. */
enum status place_bucket_continues(const struct branch *branch,
    const struct archive_backup *backup, bool *out,
    struct error *err) MUST_CHECK;
/* Reads the position and the stamp of the archive's end; 0: unknown. */
enum status place_bucket_last_record(const struct branch *branch,
    struct record_summary *out, struct error *err) MUST_CHECK;

enum status place_bucket_reach(const struct branch *branch,
    const struct survey_backup *backup, struct bucket_reach *out,
    struct error *err) MUST_CHECK;
enum status place_bucket_check(const struct survey_backup *backup,
    struct error *loss, struct error *err) MUST_CHECK;

#endif
