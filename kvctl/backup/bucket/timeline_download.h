/*
 * timeline_download - turns a timeline in a bucket into a local one.
 *
 * Memory is bounded, and a second call with the same directory fetches only
 * what the first has not stored (timeline_rebuild.h).
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_DOWNLOAD_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_DOWNLOAD_H

#include "kvctl/backup/bucket/bucket_timelines.h"

/*
 * Downloads what a restore from `position` to `until_ms` reads. CORRUPT: a
 * write before that time is lost; the text names the latest time that works.
 */
enum status
timeline_download_until(struct bucket_timeline *timeline, uint64_t position,
    uint64_t until_ms, const char *directory, struct error *err) MUST_CHECK;

/* Downloads all that is intact from `position` on, also after holes. */
enum status timeline_download_all(struct bucket_timeline *timeline,
    uint64_t position, const char *directory, struct error *err) MUST_CHECK;

#endif
