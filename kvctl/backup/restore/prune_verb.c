#include "kvctl/backup/restore/prune_verb.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/backup_archive.h"
#include "kvctl/backup/backup_options.h"
#include "kvctl/backup/bucket/bucket_prune.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/place_local.h"
#include "kvctl/backup/restore/prune_spare.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_check.h"

/* Sets *out to a flag for each backup of the place, also after a failure. */
static enum status
decide(struct survey *survey, const struct place *place,
    const struct backup_retention *retention, bool **out, struct error *err)
{
	struct buffer notes = {0};
	enum status status;

	*out = mem_new_array(place->backup_count, sizeof(bool));
	status =
	    prune_spare_decide(survey, place, retention, *out, &notes, err);
	kvctl_say_notes(buffer_slice(&notes));
	buffer_deinit(&notes);
	/* The archive may show that another history needs a backup. */
	for (size_t i = 0; status == STATUS_OK && i < place->backup_count; i++)
		if (!(*out)[i] && place->bucket != NULL &&
		    place->archive_problem.code != STATUS_NOT_FOUND)
			status = error_copy(err, &place->archive_problem);
	return status;
}

/* Returns the newest backup of a store that is not stale, if it has one. */
static const struct survey_backup *
find_current(const struct survey_backup *any)
{
	const struct place *place = any->place;
	const struct survey_backup *current = NULL;

	for (size_t i = 0; i < place->backup_count; i++) {
		const struct backup *entry = &place->backups[i].entry;

		if (memcmp(entry->store_id, any->entry.store_id,
			STORE_ID_BYTES) == 0 &&
		    (current == NULL || current->entry.is_stale ||
			!entry->is_stale))
			current = &place->backups[i];
	}
	return current;
}

enum status
prune_verb_bucket(const struct kvctl *kvctl, struct survey *survey,
    const struct place *place, const struct backup_retention *retention,
    struct error *err)
{
	struct backup_list surplus = {
	    .backups =
		mem_new_array(place->backup_count, sizeof(struct backup))};
	bool *is_kept;
	enum status status = decide(survey, place, retention, &is_kept, err);
	size_t count = status == STATUS_OK ? place->backup_count : 0;

	for (size_t i = 0; i < count; i++)
		if (!is_kept[i])
			surplus.backups[surplus.count++] =
			    place->backups[i].entry;
	/* One store's damage does not keep the others from being pruned. */
	for (size_t i = 0; i < count; i++) {
		const struct survey_backup *backup = &place->backups[i];
		struct error failure;

		if (backup != find_current(backup) ||
		    bucket_prune_store(place->bucket->client,
			backup->entry.store_id, &surplus, kvctl->is_json,
			&failure) == STATUS_OK)
			continue;
		if (status != STATUS_OK)
			(void)kvctl_refuse(err);
		status = error_copy(err, &failure);
	}
	backup_list_deinit(&surplus);
	mem_free(is_kept);
	return status;
}

/* An older backup may be the last intact one. */
static enum status
check_newest(const struct place *place, const bool *is_kept, struct error *err)
{
	static const uint8_t unknown_store[STORE_ID_BYTES];

	for (size_t i = 0; i < place->backup_count; i++) {
		const struct survey_backup *backup = &place->backups[i];
		char path[PATH_BYTES_MAX];
		bool replaces = false;

		for (size_t k = 0; k < i; k++)
			replaces |= !is_kept[k] &&
			    find_current(&place->backups[k]) == backup;
		place_local_path(backup, path);
		if (replaces &&
		    memcmp(backup->entry.store_id, unknown_store,
			STORE_ID_BYTES) != 0 &&
		    (backup_check(path, BACKUP_CHECK_ALL, err) != STATUS_OK ||
			backup_check_present(path, err) != STATUS_OK))
			return error_wrap(err,
			    "nothing was removed, because the newest backup "
			    "failed verification");
	}
	return STATUS_OK;
}

/* Backups of root that the user may not access are left, and are named. */
static enum status
prune_directory(const struct kvctl *kvctl, struct survey *survey,
    const struct backup_retention *retention, bool *has_left, struct error *err)
{
	const struct place *place = survey->places[0];
	bool *is_kept;
	enum status status = decide(survey, place, retention, &is_kept, err);

	if (status == STATUS_OK)
		status = check_newest(place, is_kept, err);
	for (size_t i = 0; status == STATUS_OK && i < place->backup_count;
	     i++) {
		const struct survey_backup *backup = &place->backups[i];

		/* Other nodes' users may have theirs there. */
		if (is_kept[i] ||
		    (backup->entry.is_closed && backup->entry.owner != 0))
			continue;
		if (backup->entry.is_closed) {
			kvctl_note("%s", backup->problem.text);
			*has_left = true;
			continue;
		}
		status = backup_remove(place->url, &backup->entry, err);
		if (status == STATUS_OK && !kvctl->is_json)
			printf("removed %s\n", backup->entry.name);
	}
	mem_free(is_kept);
	return status;
}

static enum exit_code
run_in_directory(
    const struct kvctl *kvctl, const struct backup_retention *retention)
{
	const char *folder = kvctl->words[0];
	struct survey survey;
	bool has_left = false;
	enum status status;
	struct error err;

	if (backup_folder_check_path(folder, &err) != STATUS_OK ||
	    backup_folder_give(folder, &err) != STATUS_OK ||
	    backup_drafts_clear(folder, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	survey_begin(&survey);
	status = place_local_add(
	    &survey, folder, kvctl->arguments->options[OPTION_ARCHIVE], &err);
	if (status == STATUS_OK && survey.place_count > 0)
		status =
		    prune_directory(kvctl, &survey, retention, &has_left, &err);
	else if (status == STATUS_OK)
		kvctl_note("%s itself contains no backup, and prune does not "
			   "look beneath it",
		    folder);
	survey_close(&survey);
	if (status != STATUS_OK ||
	    backup_archive_prune(kvctl, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return has_left ? EXIT_REFUSED : EXIT_DONE;
}

static enum exit_code
run_in_bucket(
    const struct kvctl *kvctl, const struct backup_retention *retention)
{
	const struct survey_options options = {
	    .url = kvctl->words[0], .timeout_ms = kvctl->timeout_ms};
	enum status status;
	struct survey survey;
	struct error err;

	if (arguments_has(kvctl->arguments, OPTION_ARCHIVE))
		return kvctl_say(EXIT_REFUSED,
		    "with a bucket, only restore and log accept --archive");
	status = survey_read(&options, &survey, &err);
	if (status == STATUS_OK && survey.name[0] != '\0')
		status = error_set(&err, STATUS_INVALID,
		    "the URL names one backup; use s3://BUCKET/PREFIX");
	/* A mistyped prefix looks like an empty one. */
	if (status == STATUS_OK && survey.place_count == 0)
		status = error_set(&err, STATUS_NOT_FOUND,
		    "%.180s contains no backup; check the prefix", options.url);
	if (status == STATUS_OK)
		status = prune_verb_bucket(
		    kvctl, &survey, survey.places[0], retention, &err);
	survey_close(&survey);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

enum exit_code
kvctl_backup_prune(const struct kvctl *kvctl)
{
	struct backup_retention retention;
	struct error err;

	if (backup_options_retention(kvctl->arguments, &retention, &err) !=
	    STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (retention.count == 0 && retention.period_s == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--keep N or --keep-for TIME is required: the number of "
		    "newest backups to keep, or a duration such as 14d");
	return s3_is_url(kvctl->words[0]) ? run_in_bucket(kvctl, &retention)
					  : run_in_directory(kvctl, &retention);
}
