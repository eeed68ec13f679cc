/*
 * bucket_catalog - the backups in a bucket, with their indexes.
 *
 * Ownership  A catalog owns its arrays. A zeroed catalog is empty.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_CATALOG_H
#define KVCTL_BACKUP_BUCKET_BUCKET_CATALOG_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "kvctl/backup/bucket/bucket_index.h"
#include "storaged/backup/backup_folder.h"

struct s3_client;
struct s3_listing;

/* The arrays are parallel to list.backups, which is sorted oldest first. */
struct bucket_catalog {
	struct backup_list list;
	/* An unreadable index has only position.name and position.store_id. */
	struct bucket_index *indexes;
	struct error *errors; /* OK, or why the index is unreadable */
	uint64_t *uploaded_s; /* by the server's clock; 0: unknown */
	uint64_t *stored_bytes; /* of the index */
};

/* Reads the backups of one store, or of all stores if `store_id` is NULL. */
enum status
bucket_catalog_read(struct s3_client *client, const uint8_t *store_id,
    struct bucket_catalog *out, struct error *err) MUST_CHECK;

void bucket_catalog_deinit(struct bucket_catalog *catalog);

/* Measures the backup at position `at`. */
struct backup_size
bucket_catalog_measure(const struct bucket_catalog *catalog, size_t at);

/* Lists a store's files/. The keys of the listing are names of parts. */
enum status
bucket_catalog_list_files(struct s3_client *client, const uint8_t *store_id,
    struct s3_listing *out, struct error *err) MUST_CHECK;

/* bucket_parts_check() for every file of the index. */
enum status bucket_catalog_check_files(const struct bucket_index *index,
    const struct s3_listing *files, struct error *err) MUST_CHECK;

#endif
