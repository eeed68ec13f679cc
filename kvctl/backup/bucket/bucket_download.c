#include "kvctl/backup/bucket/bucket_download.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/bucket_meter.h"

#define DIRECTORY_MODE 0750

/* One file that is being downloaded. */
struct transfer {
	struct s3_client *client;
	const uint8_t *store_id;
	const struct bucket_file *file;
	struct file *to;
};

static enum status
fetch_part(const struct transfer *transfer, const struct bucket_part *part,
    uint64_t present_bytes, struct error *err)
{
	const struct s3_download download = {.file = transfer->to,
	    .offset = part->offset,
	    .size = part->size,
	    .present_bytes = present_bytes};
	char key[S3_KEY_BYTES_MAX];
	enum status status;

	bucket_part_key(key, transfer->store_id, transfer->file, part);
	status = s3_get_rest(transfer->client, key, &download, err);
	if (status != STATUS_NOT_FOUND && status != STATUS_CORRUPT)
		return status;
	return error_set(err, STATUS_CORRUPT, "%s: object %s %s",
	    transfer->file->path, key,
	    status == STATUS_NOT_FOUND ? "is missing"
				       : "has the wrong size or is altered");
}

/* Parts are fetched in order, so the file's length is the progress. */
static enum status
fetch_rest(const struct transfer *transfer, uint64_t present_bytes,
    bool *is_intact, struct error *err)
{
	const struct bucket_file *file = transfer->file;
	char sha256[S3_SHA256_TEXT_BYTES];

	for (size_t i = 0; i < file->part_count; i++) {
		const struct bucket_part *part = &file->parts[i];
		uint64_t skipped = u64_excess(present_bytes, part->offset);

		if ((skipped < part->size || present_bytes == 0) &&
		    fetch_part(transfer, part, skipped, err) != STATUS_OK)
			return err->code;
	}
	if (s3_sha256_of_file(transfer->to, file->size, sha256, err) !=
	    STATUS_OK)
		return err->code;
	*is_intact = strcmp(sha256, file->sha256) == 0;
	return STATUS_OK;
}

static enum status
fetch_whole(const struct transfer *transfer, struct error *err)
{
	const struct bucket_file *file = transfer->file;
	char key[S3_KEY_BYTES_MAX];
	bool is_intact = false;

	if (file_truncate(transfer->to, 0, err) != STATUS_OK ||
	    fetch_rest(transfer, 0, &is_intact, err) != STATUS_OK)
		return err->code;
	if (is_intact)
		return STATUS_OK;
	bucket_part_key(key, transfer->store_id, file, &file->parts[0]);
	return error_set(err, STATUS_CORRUPT,
	    "%s: object %s%s does not match its checksum", file->path, key,
	    file->part_count > 1 ? " or a later part" : "");
}

enum status
bucket_download_file(struct s3_client *client, const struct bucket_index *index,
    const struct bucket_file *file, struct file *to, struct error *err)
{
	const struct transfer transfer = {
	    client, index->position.store_id, file, to};

	return fetch_whole(&transfer, err);
}

static enum status
resume_file(const struct transfer *transfer, struct bucket_meter *meter,
    struct error *err)
{
	bool is_intact = false;
	uint64_t size;

	if (file_size(transfer->to, &size, err) != STATUS_OK)
		return err->code;
	if (size == 0 || size > transfer->file->size)
		return fetch_whole(transfer, err);
	if (meter != NULL)
		bucket_meter_skip(meter, size);
	if (fetch_rest(transfer, size, &is_intact, err) != STATUS_OK)
		return err->code;
	/* The bytes were of another backup, or did not survive a power loss. */
	return is_intact ? STATUS_OK : fetch_whole(transfer, err);
}

static enum status
create_file(const struct bucket_download *download, struct s3_client *client,
    const struct bucket_file *file, struct error *err)
{
	struct transfer transfer = {
	    client, download->index->position.store_id, file, NULL};
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];
	enum status status;

	path_join(path, download->directory, file->path);
	status = file_create_new(fs, path, &transfer.to, err);
	if (status == STATUS_CONFLICT)
		status = file_open_writable(fs, path, &transfer.to, err);
	if (status != STATUS_OK)
		return status;
	status = resume_file(&transfer, download->meter, err);
	if (status == STATUS_OK)
		status = file_sync(transfer.to, err);
	file_close(transfer.to);
	return status == STATUS_OK ? owner_give(path, NULL, err) : status;
}

static bool
is_identity(const struct bucket_file *file)
{
	return strcmp(file->path, STORE_IDENTITY_NAME) == 0;
}

static enum status
download_job(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	const struct bucket_download *download = context;
	const struct bucket_file *file = &download->index->files[at];

	if (is_identity(file) ||
	    (download->scope == BUCKET_DOWNLOAD_NO_TABLES &&
		bucket_file_is_table(file)))
		return STATUS_OK;
	return create_file(download, client, file, err);
}

static enum status
create_directories(const struct bucket_download *download, struct error *err)
{
	struct file_system *fs = file_system_real();

	if (directory_create(fs, download->directory, DIRECTORY_MODE, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < download->index->directory_count; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, download->directory,
		    download->index->directories[i].path);
		if (directory_create(fs, path, DIRECTORY_MODE, err) !=
			STATUS_OK ||
		    owner_give(path, NULL, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
sync_directories(const struct bucket_download *download, struct error *err)
{
	for (size_t i = 0; i < download->index->directory_count; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, download->directory,
		    download->index->directories[i].path);
		if (directory_sync(file_system_real(), path, err) != STATUS_OK)
			return err->code;
	}
	return directory_sync(file_system_real(), download->directory, err);
}

enum status
bucket_download_backup(struct s3_client *client,
    struct bucket_download *download, struct error *err)
{
	const struct bucket_index *index = download->index;

	if (create_directories(download, err) != STATUS_OK ||
	    s3_parallel(client, index->file_count, download_job, download,
		err) != STATUS_OK ||
	    sync_directories(download, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < index->file_count; i++)
		if (is_identity(&index->files[i]) &&
		    create_file(download, client, &index->files[i], err) !=
			STATUS_OK)
			return err->code;
	return directory_sync(file_system_real(), download->directory, err);
}
