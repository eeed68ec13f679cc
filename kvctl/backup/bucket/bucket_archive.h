/*
 * bucket_archive - reads the archive that `kvctl backup follow` has
 * uploaded (FORMAT.md).
 *
 * Failure  A missing or altered object is STATUS_CORRUPT, and is named.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_ARCHIVE_H
#define KVCTL_BACKUP_BUCKET_BUCKET_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

struct archive_backup;
struct bucket_timeline;
struct s3_client;
struct timeline_scan;

/*
 * Rebuilds the timeline in the directory `archive`, with the writes from the
 * backup to `until_ms`. Resumes an earlier download. CORRUPT: a write is lost.
 */
enum status bucket_archive_download_until(struct bucket_timeline *timeline,
    const struct archive_backup *from, uint64_t until_ms, const char *archive,
    struct error *err) MUST_CHECK;

/*
 * Rebuilds all that is intact of the store's timelines, or of the one whose
 * name ends `only`, unless that is NULL.
 */
enum status bucket_archive_download_all(struct s3_client *client,
    const struct archive_backup *from, const char *only, const char *archive,
    struct error *err) MUST_CHECK;

/*
 * Reads and checks the archive that follows the backup, if there is any, and
 * updates its damage flags.
 */
enum status bucket_archive_verify(struct s3_client *client,
    const struct archive_backup *from, struct error *err) MUST_CHECK;

/* How far a backup can be rolled forward. */
struct bucket_reach {
	uint64_t end_ms; /* 0: no archive continues the backup */
	/*
	 * CORRUPT if the bucket has, or had, writes that cannot be reached.
	 * VERSION if the client lacks the key of the first piece.
	 */
	struct error problem;
	bool is_loss; /* the problem is not a gap in the upload */
};

/*
 * Needs a few listings for each timeline, and one for every 1,000 pieces since
 * the backup. Notices an altered piece only by its damage flag. With
 * encryption, it also reads the header of one piece.
 */
enum status bucket_archive_reach(struct s3_client *client,
    const struct archive_backup *from, struct bucket_reach *out,
    struct error *err) MUST_CHECK;

/* The same for a given timeline. `scan` is zeroed, or from an earlier call. */
enum status bucket_archive_reach_along(struct timeline_scan *scan,
    struct bucket_timeline *timeline, const struct archive_backup *backup,
    struct bucket_reach *out, struct error *err) MUST_CHECK;

#endif
