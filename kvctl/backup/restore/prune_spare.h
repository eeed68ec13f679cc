/*
 * prune_spare - finds the backups that a prune must keep for another history.
 *
 * Retention counts a store's backups, whichever copy of it has made them. So a
 * copy's backups could displace those from which its source's moments start,
 * or the last one of a source that has just been lost.
 *
 * Threads  Pure, apart from the survey's probes.
 */
#ifndef KVCTL_BACKUP_RESTORE_PRUNE_SPARE_H
#define KVCTL_BACKUP_RESTORE_PRUNE_SPARE_H

#include "common/base/buffer.h"
#include "kvctl/backup/restore/survey.h"
#include "storaged/backup/backup_retention.h"

/*
 * Sets `is_kept` for each backup of the place. Appends a line to `notes` for
 * each that the retention alone would not keep.
 */
enum status prune_spare_decide(struct survey *survey, const struct place *place,
    const struct backup_retention *retention, bool *is_kept,
    struct buffer *notes, struct error *err) MUST_CHECK;

#endif
