/*
 * timeline_prune - deletes the part of a store's archive in a bucket that none
 * of its backups needs.
 *
 * The last piece and mark of a timeline that stays are kept, because its
 * uploader continues after them.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_PRUNE_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_PRUNE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

#define TIMELINE_UNNEEDED UINT64_MAX

struct bucket_catalog;
struct bucket_timeline;
struct s3_client;

/* Sets *count to the number of deleted pieces and segments. */
enum status timeline_prune_store(struct s3_client *client,
    const struct bucket_catalog *catalog, const uint8_t *store_id,
    size_t *count, struct error *err) MUST_CHECK;

/*
 * Deletes what precedes the position `kept`, or with TIMELINE_UNNEEDED the
 * whole timeline. Adds to *count.
 */
enum status timeline_prune_before(struct bucket_timeline *timeline,
    uint64_t kept, size_t *count, struct error *err) MUST_CHECK;

#endif
