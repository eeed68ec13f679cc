/*
 * place_local - the survey's adapter for backups and archives in directories.
 */
#ifndef KVCTL_BACKUP_RESTORE_PLACE_LOCAL_H
#define KVCTL_BACKUP_RESTORE_PLACE_LOCAL_H

#include "kvctl/backup/bucket/record_summary.h"
#include "kvctl/backup/restore/survey.h"

/*
 * Adds a directory of backups, unless it has none. `archive` is NULL for the
 * one in that directory.
 */
enum status place_local_add(struct survey *survey, const char *folder,
    const char *archive, struct error *err) MUST_CHECK;

/* Adds a data directory as a place with one backup. */
enum status place_local_add_store(
    struct survey *survey, const char *path, struct error *err) MUST_CHECK;

/* Attaches a place's backups to the timelines in a directory. */
enum status place_local_attach(struct survey *survey, struct place *place,
    const char *archive, struct error *err) MUST_CHECK;

void
place_local_path(const struct survey_backup *backup, char out[PATH_BYTES_MAX]);

/* Reads the end of a branch's local timeline again. */
void place_local_refresh(struct branch *branch);

/* Returns the last write in a local timeline; zeroed if it is unknown. */
struct record_summary place_local_last_write(const struct branch *branch);

void place_local_reach(const struct branch *branch,
    const struct survey_backup *backup, struct bucket_reach *out);

#endif
