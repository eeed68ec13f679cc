/*
 * bucket_history - chooses the history that a restore from a bucket follows,
 * and names the writes that it leaves out. A prune spares every history.
 *
 * Two copies of a store that upload to one prefix have a timeline each. Nothing
 * in the bucket says which of them is the real one, so the user must choose.
 */
#ifndef FRONTEND_KVCTL_BUCKET_BUCKET_HISTORY_H
#define FRONTEND_KVCTL_BUCKET_BUCKET_HISTORY_H

#include "frontend/kvctl/bucket/bucket_selection.h"

/*
 * `*at` is the result of bucket_selection_find(), and is moved to a backup that
 * `timeline`, the value of --archive, continues. `until_ms` is UINT64_MAX
 * without --until. CONFLICT: two histories fork, and neither the URL nor
 * `timeline` names one; they are then listed on standard error.
 */
enum status bucket_history_choose(const struct bucket_selection *selection,
    uint64_t until_ms, const char *timeline, size_t *at,
    struct error *err) MUST_CHECK;

/* Prints a note if a restore of the backup `at` would ask for a choice. */
void
bucket_history_note_fork(const struct bucket_selection *selection, size_t at);

/*
 * Clears `is_removed` for the last backup of each history that has continued
 * after the store's newest backup. The catalog is of one store.
 */
enum status bucket_history_spare(struct s3_client *client,
    const struct bucket_catalog *catalog, bool *is_removed,
    struct error *err) MUST_CHECK;

#endif
