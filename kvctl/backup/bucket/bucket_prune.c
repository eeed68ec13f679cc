#include "kvctl/backup/bucket/bucket_prune.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/timeline_prune.h"

/* A file that no index names may belong to an upload in progress. */
#define ORPHAN_AGE_S (7 * 24 * 3600)

struct prune_run {
	const uint8_t *store_id;
	bool is_quiet;
	struct bucket_catalog before;
	bool *is_removed; /* for each backup of `before` */
	size_t removed_count;
	struct bucket_catalog after;
	struct s3_listing files;
	bool *is_deleted; /* for each of `files` */
};

/* The files of an unreadable index are unknown, and so cannot be spared. */
static enum status
check_readable(const struct bucket_catalog *catalog, const bool *is_removed,
    struct error *err)
{
	for (size_t i = 0; i < catalog->list.count; i++)
		if (catalog->errors[i].code == STATUS_VERSION ||
		    ((is_removed == NULL || !is_removed[i]) &&
			catalog->errors[i].code != STATUS_OK))
			return error_copy(err, &catalog->errors[i]);
	return STATUS_OK;
}

static enum status
check_kept(struct s3_client *client, struct prune_run *run, struct error *err)
{
	const struct bucket_catalog *catalog = &run->before;
	enum status status = check_readable(catalog, run->is_removed, err);

	if (status != STATUS_OK)
		return error_wrap(err, "nothing was removed");
	if (run->removed_count == 0)
		return STATUS_OK;
	status =
	    bucket_catalog_list_files(client, run->store_id, &run->files, err);
	if (status == STATUS_OK &&
	    bucket_catalog_check_files(
		&catalog->indexes[backup_list_current(&catalog->list, NULL) -
		    catalog->list.backups],
		&run->files, err) != STATUS_OK)
		status = error_wrap(err,
		    "nothing was removed, because the newest backup is "
		    "incomplete");
	s3_listing_deinit(&run->files);
	return status;
}

static enum status
delete_indexes(
    struct s3_client *client, const struct prune_run *run, struct error *err)
{
	for (size_t i = 0; i < run->before.list.count; i++) {
		const char *name = run->before.list.backups[i].name;
		char key[S3_KEY_BYTES_MAX];

		if (!run->is_removed[i])
			continue;
		bucket_key(key, run->store_id, BUCKET_BACKUPS, name);
		if (s3_delete(client, key, err) != STATUS_OK)
			return err->code;
		if (!run->is_quiet)
			printf("removed %s\n", name);
	}
	return STATUS_OK;
}

static bool
is_unused(const struct prune_run *run, const struct s3_object *object)
{
	size_t flagged = bucket_flagged_length(object->key);
	char name[S3_KEY_BYTES_MAX];

	/* A damage flag is needed as long as its part is. */
	text_copy(name, sizeof(name),
	    slice_of(object->key, flagged > 0 ? flagged : strlen(object->key)));
	if (!bucket_part_is_name(name))
		return false;
	for (size_t i = 0; i < run->after.list.count; i++)
		if (bucket_index_has(&run->after.indexes[i], name))
			return false;
	/* An object that is newer than its index was uploaded again. */
	for (size_t i = 0; i < run->before.list.count; i++)
		if (run->is_removed[i] &&
		    bucket_index_has(&run->before.indexes[i], name) &&
		    object->modified_s <= run->before.uploaded_s[i])
			return true;
	return object->modified_s != 0 &&
	    object->modified_s + ORPHAN_AGE_S < run->files.now_s;
}

static enum status
delete_job(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	const struct prune_run *run = context;
	const struct s3_object *object = &run->files.objects[at];
	char key[S3_KEY_BYTES_MAX];

	run->is_deleted[at] = is_unused(run, object);
	if (!run->is_deleted[at])
		return STATUS_OK;
	bucket_key(key, run->store_id, BUCKET_FILES, object->key);
	return s3_delete(client, key, err);
}

static bool
uses_deleted_file(const struct prune_run *run, const struct bucket_index *index)
{
	for (size_t i = 0; i < run->files.count; i++)
		if (run->is_deleted[i] &&
		    bucket_index_has(index, run->files.objects[i].key))
			return true;
	return false;
}

/* STATUS_CONFLICT if the backup was incomplete, and so was deleted. */
static enum status
delete_if_incomplete(struct s3_client *client, const struct bucket_index *index,
    struct error *err)
{
	const struct archive_backup *position = &index->position;
	char key[S3_KEY_BYTES_MAX];
	struct s3_listing files;
	enum status status;

	if (bucket_catalog_list_files(
		client, position->store_id, &files, err) != STATUS_OK)
		return err->code;
	status = bucket_catalog_check_files(index, &files, err);
	s3_listing_deinit(&files);
	if (status == STATUS_OK)
		return STATUS_OK;
	bucket_key(key, position->store_id, BUCKET_BACKUPS, position->name);
	if (s3_delete(client, key, err) != STATUS_OK)
		return err->code;
	return error_set(err, STATUS_CONFLICT,
	    "backup %s finished while prune deleted its files, and was "
	    "removed; make another backup",
	    position->name);
}

/*
 * An upload checks its files after it has written its index. So a deletion that
 * the upload did not notice came after the index, which is visible now.
 */
static enum status
check_late_backups(
    struct s3_client *client, const struct prune_run *run, struct error *err)
{
	struct bucket_catalog catalog;
	enum status status =
	    bucket_catalog_read(client, run->store_id, &catalog, err);
	struct error problem;

	for (size_t i = 0; i < catalog.list.count; i++)
		if (uses_deleted_file(run, &catalog.indexes[i]) &&
		    delete_if_incomplete(
			client, &catalog.indexes[i], &problem) != STATUS_OK)
			status = error_copy(err, &problem);
	bucket_catalog_deinit(&catalog);
	return status;
}

/* Reads the indexes again, since a backup may have finished meanwhile. */
static enum status
delete_files(struct s3_client *client, struct prune_run *run, struct error *err)
{
	if (bucket_catalog_list_files(
		client, run->store_id, &run->files, err) != STATUS_OK ||
	    bucket_catalog_read(client, run->store_id, &run->after, err) !=
		STATUS_OK ||
	    check_readable(&run->after, NULL, err) != STATUS_OK)
		return err->code;
	run->is_deleted = mem_new_array(run->files.count, sizeof(bool));
	if (s3_parallel(client, run->files.count, delete_job, run, err) !=
	    STATUS_OK)
		return err->code;
	return check_late_backups(client, run, err);
}

static void
choose_backups(struct prune_run *run, const struct backup_list *surplus)
{
	const struct backup_list *list = &run->before.list;

	run->is_removed = mem_new_array(list->count, sizeof(bool));
	for (size_t i = 0; i < list->count; i++) {
		for (size_t k = 0; k < surplus->count; k++)
			run->is_removed[i] |= strcmp(surplus->backups[k].name,
						  list->backups[i].name) == 0 &&
			    memcmp(surplus->backups[k].store_id, run->store_id,
				STORE_ID_BYTES) == 0;
		run->removed_count += run->is_removed[i];
	}
}

static void
prune_run_deinit(struct prune_run *run)
{
	mem_free(run->is_removed);
	mem_free(run->is_deleted);
	s3_listing_deinit(&run->files);
	bucket_catalog_deinit(&run->before);
	bucket_catalog_deinit(&run->after);
}

enum status
bucket_prune_store(struct s3_client *client, const uint8_t *store_id,
    const struct backup_list *surplus, bool is_quiet, struct error *err)
{
	struct prune_run run = {.store_id = store_id, .is_quiet = is_quiet};
	enum status status =
	    bucket_catalog_read(client, store_id, &run.before, err);
	size_t segments = 0;

	choose_backups(&run, surplus);
	if (status == STATUS_OK)
		status = check_kept(client, &run, err);
	if (status == STATUS_OK)
		status = delete_indexes(client, &run, err);
	if (status == STATUS_OK)
		status = delete_files(client, &run, err);
	if (status == STATUS_OK && run.after.list.count > 0)
		status = timeline_prune_store(
		    client, &run.after, store_id, &segments, err);
	if (segments > 0 && !is_quiet)
		printf("removed %zu archive segments\n", segments);
	prune_run_deinit(&run);
	return status;
}

enum status
bucket_prune_backup(struct s3_client *client, const struct backup *backup,
    bool is_quiet, struct error *err)
{
	struct prune_run run = {
	    .store_id = backup->store_id, .is_quiet = is_quiet};
	struct backup surplus = *backup;
	enum status status =
	    bucket_catalog_read(client, run.store_id, &run.before, err);

	choose_backups(&run, &(struct backup_list){&surplus, 1});
	if (status == STATUS_OK)
		status = check_readable(&run.before, run.is_removed, err);
	if (status == STATUS_OK)
		status = delete_indexes(client, &run, err);
	if (status == STATUS_OK)
		status = delete_files(client, &run, err);
	prune_run_deinit(&run);
	return status;
}
