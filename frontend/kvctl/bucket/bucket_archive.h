/*
 * bucket_archive - reads the archive that `kvctl backup follow` has
 * uploaded (FORMAT.md).
 *
 * Failure  A missing or altered object is STATUS_CORRUPT, and is named.
 */
#ifndef FRONTEND_KVCTL_BUCKET_BUCKET_ARCHIVE_H
#define FRONTEND_KVCTL_BUCKET_BUCKET_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

struct archive_backup;
struct bucket_catalog;
struct s3_client;

struct bucket_archive_request {
	const struct archive_backup *from;
	uint64_t until_ms; /* UINT64_MAX: to the end of the archive */
	/* The value of --archive, ending with a timeline's name; or NULL. */
	const char *timeline;
	/* Also download the other timelines, and what follows a hole. */
	bool is_for_log;
	const char *directory; /* exists; an earlier download is resumed */
};

/*
 * Rebuilds a local archive with the writes from the backup to `until_ms`.
 * NOT_FOUND: no timeline continues the backup. CORRUPT: a write is lost.
 */
enum status bucket_archive_download(struct s3_client *client,
    const struct bucket_archive_request *request, struct error *err) MUST_CHECK;

/*
 * Reads and checks the archive that follows the backup, if there is any, and
 * updates its damage flags.
 */
enum status bucket_archive_verify(struct s3_client *client,
    const struct archive_backup *from, struct error *err) MUST_CHECK;

/* Prints the time ranges that can be restored. Uses listings. */
enum status bucket_archive_print(struct s3_client *client,
    const struct bucket_catalog *catalog, struct error *err) MUST_CHECK;

/* How far a backup can be rolled forward. */
struct bucket_reach {
	uint64_t end_ms; /* 0: no archive continues the backup */
	/*
	 * CORRUPT if the bucket has, or had, writes that cannot be reached.
	 * VERSION if the client lacks the key of the first piece.
	 */
	struct error problem;
};

/*
 * Needs a few listings for each timeline, and one for every 1,000 pieces since
 * the backup. Notices an altered piece only by its damage flag. With
 * encryption, it also reads the header of one piece.
 */
enum status bucket_archive_reach(struct s3_client *client,
    const struct archive_backup *from, struct bucket_reach *out,
    struct error *err) MUST_CHECK;

#endif
