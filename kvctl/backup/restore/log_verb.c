/*
 * kvctl backup log. A bucket's archive and manifests are first downloaded into
 * a scratch directory, which then looks like a local directory of backups.
 */
#include <string.h>

#include "common/os/file_tree.h"
#include "kvctl/backup/backup_archive.h"
#include "kvctl/backup/bucket/bucket_download.h"
#include "kvctl/backup/bucket/bucket_meter.h"
#include "kvctl/cli/temporary_file.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/restore_plan.h"
#include "kvctl/backup/restore/survey_read.h"
#include "storaged/archive/archive_folder.h"

/* The log resumes at a later backup after a gap, so it needs all manifests. */
static enum status
download_manifests(const struct survey_backup *chosen, const char *scratch,
    const struct survey_backup **oldest, struct error *err)
{
	const struct place *place = chosen->place;

	*oldest = chosen;
	for (size_t i = place->backup_count; i-- > 0;) {
		const struct survey_backup *backup = &place->backups[i];
		char path[PATH_BYTES_MAX];

		if (backup->problem.code != STATUS_OK ||
		    memcmp(backup->entry.store_id, chosen->entry.store_id,
			STORE_ID_BYTES) != 0)
			continue;
		*oldest = backup;
		path_join(path, scratch, backup->entry.name);
		if (bucket_download_backup(place->bucket->client,
			&(struct bucket_download){
			    .index = place_bucket_index(backup),
			    .scope = BUCKET_DOWNLOAD_NO_TABLES,
			    .directory = path},
			err) != STATUS_OK)
			return err->code;
	}
	return error_copy(err, &chosen->problem);
}

static enum status
download_archive(const struct survey_backup *oldest, const char *timeline,
    const char *scratch, struct error *err)
{
	struct bucket_meter meter = {.verb = "downloading the archive"};
	struct s3_client *client = oldest->place->bucket->client;
	char directory[PATH_BYTES_MAX];
	enum status status;

	path_join(directory, scratch, ARCHIVE_NAME);
	if (error_copy(err, &oldest->place->archive_problem) != STATUS_OK ||
	    directory_create(file_system_real(), directory, 0700, err) !=
		STATUS_OK)
		return err->code;
	bucket_meter_start(&meter, client);
	status = bucket_archive_download_all(
	    client, &oldest->position, timeline, directory, err);
	bucket_meter_stop(&meter);
	return status;
}

static enum exit_code
log_bucket(const struct kvctl *kvctl, const struct survey_backup *chosen)
{
	const char *archive = kvctl->arguments->options[OPTION_ARCHIVE];
	bool is_local = archive != NULL && path_exists(archive);
	const struct survey_backup *oldest;
	char scratch[PATH_BYTES_MAX];
	enum exit_code code;
	struct error err;

	kvctl_catch_signals();
	if (temporary_directory_create(scratch, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (download_manifests(chosen, scratch, &oldest, &err) == STATUS_OK &&
	    (is_local ||
		download_archive(oldest, archive, scratch, &err) == STATUS_OK))
		code = backup_archive_log(
		    kvctl, scratch, is_local ? archive : NULL);
	else
		code = kvctl_refuse(&err);
	if (file_tree_remove(scratch, &err) != STATUS_OK)
		kvctl_note("%s", err.text);
	return code;
}

static enum exit_code
log_survey(const struct kvctl *kvctl, struct survey *survey)
{
	const char *archive = kvctl->arguments->options[OPTION_ARCHIVE];
	const struct restore_request request = {.url = survey->url,
	    .name = survey->name[0] != '\0' ? survey->name : NULL,
	    .accepts_fork = true,
	    .avoids_downloads = true};
	struct restore_plan plan;
	enum exit_code code;
	struct error err;

	/* The log of a directory covers all of its stores. */
	if (!s3_is_url(survey->url) &&
	    (survey->place_count == 0 ||
		(survey->places[0]->bucket == NULL &&
		    survey_has_own_place(survey))))
		return backup_archive_log(kvctl, kvctl->words[0], archive);
	if (restore_plan_make(survey, &request, &plan, &err) != STATUS_OK &&
	    !plan.needs_choice)
		code = kvctl_refuse(&err);
	else if (plan.needs_choice || plan.is_deployment)
		code = kvctl_say(EXIT_REFUSED,
		    "%s has backups of several stores; use the place of one, "
		    "or append its store_id from kvctl backup list -o json",
		    survey->url);
	else if (plan.sources->backup->place->bucket != NULL)
		code = log_bucket(kvctl, plan.sources->backup);
	else
		code = backup_archive_log(
		    kvctl, plan.sources->backup->place->url, archive);
	restore_plan_deinit(&plan);
	return code;
}

enum exit_code
kvctl_backup_log(const struct kvctl *kvctl)
{
	const struct survey_options options = {.url = kvctl->words[0],
	    .depth = SURVEY_NEAREST,
	    .timeout_ms = kvctl->timeout_ms};
	struct survey survey;
	enum exit_code code;
	struct error err;

	if (!s3_is_url(options.url) &&
	    strlen(options.url) > BACKUP_FOLDER_BYTES_MAX)
		return EXIT_MISUSED;
	code = survey_read(&options, &survey, &err) == STATUS_OK
	    ? log_survey(kvctl, &survey)
	    : kvctl_refuse(&err);
	survey_close(&survey);
	return code;
}
