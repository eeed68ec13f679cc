/*
 * prune_spare - decides which backups of a place a prune keeps.
 *
 * Retention counts the backups of each history apart, so a drill's never
 * displace production's. Only the user ends a rival history.
 *
 * Threads  Pure, apart from the survey's probes.
 */
#ifndef KVCTL_BACKUP_RESTORE_PRUNE_SPARE_H
#define KVCTL_BACKUP_RESTORE_PRUNE_SPARE_H

#include "common/base/buffer.h"
#include "kvctl/backup/restore/survey.h"
#include "storaged/backup/backup_retention.h"

struct prune_verdict {
	bool is_kept;
	/* The newest of a history that loses older backups. */
	bool is_replacement;
};

/*
 * Fills in a zeroed verdict for each backup of the place. Appends a line to
 * `notes` for each that the retention alone would not keep, and for each
 * rival history.
 */
enum status prune_spare_decide(struct survey *survey, const struct place *place,
    const struct backup_retention *retention, struct prune_verdict *verdicts,
    struct buffer *notes, struct error *err) MUST_CHECK;

/*
 * Appends the branches that only the history `id` needs. Fails unless another
 * history of the place has a complete backup.
 */
enum status prune_spare_find_dropped(const struct survey *survey,
    const char *id, struct branch_list *out, struct error *err) MUST_CHECK;

#endif
