#include "kvctl/backup/restore/survey_sets.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/cli/field.h"
#include "kvctl/backup/backup_sets.h"

/* Writes the path by which a record names the backup; `url` is its place's. */
static void
locate_backup(const struct survey_backup *backup, const char *url,
    char out[PATH_BYTES_MAX])
{
	char key[S3_KEY_BYTES_MAX];

	if (backup->place->bucket != NULL)
		bucket_key(key, backup->entry.store_id, BUCKET_BACKUPS,
		    backup->entry.name);
	path_join(
	    out, url, backup->place->bucket != NULL ? key : backup->entry.name);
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

			locate_backup(&place->backups[k], place->url, path);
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

static bool
is_unreadable(enum status status)
{
	return status == STATUS_CORRUPT || status == STATUS_VERSION ||
	    status == STATUS_NOT_FOUND;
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
		if (is_unreadable(status)) {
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

static void
mark_members(const struct place *place, unsigned number, const json_t *record,
    bool *is_member)
{
	const json_t *shards = json_object_get(record, "shards");
	char folder[PATH_BYTES_MAX];

	snprintf(folder, sizeof(folder), SHARD_DIRECTORY_PREFIX "%u", number);
	for (size_t i = 0; i < place->backup_count; i++) {
		char path[PATH_BYTES_MAX];

		locate_backup(&place->backups[i], folder, path);
		for (size_t k = 0; k < json_array_size(shards); k++)
			is_member[i] |=
			    field_is(json_array_get(shards, k), "backup", path);
	}
}

/* `root` is the place's path, and is cut to that of its parent. */
static enum status
find_members_beside(const struct place *place, char *root, uint64_t timeout_ms,
    bool *is_member, struct error *err)
{
	struct backup_sets sets;
	enum status status;
	size_t root_size;
	unsigned number = survey_url_shard(root, &root_size);

	if (number == 0 || strchr(root + root_size + 1, '/') != NULL)
		return STATUS_OK;
	root[root_size] = '\0';
	status = backup_sets_open(root, timeout_ms, &sets, err);
	/* A shard's own credentials may be limited to its prefix. */
	if (status == STATUS_INVALID)
		status = STATUS_OK;
	for (size_t i = 0; status == STATUS_OK && i < sets.list.count; i++) {
		json_t *record;

		status = backup_sets_read(
		    &sets, sets.list.backups[i].name, &record, err);
		if (status == STATUS_OK)
			mark_members(place, number, record, is_member);
		else if (is_unreadable(status))
			status = STATUS_OK;
		json_decref(record);
	}
	backup_sets_close(&sets);
	return status;
}

enum status
survey_sets_find_members(const struct place *place, uint64_t timeout_ms,
    bool *is_member, struct error *err)
{
	const bool is_relative = !s3_is_url(place->url) && place->url[0] != '/';
	char path[PATH_MAX];

	/* The folder shard-N may be a link, or the target of one. */
	snprintf(
	    path, sizeof(path), "%s%s", is_relative ? "./" : "", place->url);
	while (strlen(path) > 1 && path_ends_with(path, "/"))
		path[strlen(path) - 1] = '\0';
	if (find_members_beside(place, path, timeout_ms, is_member, err) !=
	    STATUS_OK)
		return err->code;
	if (s3_is_url(place->url))
		return STATUS_OK;
	if (realpath(place->url, path) == NULL)
		return error_set_errno(
		    err, errno, "resolve %.150s", place->url);
	return find_members_beside(place, path, timeout_ms, is_member, err);
}
