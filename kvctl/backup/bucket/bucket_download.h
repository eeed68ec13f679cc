/*
 * bucket_download - fetches the files of a backup, and checks their hashes.
 *
 * Failure    STATUS_CORRUPT, with the file's path and the object's key, if an
 *            object is missing or altered.
 * Ownership  Files created by root belong to the parent directory's owner.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_DOWNLOAD_H
#define KVCTL_BACKUP_BUCKET_BUCKET_DOWNLOAD_H

#include "common/base/status.h"
#include "kvctl/backup/bucket/bucket_index.h"

struct bucket_meter;
struct file;
struct s3_client;

enum bucket_download_scope {
	BUCKET_DOWNLOAD_ALL,
	BUCKET_DOWNLOAD_NO_TABLES, /* enough to read the manifest */
};

struct bucket_download {
	const struct bucket_index *index;
	enum bucket_download_scope scope;
	const char *directory;
	struct bucket_meter *meter; /* learns what is present; may be NULL */
};

/*
 * Fills a directory, which is created if necessary, and syncs it. The identity
 * comes last, so that a failure leaves no store. A file that exists is taken
 * for an interrupted download, and replaced if its hash then proves wrong.
 */
enum status bucket_download_backup(struct s3_client *client,
    struct bucket_download *download, struct error *err) MUST_CHECK;

/* Writes one file of the index to the start of `to`, without a sync. */
enum status bucket_download_file(struct s3_client *client,
    const struct bucket_index *index, const struct bucket_file *file,
    struct file *to, struct error *err) MUST_CHECK;

#endif
