/*
 * timeline_upload - uploads one timeline of a node's archive while it grows,
 * and removes the local segments that the bucket has.
 *
 * A timeline in the bucket only grows. If the local one does not continue it,
 * as on a cloned machine, the upload continues under a new name.
 *
 * Failure    A failed step may be repeated.
 * Ownership  The strings and the writer are copied.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_UPLOAD_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_UPLOAD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

/* An idle node that is no shard gets a mark after this many of either. */
#define TIMELINE_UPLOAD_IDLE_INTERVALS 6
#define TIMELINE_UPLOAD_IDLE_S_MAX 60

struct provenance;
struct s3_client;
struct timeline_upload;
struct timeline_writer;

/* The last component of `timeline` is a timeline's name. */
struct timeline_upload *timeline_upload_create(const char *timeline,
    const char *data_directory, const struct timeline_writer *writer);

/* Accepts NULL. */
void timeline_upload_close(struct timeline_upload *upload);

/*
 * Sets the provenance of the next objects. Until then they repeat that of the
 * timeline's newest object in the bucket.
 */
void timeline_upload_describe(
    struct timeline_upload *upload, const struct provenance *provenance);

/*
 * Uploads a few pieces at most. Sets *has_more if records are left. Sends no
 * request if the timeline is unchanged.
 */
enum status timeline_upload_step(struct timeline_upload *upload,
    struct s3_client *client, bool *has_more, struct error *err) MUST_CHECK;

/* Returns the time up to which the bucket has every write; 0: unknown. */
uint64_t timeline_upload_archived_s(const struct timeline_upload *upload);

#endif
