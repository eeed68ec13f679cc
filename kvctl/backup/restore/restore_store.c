#include "kvctl/backup/restore/restore_store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "kvctl/backup/backup_archive.h"
#include "kvctl/backup/bucket/bucket_download.h"
#include "kvctl/backup/bucket/bucket_meter.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/place_local.h"
#include "kvctl/backup/restore/restore_target.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/backup/backup_copy.h"

/* Of a backup's files other than its tables. */
#define SMALL_FILE_BYTES_MAX ((size_t)256 << 20)

/* Keeps the tables and the archive that an interrupted restore downloaded. */
static enum restore_entry
judge_leftover(const void *context, const char *name, bool is_directory)
{
	const struct bucket_index *index = context;
	const struct bucket_file *files =
	    is_directory ? index->directories : index->files;
	size_t count =
	    is_directory ? index->directory_count : index->file_count;

	if (is_directory && strcmp(name, RESTORE_DOWNLOAD_NAME) == 0)
		return RESTORE_DESCEND;
	if (is_directory &&
	    strcmp(name, RESTORE_DOWNLOAD_NAME "/" ARCHIVE_NAME) == 0)
		return RESTORE_KEEP;
	for (size_t i = 0; i < count; i++)
		if (strcmp(files[i].path, name) == 0)
			return is_directory                   ? RESTORE_DESCEND
			    : bucket_file_is_table(&files[i]) ? RESTORE_KEEP
							      : RESTORE_REMOVE;
	return RESTORE_REMOVE;
}

enum status
restore_store_sweep(const struct restore_store *store, struct error *err)
{
	/* A local source is cheap to read again, and has no hashes. */
	return store->backup->place->bucket != NULL
	    ? restore_target_sweep(store->target, judge_leftover,
		  place_bucket_index(store->backup), err)
	    : restore_target_sweep(store->target, NULL, NULL, err);
}

/* The roll needs the backup's manifest, but none of its tables. */
static enum status
download_manifest(const struct restore_store *store, char out[PATH_BYTES_MAX],
    struct error *err)
{
	char scratch[PATH_BYTES_MAX];

	path_join(scratch, store->target, RESTORE_DOWNLOAD_NAME);
	path_join(out, scratch, store->backup->entry.name);
	if (directory_create(file_system_real(), scratch, 0700, err) !=
	    STATUS_OK)
		return err->code;
	return bucket_download_backup(store->backup->place->bucket->client,
	    &(struct bucket_download){
		.index = place_bucket_index(store->backup),
		.scope = BUCKET_DOWNLOAD_NO_TABLES,
		.directory = out},
	    err);
}

static enum status
download_timeline(const struct restore_store *store, uint64_t until_ms,
    char out[PATH_BYTES_MAX], struct error *err)
{
	struct bucket_meter meter = {
	    .verb = "downloading the archive", .pace = store->pace};
	char archive[PATH_BYTES_MAX];
	enum status status;

	path_join(
	    archive, store->target, RESTORE_DOWNLOAD_NAME "/" ARCHIVE_NAME);
	path_join(out, archive, store->branch->timeline);
	if (directory_create(file_system_real(), archive, 0700, err) !=
	    STATUS_OK)
		return err->code;
	bucket_meter_start(&meter, store->backup->place->bucket->client);
	status = bucket_archive_download_until(store->branch->remote,
	    &store->backup->position, until_ms, archive, err);
	bucket_meter_stop(&meter);
	return status;
}

enum status
restore_store_roll(const struct restore_store *store, uint64_t until_ms,
    struct archive_restore *out, struct error *err)
{
	char timeline[PATH_BYTES_MAX];
	char backup[PATH_BYTES_MAX];

	if (store->backup->place->bucket == NULL)
		place_local_path(store->backup, backup);
	else if (download_manifest(store, backup, err) != STATUS_OK)
		return err->code;
	if (store->branch->local != NULL)
		memcpy(timeline, store->branch->local->path, sizeof(timeline));
	else if (download_timeline(store, until_ms, timeline, err) != STATUS_OK)
		return err->code;
	*out = (struct archive_restore){
	    .target = store->target, .until_ms = until_ms};
	return backup_archive_roll(backup, timeline, out, err);
}

static enum status
download_backup(const struct restore_store *store, struct error *err)
{
	const struct bucket_index *index = place_bucket_index(store->backup);
	struct s3_client *client = store->backup->place->bucket->client;
	struct bucket_meter meter = {.verb = "downloading",
	    .total_bytes = bucket_index_measure(index).bytes,
	    .pace = store->pace};
	char scratch[PATH_BYTES_MAX];
	enum status status;

	if (error_copy(err, &store->backup->problem) != STATUS_OK)
		return err->code;
	bucket_meter_start(&meter, client);
	status = bucket_download_backup(client,
	    &(struct bucket_download){.index = index,
		.scope = BUCKET_DOWNLOAD_ALL,
		.directory = store->target,
		.meter = &meter},
	    err);
	bucket_meter_stop(&meter);
	path_join(scratch, store->target, RESTORE_DOWNLOAD_NAME);
	/* After a failure, the next run continues with the archive in it. */
	return status == STATUS_OK ? file_tree_remove(scratch, err) : status;
}

enum status
restore_store_copy(const struct restore_store *store, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct backup_copy copy = {.from = path,
	    .to = store->target,
	    .base = store->links_tables ? path : NULL,
	    .pace = store->pace};

	if (store->backup->place->bucket != NULL)
		return download_backup(store, err);
	place_local_path(store->backup, path);
	return backup_copy_run(&copy, err);
}

struct mirror {
	const char *from; /* absolute */
	const char *to;
};

static enum status
mirror_directory(void *context, const char *name, struct error *err)
{
	const struct mirror *mirror = context;
	char path[PATH_BYTES_MAX];

	path_join(path, mirror->to, name);
	return directory_create(file_system_real(), path, 0700, err);
}

static enum status
mirror_file(void *context, const char *name, struct error *err)
{
	struct file_system *fs = file_system_real();
	const struct mirror *mirror = context;
	struct buffer content = {0};
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	enum status status;

	path_join(from, mirror->from, name);
	path_join(to, mirror->to, name);
	if (path_ends_with(name, ".sst"))
		return symlink(from, to) == 0
		    ? STATUS_OK
		    : error_set_errno(err, errno, "cannot create %s", to);
	status = file_read_whole(fs, from, SMALL_FILE_BYTES_MAX, &content, err);
	if (status == STATUS_OK)
		status = file_replace(fs, to, buffer_slice(&content), err);
	buffer_deinit(&content);
	return status;
}

/* The temporary directory need not have room for a local backup's tables. */
static enum status
mirror_backup(const struct restore_store *store, struct error *err)
{
	struct mirror mirror = {.to = store->target};
	const struct file_tree_visitor visitor = {.on_folder = mirror_directory,
	    .on_file = mirror_file,
	    .context = &mirror};
	char path[PATH_BYTES_MAX];
	enum status status;
	char *real;

	place_local_path(store->backup, path);
	mirror.from = real = realpath(path, NULL);
	if (real == NULL)
		return error_set_errno(err, errno, "%s", path);
	status = backup_folder_check_path(real, err);
	if (status == STATUS_OK)
		status = file_tree_walk(real, &visitor, err);
	free(real);
	return status;
}

enum status
restore_store_inspect(const struct branch *branch,
    const struct survey_backup *backup, uint64_t until_ms,
    struct provenance *out, struct error *err)
{
	char target[PATH_BYTES_MAX];
	const struct restore_store store = {
	    .backup = backup, .branch = branch, .target = target};
	enum status status = STATUS_OK;
	struct archive_restore rolled;
	struct error ignored;

	if (temporary_directory_create(target, err) != STATUS_OK)
		return err->code;
	if (branch_has_archive(branch))
		status = restore_store_roll(&store, until_ms, &rolled, err);
	if (status == STATUS_OK)
		status = backup->place->bucket != NULL
		    ? download_backup(&store, err)
		    : mirror_backup(&store, err);
	if (status == STATUS_OK)
		provenance_inspect(target, out);
	if (status == STATUS_OK && !out->is_recorded)
		status = error_set(err, STATUS_CORRUPT,
		    "backup %s does not open", backup->entry.name);
	(void)!file_tree_remove(target, &ignored);
	return status;
}
