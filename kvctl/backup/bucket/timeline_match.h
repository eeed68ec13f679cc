/*
 * timeline_match - finds the timeline in a bucket that continues a backup.
 *
 * Copies of a store share its id and reuse its positions. So, as in a local
 * archive (storaged/archive/archive_list.h), a backup belongs to the timeline
 * that has its last record. Times decide only if several have it, or none.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_MATCH_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_MATCH_H

#include "kvctl/backup/bucket/bucket_timelines.h"

/* Sets *out to NULL if there is none. A sole timeline costs no request. */
enum status timeline_match_find(const struct bucket_timelines *list,
    const struct archive_backup *backup, struct bucket_timeline **out,
    struct error *err) MUST_CHECK;

/* Like timeline_match_find(), but trusts the times if they are unambiguous. */
enum status timeline_match_guess(const struct bucket_timelines *list,
    const struct archive_backup *backup, struct bucket_timeline **out,
    struct error *err) MUST_CHECK;

/* Also true for a backup from before a fork, which both sides continue. */
enum status timeline_match_continues(const struct bucket_timelines *list,
    struct bucket_timeline *timeline, const struct archive_backup *backup,
    bool *out, struct error *err) MUST_CHECK;

#endif
