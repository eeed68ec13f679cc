/*
 * bucket_reuse - keeps an upload from reusing an object that lacks the
 * requested server-side encryption.
 *
 * A listing does not show the encryption, so each object takes a request.
 *
 * Failure  As in s3_client.h.
 * Threads  Any, each with its own client.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_REUSE_H
#define KVCTL_BACKUP_BUCKET_BUCKET_REUSE_H

#include "kvctl/backup/bucket/bucket_catalog.h"

/* One store's objects in the bucket. */
struct bucket_reuse {
	const uint8_t *store_id;
	struct bucket_catalog catalog;
	struct s3_listing files;
};

/*
 * Makes the listing from which bucket_parts_pick() chooses the file's parts. An
 * object whose encryption is not confirmed is reserved if a backup needs it.
 * Otherwise it is left out, so that repeated failures replace it and do not add
 * copies. The caller frees `out`, also after a failure.
 */
enum status bucket_reuse_list(const struct bucket_reuse *reuse,
    struct s3_client *client, const struct bucket_file *file,
    struct s3_listing *out, struct error *err) MUST_CHECK;

#endif
