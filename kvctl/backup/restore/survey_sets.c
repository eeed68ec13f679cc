#include "kvctl/backup/restore/survey_sets.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/cli/field.h"
#include "kvctl/backup/backup_sets.h"

/* Writes the path by which a set's record names the backup. */
static void
locate_backup(const struct survey_backup *backup, char out[PATH_BYTES_MAX])
{
	char key[S3_KEY_BYTES_MAX];

	if (backup->place->bucket != NULL)
		bucket_key(key, backup->entry.store_id, BUCKET_BACKUPS,
		    backup->entry.name);
	path_join(out, backup->place->url,
	    backup->place->bucket != NULL ? key : backup->entry.name);
}

static const struct survey_backup *
find_backup(const struct survey *survey, const char *wanted)
{
	for (size_t i = 0; i < survey->place_count; i++) {
		const struct place *place = survey->places[i];

		for (size_t k = 0; survey_url_is_in(wanted, place->url) &&
		     k < place->backup_count;
		     k++) {
			char path[PATH_BYTES_MAX];

			locate_backup(&place->backups[k], path);
			if (strcmp(path, wanted) == 0)
				return &place->backups[k];
		}
	}
	return NULL;
}

static void
fill_set(
    const struct survey *survey, const json_t *record, struct survey_set *set)
{
	const json_t *shards = json_object_get(record, "shards");

	set->shard_count = json_array_size(shards);
	set->shards = mem_new_array(set->shard_count, sizeof(*set->shards));
	for (size_t i = 0; i < set->shard_count; i++) {
		const json_t *row = json_array_get(shards, i);
		char path[PATH_BYTES_MAX];

		path_join(path, set->url, field_text(row, "backup"));
		set->shards[i] = (struct set_shard){
		    .number = (unsigned)field_number(row, "shard"),
		    .backup = find_backup(survey, path)};
	}
}

/* In a download of an encrypted bucket, the records are encrypted too. */
static bool
is_download(const struct survey *survey, const char *url)
{
	for (size_t i = 0; i < survey->place_count; i++)
		if (survey->places[i]->is_download &&
		    survey_url_is_in(survey->places[i]->url, url))
			return true;
	return false;
}

enum status
survey_sets_add(struct survey *survey, const char *url, uint64_t timeout_ms,
    struct error *err)
{
	struct backup_sets sets;
	enum status status = backup_sets_open(url, timeout_ms, &sets, err);

	if (status == STATUS_OK && is_download(survey, url))
		status = s3_client_open_directory(url, &sets.client, err);
	for (size_t i = 0; status == STATUS_OK && i < sets.list.count; i++) {
		struct survey_set set = {0};

		snprintf(set.url, sizeof(set.url), "%s", url);
		memcpy(set.name, sets.list.backups[i].name, sizeof(set.name));
		status = backup_sets_read(&sets, set.name, &set.record, err);
		if (status == STATUS_OK)
			fill_set(survey, set.record, &set);
		/* One unreadable record does not hide the other sets. */
		if (status == STATUS_CORRUPT || status == STATUS_VERSION ||
		    status == STATUS_NOT_FOUND) {
			(void)error_copy(&set.problem, err);
			status = STATUS_OK;
		}
		survey->sets =
		    array_grow(survey->sets, survey->set_count, sizeof(set));
		survey->sets[survey->set_count++] = set;
	}
	backup_sets_close(&sets);
	return status;
}

enum status
survey_sets_check(const struct survey *survey, const struct survey_set *set,
    struct error *loss, struct error *err)
{
	(void)error_copy(loss, &set->problem);
	for (size_t i = 0; loss->code == STATUS_OK && i < set->shard_count;
	     i++) {
		const struct survey_backup *backup = set->shards[i].backup;

		if (backup == NULL)
			error_set(
			    loss, STATUS_NOT_FOUND, "its backup is missing");
		else if (survey_check(survey, backup, loss, err) != STATUS_OK)
			return err->code;
		if (loss->code != STATUS_OK)
			error_wrap(loss, "shard %u", set->shards[i].number);
	}
	return STATUS_OK;
}
