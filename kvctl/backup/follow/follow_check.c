#include "kvctl/backup/follow/follow_check.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/clock.h"
#include "common/store/backup_target.h"
#include "kvctl/backup/bucket/bucket_archive.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/bucket_layout.h"

/* About 60 kB of listing. A larger backup takes several checks. */
#define OBJECTS_PER_CHECK 200
#define FILE_NAME_LENGTH (S3_SHA256_TEXT_BYTES - 1)

static bool
is_lost(const struct follow_check *check)
{
	return check->loss.code != STATUS_OK;
}

/*
 * A backup from after the node's last one may be that of a restored copy, which
 * has the same store id but other writes.
 */
static bool
may_be_own(const struct follow_check *check, const struct backup *backup)
{
	return check->made_s == 0 || backup->made_s <= check->made_s;
}

static void
choose_backup(struct follow_check *check, struct bucket_catalog *catalog,
    const struct s3_listing *files)
{
	for (size_t i = catalog->list.count; i-- > 0;) {
		const struct backup *backup = &catalog->list.backups[i];
		struct error problem = catalog->errors[i];

		if (backup->is_stale && check->stale_s == 0)
			check->stale_s = backup->made_s;
		if (backup->is_stale || !may_be_own(check, backup))
			continue;
		if (problem.code == STATUS_OK &&
		    bucket_catalog_check_files(
			&catalog->indexes[i], files, &problem) == STATUS_OK) {
			check->backup_s = backup->made_s;
			check->watched = catalog->indexes[i];
			check->index_bytes = catalog->stored_bytes[i];
			catalog->indexes[i] = (struct bucket_index){0};
			return;
		}
		if (!is_lost(check)) {
			error_wrap(&problem, "backup %s", backup->name);
			(void)error_copy(&check->loss, &problem);
		}
	}
}

static enum status
scan_bucket(struct follow_check *check, struct s3_client *client,
    const uint8_t *store_id, struct error *err)
{
	uint64_t made_s = check->made_s;
	struct bucket_catalog catalog;
	struct s3_listing files;
	char name[BACKUP_NAME_BYTES];

	follow_check_deinit(check);
	check->made_s = made_s;
	if (bucket_catalog_read(client, store_id, &catalog, err) != STATUS_OK)
		return err->code;
	if (bucket_catalog_list_files(client, store_id, &files, err) ==
	    STATUS_OK) {
		choose_backup(check, &catalog, &files);
		check->is_scanned = true;
	}
	s3_listing_deinit(&files);
	bucket_catalog_deinit(&catalog);
	if (!check->is_scanned)
		return err->code;
	backup_name(made_s * 1000, name);
	if (!is_lost(check) && check->backup_s < made_s)
		error_set(&check->loss, STATUS_NOT_FOUND,
		    "backup %s is missing", name);
	check->restorable_s = check->backup_s;
	check->is_broken = is_lost(check) && check->backup_s == 0;
	return STATUS_OK;
}

static enum status
probe_archive(
    struct follow_check *check, struct s3_client *client, struct error *err)
{
	struct bucket_reach reach;

	if (bucket_archive_reach(
		client, &check->watched.position, &reach, err) != STATUS_OK)
		return err->code;
	check->restorable_s = u64_max(check->backup_s, reach.end_ms / 1000);
	check->is_broken = reach.problem.code != STATUS_OK;
	if (check->is_broken && !is_lost(check))
		check->loss = reach.problem;
	return STATUS_OK;
}

/* Lists up to `count` objects of a directory, from the name `first` on. */
static enum status
list_from(const struct follow_check *check, struct s3_client *client,
    const char *directory, const char *first, size_t count,
    struct s3_listing *out, struct error *err)
{
	char prefix[S3_KEY_BYTES_MAX];
	char after[S3_KEY_BYTES_MAX];
	const struct s3_list_range range = {
	    .depth = S3_RECURSIVE, .after = after, .count_max = count};

	snprintf(after, sizeof(after), "%.*s", (int)strlen(first) - 1, first);
	bucket_key(prefix, check->watched.position.store_id, directory, "");
	return s3_list_range(client, prefix, &range, out, err);
}

static enum status
probe_index(const struct follow_check *check, struct s3_client *client,
    bool *is_present, struct error *err)
{
	const char *name = check->watched.position.name;
	const struct s3_object *index;
	struct s3_listing listing;

	if (list_from(check, client, BUCKET_BACKUPS, name, 1, &listing, err) !=
	    STATUS_OK)
		return err->code;
	index = s3_listing_find(&listing, name);
	*is_present = index != NULL && index->size == check->index_bytes &&
	    !s3_object_is_cold(index);
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

/* Returns true if the listing goes past all objects of the file. */
static bool
covers_file(const struct s3_listing *listing, const struct bucket_file *file)
{
	return !listing->has_more ||
	    (listing->count > 0 &&
		strncmp(listing->objects[listing->count - 1].key, file->name,
		    FILE_NAME_LENGTH) > 0);
}

/*
 * Checks the next files of the index, which is sorted like a listing. The
 * listing starts at the first of them, and so skips files of older backups.
 */
static enum status
probe_files(struct follow_check *check, struct s3_client *client,
    bool *is_present, struct error *err)
{
	struct bucket_index part = check->watched;
	size_t rest = part.file_count - check->next_file;
	struct s3_listing listing = {0};
	struct error ignored;

	part.files += check->next_file;
	part.file_count = 0;
	/* One file may have more parts than a listing has objects. */
	for (size_t count = OBJECTS_PER_CHECK; part.file_count == 0;
	     count *= 2) {
		s3_listing_deinit(&listing);
		if (list_from(check, client, BUCKET_FILES, part.files[0].name,
			count, &listing, err) != STATUS_OK)
			return err->code;
		while (part.file_count < rest &&
		    covers_file(&listing, &part.files[part.file_count]))
			part.file_count++;
	}
	*is_present =
	    bucket_catalog_check_files(&part, &listing, &ignored) == STATUS_OK;
	s3_listing_deinit(&listing);
	check->next_file =
	    (check->next_file + part.file_count) % check->watched.file_count;
	return STATUS_OK;
}

enum status
follow_check_run(struct follow_check *check, struct s3_client *client,
    const uint8_t *store_id, enum follow_check_scope scope, struct error *err)
{
	bool is_full = scope == FOLLOW_CHECK_ALL;
	/* A lost object may have been put back. */
	bool is_unchanged = check->is_scanned &&
	    !(is_full && (is_lost(check) || check->backup_s == 0));

	if (is_unchanged && check->backup_s > 0 &&
	    probe_index(check, client, &is_unchanged, err) != STATUS_OK)
		return err->code;
	if (is_unchanged && is_full &&
	    probe_files(check, client, &is_unchanged, err) != STATUS_OK)
		return err->code;
	if (!is_unchanged &&
	    scan_bucket(check, client, store_id, err) != STATUS_OK)
		return err->code;
	if (is_unchanged && !is_full)
		return STATUS_OK;
	if (check->backup_s > 0 &&
	    probe_archive(check, client, err) != STATUS_OK)
		return err->code;
	check->files_checked_s = clock_wall_ms(&clock_system) / 1000;
	return STATUS_OK;
}

void
follow_check_load(
    struct follow_check *check, const struct backup_target *target)
{
	if (target->made_s != check->made_s)
		check->is_scanned = false;
	check->made_s = target->made_s;
}

void
follow_check_store(const struct follow_check *check,
    const struct error *failure, struct backup_target *target)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;

	if (failure != NULL) {
		backup_target_set_result(target, BACKUP_STEP_CHECK, failure);
		/* Unlike an outage, a deleted bucket or key does not pass. */
		if (failure->code == STATUS_INVALID)
			target->backup_s = target->restorable_s = 0;
		return;
	}
	backup_target_set_result(
	    target, BACKUP_STEP_CHECK, is_lost(check) ? &check->loss : NULL);
	target->checked_s = now_s;
	target->files_checked_s = check->files_checked_s;
	target->backup_s = check->backup_s;
	target->restorable_s = check->restorable_s;
	/* The backups are older than the record, as after an upgrade. */
	if (target->made_s == 0)
		target->made_s = check->backup_s;
	if (!check->is_broken)
		target->broken_s = 0;
	else if (target->broken_s == 0)
		target->broken_s = now_s;
}

void
follow_check_deinit(struct follow_check *check)
{
	bucket_index_deinit(&check->watched);
	*check = (struct follow_check){0};
}
