/*
 * bucket_upload - stores a checkpoint in a bucket as a new backup.
 *
 * Durability  On STATUS_OK the bucket has the index and all of its files. A
 *             failure leaves at most files that no index names, or a complete
 *             backup whose reply was lost. The next upload reuses them,
 *             if they have the requested encryption (bucket_reuse.h).
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_UPLOAD_H
#define KVCTL_BACKUP_BUCKET_BUCKET_UPLOAD_H

#include <stdint.h>

#include "common/base/status.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/backup/table_supply.h"

struct provenance;

struct bucket_upload {
	const char *checkpoint;
	const struct table_supply *supply; /* of the checkpoint; or NULL */
	const struct provenance *provenance;
	uint64_t made_ms;
	uint64_t bytes_per_s; /* 0: no limit */
	uint64_t part_bytes; /* the largest new object; 0: the default */
	/* Filled in. */
	char key[S3_KEY_BYTES_MAX]; /* of the index */
	uint64_t named_s; /* the time in its name, which may be after made_ms */
	struct backup_size size; /* own_bytes were uploaded */
};

enum status bucket_upload_run(struct s3_client *client,
    struct bucket_upload *upload, struct error *err) MUST_CHECK;

#endif
