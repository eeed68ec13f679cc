/*
 * restore_store - writes the files of one store that a plan has chosen.
 *
 * A restore writes the journal first, and then the backup, whose identity comes
 * last. So a directory is no store until it is complete.
 */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_STORE_H
#define KVCTL_BACKUP_RESTORE_RESTORE_STORE_H

#include "kvctl/backup/restore/survey.h"
#include "storaged/archive/archive_restore.h"
#include "storaged/backup/pace.h"

struct restore_store {
	const struct survey_backup *backup;
	const struct branch *branch; /* with a moment: its archive */
	const char *target; /* an existing directory */
	struct pace pace;
	bool links_tables; /* the backup is a temporary copy in `target` */
};

/* Removes what an earlier attempt has left, except downloads that are valid. */
enum status restore_store_sweep(
    const struct restore_store *store, struct error *err) MUST_CHECK;

/* Writes the archived writes before `until_ms` into the target's journal. */
enum status
restore_store_roll(const struct restore_store *store, uint64_t until_ms,
    struct archive_restore *out, struct error *err) MUST_CHECK;

/* Copies or downloads the backup. */
enum status restore_store_copy(
    const struct restore_store *store, struct error *err) MUST_CHECK;

/* The probe `inspect` of a survey. It restores into the temporary directory. */
enum status restore_store_inspect(const struct branch *branch,
    const struct survey_backup *backup, uint64_t until_ms,
    struct provenance *out, struct error *err) MUST_CHECK;

#endif
