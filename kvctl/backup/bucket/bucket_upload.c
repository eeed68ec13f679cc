#include "kvctl/backup/bucket/bucket_upload.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/bucket_meter.h"
#include "kvctl/backup/bucket/bucket_reuse.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/s3/s3_content.h"
#include "kvctl/backup/s3/s3_object.h"
#include "storaged/archive/archive_restore.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_order.h"

/* Each conflict means that another node has stored its backup. */
#define NAME_ATTEMPTS 9
/* Each conflict means that a locked object has the part's key. */
#define COPY_ATTEMPTS 9
#define PART_BYTES_DEFAULT ((uint64_t)8 << 20)
/* For a proxy that ends every connection after a megabyte or more. */
#define PART_BYTES_SMALL ((uint64_t)512 << 10)

struct upload_run {
	const char *checkpoint;
	const struct table_supply *supply;
	struct bucket_index index;
	struct bucket_reuse stored;
	_Atomic uint64_t part_bytes;
	struct bucket_meter meter;
	_Atomic uint64_t uploaded_bytes;
};

static enum status
on_directory(void *context, const char *name, struct error *err)
{
	struct upload_run *run = context;

	return name[0] == '\0'
	    ? STATUS_OK
	    : bucket_index_add_directory(&run->index, name, err);
}

static enum status
on_file(void *context, const char *name, struct error *err)
{
	struct upload_run *run = context;
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, run->checkpoint, name);
	if (stat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	return bucket_index_add_file(
	    &run->index, name, (uint64_t)info.st_size, err);
}

/* Fills in the index, except for the name, the order and the hashes. */
static enum status
describe_checkpoint(struct upload_run *run, struct error *err)
{
	const struct file_tree_visitor visitor = {
	    on_directory, on_file, NULL, run};

	if (backup_check(run->checkpoint, BACKUP_CHECK_MANIFEST, err) !=
		STATUS_OK ||
	    archive_backup_read(
		run->checkpoint, ".", &run->index.position, err) != STATUS_OK)
		return err->code;
	return file_tree_walk(run->checkpoint, &visitor, err);
}

static bool
is_taken(const struct backup_list *list, const char *name)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->backups[i].name, name) == 0)
			return true;
	return false;
}

/* Returns true if the backup was made with other keys, or with none. */
static bool
has_other_keys(const struct s3_client *client, const struct bucket_index *index)
{
	char name[S3_SHA256_TEXT_BYTES];

	if (index->file_count == 0)
		return false;
	s3_content_name(client, index->files[0].sha256, name);
	return strcmp(name, index->files[0].name) != 0;
}

/* If the name is taken, the backup is named after the next free second. */
static void
name_backup(const struct s3_client *client,
    const struct bucket_catalog *catalog, uint64_t made_ms,
    struct bucket_index *index)
{
	const struct backup_list *list = &catalog->list;
	char *name = index->position.name;

	/*
	 * A reader that lacks the new key orders this backup by its name. After
	 * a wrong clock it would then restore an older backup as the newest.
	 */
	if (list->count > 0 &&
	    has_other_keys(client, &catalog->indexes[list->count - 1]))
		made_ms = u64_max(
		    made_ms, (list->backups[list->count - 1].order + 1) * 1000);
	do {
		backup_name(made_ms, name);
		made_ms += 1000;
	} while (is_taken(list, name));
	index->order = backup_order_next(name, list);
}

static enum status
read_bucket(struct s3_client *client, struct upload_run *run, uint64_t made_ms,
    struct error *err)
{
	const uint8_t *store_id = run->index.position.store_id;
	struct bucket_catalog *catalog = &run->stored.catalog;

	run->stored.store_id = store_id;
	if (bucket_catalog_read(client, store_id, catalog, err) != STATUS_OK)
		return err->code;
	name_backup(client, catalog, made_ms, &run->index);
	return bucket_catalog_list_files(
	    client, store_id, &run->stored.files, err);
}

static enum status
upload_part(struct upload_run *run, struct s3_client *client, struct file *from,
    const struct bucket_file *file, struct bucket_part *part, struct error *err)
{
	struct s3_payload payload;

	if (s3_payload_of_file(from, part->offset, part->size, &payload, err) !=
	    STATUS_OK)
		return err->code;
	for (int attempt = 1;; attempt++, part->copy++) {
		char key[S3_KEY_BYTES_MAX];
		bool is_flagged =
		    bucket_part_is_flagged(file, part, &run->stored.files);
		enum status status = STATUS_OK;

		bucket_part_key(key, run->index.position.store_id, file, part);
		/* All parts of a file are flagged, but few are altered. */
		if (!is_flagged ||
		    s3_compare(client, key, &payload, err) != STATUS_OK) {
			status = s3_put(client, key, &payload, err);
			if (status == STATUS_OK)
				atomic_fetch_add(
				    &run->uploaded_bytes, part->size);
		}
		/* The older backups with this part are repaired too. */
		if (status == STATUS_OK && is_flagged) {
			bucket_part_flag_key(
			    key, run->index.position.store_id, file, part);
			status = s3_delete(client, key, err);
		}
		if (status != STATUS_CONFLICT || attempt == COPY_ATTEMPTS)
			return status;
	}
}

static enum status
store_parts(struct upload_run *run, struct s3_client *client, struct file *from,
    struct bucket_file *file, const struct s3_listing *objects,
    struct error *err)
{
	uint64_t offset = 0;

	file->part_count = 0;
	while (offset < file->size || file->part_count == 0) {
		uint64_t size_max = atomic_load(&run->part_bytes);
		struct bucket_part part;
		bool is_stored =
		    bucket_parts_pick(file, objects, offset, size_max, &part);
		enum status status = is_stored
		    ? STATUS_OK
		    : upload_part(run, client, from, file, &part, err);

		/* A damaged part is replaced whole, whatever the limit is. */
		if ((status == STATUS_UNAVAILABLE ||
			status == STATUS_TIMEOUT) &&
		    part.size > PART_BYTES_SMALL &&
		    size_max > PART_BYTES_SMALL) {
			if (atomic_exchange(&run->part_bytes,
				PART_BYTES_SMALL) != PART_BYTES_SMALL)
				kvctl_note("%s; continuing with --part-size "
					   "512KiB",
				    err->text);
			continue;
		}
		if (status != STATUS_OK)
			return status;
		if (is_stored)
			bucket_meter_skip(&run->meter, part.size);
		bucket_parts_add(file, &part);
		offset += part.size;
	}
	return STATUS_OK;
}

static enum status
store_file(struct upload_run *run, struct s3_client *client, struct file *from,
    struct bucket_file *file, struct error *err)
{
	struct s3_listing objects;
	enum status status;

	if (s3_sha256_of_file(from, file->size, file->sha256, err) != STATUS_OK)
		return err->code;
	/* After the hash, so that the hash is that of an intact table. */
	if (bucket_file_is_table(file) &&
	    backup_check_table(run->checkpoint, file->path, err) != STATUS_OK)
		return err->code;
	s3_content_name(client, file->sha256, file->name);
	status = bucket_reuse_list(&run->stored, client, file, &objects, err);
	if (status == STATUS_OK)
		status = store_parts(run, client, from, file, &objects, err);
	s3_listing_deinit(&objects);
	return status;
}

static enum status
upload_job(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	struct upload_run *run = context;
	struct bucket_file *file = &run->index.files[at];
	const struct table_supply *supply =
	    bucket_file_is_table(file) ? run->supply : NULL;
	char path[PATH_BYTES_MAX];
	struct file *from;
	enum status status;

	if (kvctl_is_interrupted())
		return error_set(err, STATUS_SHUTDOWN, "interrupted");
	if (supply != NULL &&
	    supply->fetch(supply->context, file->path, err) != STATUS_OK)
		return err->code;
	path_join(path, run->checkpoint, file->path);
	if (file_open(file_system_real(), path, &from, err) != STATUS_OK)
		return err->code;
	status = store_file(run, client, from, file, err);
	file_close(from);
	if (supply != NULL)
		supply->release(supply->context, file->path);
	return status;
}

static enum status
check_objects(struct s3_client *client, const struct bucket_index *index,
    struct error *err)
{
	struct s3_listing files;
	enum status status = bucket_catalog_list_files(
	    client, index->position.store_id, &files, err);

	if (status == STATUS_OK &&
	    bucket_catalog_check_files(index, &files, err) != STATUS_OK)
		status = error_wrap(
		    err, "an uploaded object was lost or archived; try again");
	s3_listing_deinit(&files);
	return status;
}

static enum status
replace_job(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	struct upload_run *run = context;

	return bucket_parts_check(
		   &run->index.files[at], &run->stored.files, err) == STATUS_OK
	    ? STATUS_OK
	    : upload_job(run, client, at, err);
}

/* A concurrent prune may have deleted objects that were to be reused. */
static enum status
replace_lost_files(
    struct s3_client *client, struct upload_run *run, struct error *err)
{
	s3_listing_deinit(&run->stored.files);
	if (bucket_catalog_list_files(client, run->index.position.store_id,
		&run->stored.files, err) != STATUS_OK)
		return err->code;
	if (bucket_catalog_check_files(&run->index, &run->stored.files, err) ==
	    STATUS_OK)
		return STATUS_OK;
	if (s3_parallel(client, run->index.file_count, replace_job, run, err) !=
	    STATUS_OK)
		return err->code;
	return check_objects(client, &run->index, err);
}

/* Another node of the store may have taken the name during the upload. */
static enum status
rename_if_taken(struct s3_client *client, struct bucket_index *index,
    uint64_t made_ms, struct error *err)
{
	struct bucket_catalog catalog;

	if (bucket_catalog_read(
		client, index->position.store_id, &catalog, err) != STATUS_OK)
		return err->code;
	if (is_taken(&catalog.list, index->position.name))
		name_backup(client, &catalog, made_ms, index);
	bucket_catalog_deinit(&catalog);
	return STATUS_OK;
}

/* STATUS_CONFLICT if the bucket then has another index under that key. */
static enum status
write_index(struct s3_client *client, const struct bucket_index *index,
    const char *key, struct error *err)
{
	struct s3_payload payload;
	struct buffer text = {0};
	struct buffer stored = {0};
	enum status status;

	bucket_index_encode(index, &text);
	s3_payload_of_bytes(buffer_slice(&text), &payload);
	status = payload.size <= BUCKET_INDEX_BYTES_MAX
	    ? s3_put(client, key, &payload, err)
	    : error_set(err, STATUS_INVALID,
		  "the store has too many files for one index: %zu",
		  index->file_count);
	if (status == STATUS_OK)
		status =
		    s3_get(client, key, BUCKET_INDEX_BYTES_MAX, &stored, err);
	if (status == STATUS_OK &&
	    !slice_equal(buffer_slice(&stored), buffer_slice(&text)))
		status = error_set(err, STATUS_CONFLICT,
		    "the bucket returns other bytes than were uploaded as %s",
		    key);
	buffer_deinit(&text);
	buffer_deinit(&stored);
	return status;
}

/* A concurrent prune spares the files only once it can see the index. */
static enum status
commit_index(struct s3_client *client, struct bucket_index *index,
    struct bucket_upload *upload, struct error *err)
{
	enum status status = STATUS_CONFLICT;
	struct error ignored;

	for (int i = 0; i < NAME_ATTEMPTS && status == STATUS_CONFLICT; i++) {
		if (rename_if_taken(client, index, upload->made_ms, err) !=
		    STATUS_OK)
			return err->code;
		bucket_key(upload->key, index->position.store_id,
		    BUCKET_BACKUPS, index->position.name);
		status = write_index(client, index, upload->key, err);
	}
	if (status != STATUS_OK)
		return status;
	status = check_objects(client, index, err);
	if (status == STATUS_CORRUPT)
		(void)!s3_delete(client, upload->key, &ignored);
	return status;
}

enum status
bucket_upload_run(
    struct s3_client *client, struct bucket_upload *upload, struct error *err)
{
	struct upload_run run = {.checkpoint = upload->checkpoint,
	    .supply = upload->supply,
	    .part_bytes = upload->part_bytes != 0 ? upload->part_bytes
						  : PART_BYTES_DEFAULT,
	    .meter = {
		.verb = "uploading", .pace.bytes_per_s = upload->bytes_per_s}};
	enum status status = describe_checkpoint(&run, err);

	provenance_copy(&run.index.provenance, upload->provenance);
	upload->size = bucket_index_measure(&run.index);
	run.meter.total_bytes = upload->size.bytes;
	bucket_meter_start(&run.meter, client);
	if (status == STATUS_OK)
		status = read_bucket(client, &run, upload->made_ms, err);
	if (status == STATUS_OK)
		status = s3_parallel(
		    client, run.index.file_count, upload_job, &run, err);
	if (status == STATUS_OK)
		status = replace_lost_files(client, &run, err);
	/* commit_index() reads all indexes again. */
	bucket_catalog_deinit(&run.stored.catalog);
	if (status == STATUS_OK)
		status = commit_index(client, &run.index, upload, err);
	bucket_meter_stop(&run.meter);
	upload->named_s = backup_order_name_time(run.index.position.name);
	upload->size.own_bytes = atomic_load(&run.uploaded_bytes);
	s3_listing_deinit(&run.stored.files);
	bucket_index_deinit(&run.index);
	return status;
}
