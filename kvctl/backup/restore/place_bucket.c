#include "kvctl/backup/restore/place_bucket.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "kvctl/backup/bucket/timeline_match.h"
#include "kvctl/backup/bucket/timeline_scan.h"
#include "kvctl/backup/restore/place_local.h"

struct bucket_store {
	uint8_t id[STORE_ID_BYTES];
	struct bucket_timelines timelines;
	struct timeline_scan scan; /* of the last reach, for the next one */
	struct s3_listing files;
	bool has_files;
};

static struct bucket_store *
find_store(const struct bucket_place *bucket, const uint8_t *store_id)
{
	for (size_t i = 0; i < bucket->store_count; i++)
		if (memcmp(bucket->stores[i].id, store_id, STORE_ID_BYTES) == 0)
			return &bucket->stores[i];
	return NULL;
}

/* A backup alone does not need the archive, which may be unreadable. */
static enum status
tolerate_archive(struct place *place, enum status status, struct error *err)
{
	if (status != STATUS_INVALID && status != STATUS_VERSION)
		return status;
	(void)error_copy(&place->archive_problem, err);
	return STATUS_OK;
}

static enum status
read_end(struct branch *branch, struct error *err)
{
	struct bucket_timeline *timeline = branch->remote;
	enum status status;

	provenance_deinit(&branch->head);
	status = bucket_timeline_provenance(
	    timeline, &branch->head, &branch->is_stopped, err);
	if (status == STATUS_OK)
		status = bucket_timeline_last_write(
		    timeline, &branch->last_write_ms, err);
	branch->archived_ms = timeline->head.archived_s * 1000;
	branch_adopt(branch, &branch->head);
	/* The newest piece may need a key or right that a restore does not. */
	return status == STATUS_INVALID || status == STATUS_VERSION ? STATUS_OK
								    : status;
}

enum status
place_bucket_refresh(struct branch *branch, struct error *err)
{
	struct bucket_store *store =
	    find_store(branch->place->bucket, branch->store_id);

	timeline_scan_deinit(&store->scan);
	store->scan = (struct timeline_scan){0};
	return bucket_timeline_refresh(branch->remote, err) == STATUS_OK
	    ? read_end(branch, err)
	    : err->code;
}

static enum status
add_timelines(struct survey *survey, struct place *place,
    struct bucket_store *store, struct error *err)
{
	enum status status = tolerate_archive(place,
	    bucket_timelines_read(
		place->bucket->client, store->id, &store->timelines, err),
	    err);

	for (size_t i = 0; status == STATUS_OK && i < store->timelines.count;
	     i++) {
		struct bucket_timeline *timeline =
		    &store->timelines.timelines[i];
		struct branch *branch = survey_add_timeline(
		    survey, place, store->id, timeline->place.name);

		branch->remote = timeline;
		status = read_end(branch, err);
	}
	return status;
}

static enum status
attach_backup(
    struct survey *survey, struct survey_backup *backup, struct error *err)
{
	struct place *place = backup->place;
	struct bucket_timeline *timeline = NULL;
	struct branch *likely = NULL;

	if (backup->problem.code != STATUS_OK)
		return STATUS_OK;
	if (tolerate_archive(place,
		timeline_match_guess(
		    &find_store(place->bucket, backup->entry.store_id)
			 ->timelines,
		    &backup->position, &timeline, err),
		err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; timeline != NULL && i < survey->branches.count; i++)
		if (survey->branches.branches[i]->remote == timeline)
			likely = survey->branches.branches[i];
	return survey_attach(survey, backup, likely, err);
}

static enum status
attach_backups(struct survey *survey, struct place *place, struct error *err)
{
	const struct bucket_place *bucket = place->bucket;
	size_t branch_count = survey->branches.count;

	for (size_t i = 0; i < bucket->store_count; i++)
		if (add_timelines(survey, place, &bucket->stores[i], err) !=
		    STATUS_OK)
			return err->code;
	if (survey->branches.count == branch_count &&
	    place->archive_problem.code == STATUS_OK)
		error_set(&place->archive_problem, STATUS_NOT_FOUND,
		    "%.100s has no archive for backup %s; kvctl backup follow "
		    "uploads it if the node has backup.archive",
		    place->url,
		    place->backups[place->backup_count - 1].entry.name);
	for (size_t i = 0; i < place->backup_count; i++)
		if (attach_backup(survey, &place->backups[i], err) != STATUS_OK)
			return err->code;
	return survey_finish_place(survey, place, err);
}

enum status
place_bucket_add(struct survey *survey, struct s3_client *client,
    const uint8_t *store_id, const char *archive, struct error *err)
{
	struct bucket_place *bucket = mem_new(sizeof(*bucket));
	struct bucket_catalog *catalog = &bucket->catalog;
	enum status status =
	    bucket_catalog_read(client, store_id, catalog, err);
	struct place *place;

	bucket->client = client;
	if (catalog->list.count == 0) {
		place_bucket_close(bucket);
		return status;
	}
	place = survey_add_place(
	    survey, s3_client_url(client), catalog->list.count);
	place->bucket = bucket;
	place->is_download = !s3_is_url(place->url);
	bucket->stores =
	    mem_new_array(place->backup_count, sizeof(*bucket->stores));
	for (size_t i = 0; i < place->backup_count; i++) {
		struct survey_backup *backup = &place->backups[i];

		backup->entry = catalog->list.backups[i];
		backup->position = catalog->indexes[i].position;
		backup->problem = catalog->errors[i];
		provenance_copy(
		    &backup->provenance, &catalog->indexes[i].provenance);
		if (find_store(bucket, backup->entry.store_id) == NULL)
			memcpy(bucket->stores[bucket->store_count++].id,
			    backup->entry.store_id, STORE_ID_BYTES);
	}
	return archive != NULL ? place_local_attach(survey, place, archive, err)
			       : attach_backups(survey, place, err);
}

void
place_bucket_close(struct bucket_place *bucket)
{
	if (bucket == NULL)
		return;
	for (size_t i = 0; i < bucket->store_count; i++) {
		timeline_scan_deinit(&bucket->stores[i].scan);
		bucket_timelines_deinit(&bucket->stores[i].timelines);
		s3_listing_deinit(&bucket->stores[i].files);
	}
	mem_free(bucket->stores);
	bucket_catalog_deinit(&bucket->catalog);
	if (bucket->owns_client)
		s3_client_close(bucket->client);
	mem_free(bucket);
}

const struct bucket_index *
place_bucket_index(const struct survey_backup *backup)
{
	const struct place *place = backup->place;

	return &place->bucket->catalog.indexes[backup - place->backups];
}

enum status
place_bucket_continues(const struct branch *branch,
    const struct archive_backup *backup, bool *out, struct error *err)
{
	enum status status = timeline_match_continues(
	    &find_store(branch->place->bucket, branch->store_id)->timelines,
	    branch->remote, backup, out, err);

	/* If a piece is unreadable, the download will say so. */
	if (status != STATUS_INVALID && status != STATUS_VERSION)
		return status;
	*out = true;
	return STATUS_OK;
}

enum status
place_bucket_last_record(
    const struct branch *branch, struct record_summary *out, struct error *err)
{
	const struct archive_piece *head = &branch->remote->head;
	struct piece_content content = {0};
	enum status status = STATUS_OK;

	if (branch->head.is_recorded)
		status =
		    bucket_timeline_get(branch->remote, head, &content, err);
	*out = (struct record_summary){.last_position = head->last_position,
	    .stamp_ms = content.last_stamp_ms};
	buffer_deinit(&content.bytes);
	return status;
}

enum status
place_bucket_reach(const struct branch *branch,
    const struct survey_backup *backup, struct bucket_reach *out,
    struct error *err)
{
	return bucket_archive_reach_along(
	    &find_store(branch->place->bucket, branch->store_id)->scan,
	    branch->remote, &backup->position, out, err);
}

enum status
place_bucket_check(
    const struct survey_backup *backup, struct error *loss, struct error *err)
{
	const struct bucket_place *bucket = backup->place->bucket;
	struct bucket_store *store = find_store(bucket, backup->entry.store_id);

	if (!store->has_files &&
	    bucket_catalog_list_files(
		bucket->client, store->id, &store->files, err) != STATUS_OK)
		return err->code;
	store->has_files = true;
	loss->code = bucket_catalog_check_files(
	    place_bucket_index(backup), &store->files, loss);
	return STATUS_OK;
}
