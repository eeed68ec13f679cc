/*
 * archive_spool - a node's local archive, as a queue of segments for a bucket.
 *
 * An open spool locks the note "uploaded" in the data directory, so a node has
 * one uploader. The note holds the time up to which the bucket has every write
 * (common/os/archive_state.h). The archiver limits the spool's size
 * (storaged/archive/spool_limit.h).
 */
#ifndef KVCTL_BACKUP_BUCKET_ARCHIVE_SPOOL_H
#define KVCTL_BACKUP_BUCKET_ARCHIVE_SPOOL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct kvctl;
struct s3_client;
struct archive_spool;

/* CONFLICT: another process has the spool open. The node need not run. */
enum status archive_spool_open(const char *data_directory,
    struct archive_spool **out, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void archive_spool_close(struct archive_spool *spool);

/* Returns true if the data directory was replaced, as by a restore. */
bool archive_spool_is_stale(const struct archive_spool *spool);

const uint8_t *archive_spool_store_id(const struct archive_spool *spool);

/*
 * Finds the timelines, and asks the node for the provenance of the current one.
 * Call before each archive_spool_upload().
 */
enum status archive_spool_scan(struct archive_spool *spool,
    const struct kvctl *kvctl, struct error *err) MUST_CHECK;

/*
 * Uploads a few pieces of each timeline, and sets *has_more if some are left.
 * Does nothing if the node has no archive. May be repeated after a failure.
 */
enum status archive_spool_upload(struct archive_spool *spool,
    struct s3_client *client, bool *has_more, struct error *err) MUST_CHECK;

#endif
