/*
 * backup_archive - what kvctl backup does with a node's archive.
 */
#ifndef KVCTL_BACKUP_BACKUP_ARCHIVE_H
#define KVCTL_BACKUP_BACKUP_ARCHIVE_H

#include "common/base/slice.h"
#include "common/base/status.h"
#include "kvctl/cli/kvctl.h"

struct archive_entry;
struct archive_restore;

/* An archive_decode_entry (storaged/archive/archive_read.h). */
enum status backup_archive_decode_entry(struct slice record,
    struct archive_entry *out, struct error *err) MUST_CHECK;

/* Runs archive_restore_run(). The caller has set `target` and `until_ms`. */
enum status backup_archive_roll(const char *backup, const char *timeline,
    struct archive_restore *restore, struct error *err) MUST_CHECK;

/*
 * Reads the timeline from the backup on, and sets *out_ms to the time of its
 * last record. After a failure, that is the last one before the gap; 0: none.
 */
enum status backup_archive_read_end(const char *backup, const uint8_t *store_id,
    const char *timeline, uint64_t *out_ms, struct error *err) MUST_CHECK;

/* Runs kvctl backup log. `named_archive` is NULL for the one in `folder`. */
enum exit_code backup_archive_log(
    const struct kvctl *kvctl, const char *folder, const char *named_archive);

/* Removes what none of the backups needs that are left. */
enum status
backup_archive_prune(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
