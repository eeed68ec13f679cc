#include "kvctl/backup/restore/prune_verb.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/file_tree.h"
#include "kvctl/backup/backup_archive.h"
#include "kvctl/backup/backup_options.h"
#include "kvctl/backup/bucket/bucket_prune.h"
#include "kvctl/backup/bucket/bucket_timelines.h"
#include "kvctl/backup/bucket/timeline_prune.h"
#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/place_local.h"
#include "kvctl/backup/restore/prune_spare.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/backup/restore/survey_sets.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/backup/backup_check.h"

/* Without one shard's backup, those of the other shards restore nothing. */
static enum status
spare_sets(const struct kvctl *kvctl, const struct place *place,
    struct prune_verdict *verdicts, struct error *err)
{
	bool *is_member = mem_new_array(place->backup_count, sizeof(bool));
	enum status status =
	    survey_sets_find_members(place, kvctl->timeout_ms, is_member, err);
	size_t count = 0;

	for (size_t i = 0; i < place->backup_count; i++) {
		count += is_member[i] && !verdicts[i].is_kept;
		verdicts[i].is_kept |= is_member[i];
	}
	mem_free(is_member);
	if (count > 0)
		kvctl_note("keeping %zu more, because backups of all shards "
			   "need them; kvctl shard backup --keep prunes those",
		    count);
	return status;
}

/* Sets *out to a verdict for each backup of the place, also after a failure. */
static enum status
decide(const struct kvctl *kvctl, struct survey *survey,
    const struct place *place, const struct backup_retention *retention,
    struct prune_verdict **out, struct error *err)
{
	struct buffer notes = {0};
	enum status status;

	*out = mem_new_array(place->backup_count, sizeof(**out));
	status =
	    prune_spare_decide(survey, place, retention, *out, &notes, err);
	kvctl_say_notes(buffer_slice(&notes));
	buffer_deinit(&notes);
	if (status == STATUS_OK)
		status = spare_sets(kvctl, place, *out, err);
	/* The archive may show that another history needs a backup. */
	for (size_t i = 0; status == STATUS_OK && i < place->backup_count; i++)
		if (!(*out)[i].is_kept && place->bucket != NULL &&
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

/*
 * Returns the branch's oldest kept backup, if the branch loses an earlier one
 * while its store keeps one, which is then a rival's.
 */
static const struct survey_backup *
find_new_start(
    const struct branch *branch, const struct prune_verdict *verdicts)
{
	const struct place *place = branch->place;
	bool keeps_earlier = false;
	bool loses_earlier = false;

	for (size_t i = 0; i < place->backup_count; i++) {
		const struct survey_backup *backup = &place->backups[i];

		if (backup->branch != branch)
			keeps_earlier |= verdicts[i].is_kept &&
			    history_is_same_store(backup->branch, branch);
		else if (!verdicts[i].is_kept)
			loses_earlier |= !backup->entry.is_stale;
		else
			return keeps_earlier && loses_earlier &&
				backup->problem.code == STATUS_OK
			    ? backup
			    : NULL;
	}
	return NULL;
}

/*
 * An archive is pruned up to its store's oldest backup. An ended rival keeps
 * that one, so the active timelines would grow without a limit.
 */
static enum status
prune_beside_rivals(const struct kvctl *kvctl, const struct survey *survey,
    const struct prune_verdict *verdicts, struct error *err)
{
	enum status status = STATUS_OK;
	size_t count = 0;

	for (size_t i = 0; status == STATUS_OK && i < survey->branches.count;
	     i++) {
		const struct branch *branch = survey->branches.branches[i];
		const struct survey_backup *start =
		    find_new_start(branch, verdicts);

		if (start != NULL && branch->remote != NULL)
			status = timeline_prune_before(branch->remote,
			    bucket_timeline_position(
				branch->remote, &start->position),
			    &count, err);
		else if (start != NULL && branch->local != NULL)
			status = archive_prune_timeline(branch->local,
			    &start->position,
			    u64_min(start->entry.made_s * 1000, survey->now_ms),
			    &count, err);
	}
	if (count > 0 && !kvctl->is_json)
		printf("removed %zu archive segments\n", count);
	return status;
}

enum status
prune_verb_bucket(const struct kvctl *kvctl, struct survey *survey,
    const struct place *place, const struct backup_retention *retention,
    struct error *err)
{
	struct backup_list surplus = {
	    .backups =
		mem_new_array(place->backup_count, sizeof(struct backup))};
	struct prune_verdict *verdicts;
	enum status status =
	    decide(kvctl, survey, place, retention, &verdicts, err);
	size_t count = status == STATUS_OK ? place->backup_count : 0;

	for (size_t i = 0; i < count; i++)
		if (!verdicts[i].is_kept)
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
	if (status == STATUS_OK)
		status = prune_beside_rivals(kvctl, survey, verdicts, err);
	mem_free(verdicts);
	return status;
}

/* An older backup may be the last intact one. */
static enum status
check_newest(const struct place *place, const struct prune_verdict *verdicts,
    struct error *err)
{
	static const uint8_t unknown_store[STORE_ID_BYTES];

	for (size_t i = 0; i < place->backup_count; i++) {
		const struct survey_backup *backup = &place->backups[i];
		char path[PATH_BYTES_MAX];

		place_local_path(backup, path);
		if (verdicts[i].is_replacement &&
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

static enum status
drop_branch(
    const struct kvctl *kvctl, const struct branch *branch, struct error *err)
{
	const struct place *place = branch->place;
	enum status status = STATUS_OK;
	size_t count = 0;

	/* The timeline goes first: only its store's backups lead to it. */
	if (branch->remote != NULL)
		status = timeline_prune_before(
		    branch->remote, TIMELINE_UNNEEDED, &count, err);
	else if (branch->local != NULL)
		status = file_tree_remove(branch->local->path, err);
	if (status == STATUS_OK && branch_has_archive(branch) &&
	    !kvctl->is_json)
		printf("removed timeline %s\n", branch->timeline);
	for (size_t i = 0; status == STATUS_OK && i < place->backup_count;
	     i++) {
		const struct backup *entry = &place->backups[i].entry;

		if (place->backups[i].branch != branch)
			continue;
		status = place->bucket != NULL
		    ? bucket_prune_backup(
			  place->bucket->client, entry, true, err)
		    : backup_remove(place->url, entry, err);
		if (status == STATUS_OK && !kvctl->is_json)
			printf("removed %s\n", entry->name);
	}
	return status;
}

/* Removes the history that --drop names. The survey has one place. */
static enum status
drop_history(
    const struct kvctl *kvctl, const struct survey *survey, struct error *err)
{
	const struct error *problem = &survey->places[0]->archive_problem;
	struct branch_list dropped = {0};
	enum status status = problem->code != STATUS_NOT_FOUND
	    ? error_copy(err, problem)
	    : STATUS_OK;

	if (status == STATUS_OK)
		status = prune_spare_find_dropped(survey,
		    kvctl->arguments->options[OPTION_DROP], &dropped, err);
	/* The tip goes last, so that an interrupted run can be repeated. */
	for (size_t i = dropped.count; status == STATUS_OK && i-- > 0;)
		status = drop_branch(kvctl, dropped.branches[i], err);
	branch_list_deinit(&dropped);
	return status;
}

/* Backups of root that the user may not access are left, and are named. */
static enum status
prune_directory(const struct kvctl *kvctl, struct survey *survey,
    const struct backup_retention *retention, bool *has_left, struct error *err)
{
	const struct place *place = survey->places[0];
	struct prune_verdict *verdicts;
	enum status status =
	    decide(kvctl, survey, place, retention, &verdicts, err);

	if (status == STATUS_OK)
		status = check_newest(place, verdicts, err);
	for (size_t i = 0; status == STATUS_OK && i < place->backup_count;
	     i++) {
		const struct survey_backup *backup = &place->backups[i];

		/* Other nodes' users may have theirs there. */
		if (verdicts[i].is_kept ||
		    (backup->entry.is_closed && backup->entry.owner != 0))
			continue;
		if (backup->entry.is_closed) {
			(void)kvctl_refuse(&backup->problem);
			*has_left = true;
			continue;
		}
		status = backup_remove(place->url, &backup->entry, err);
		if (status == STATUS_OK && !kvctl->is_json)
			printf("removed %s\n", backup->entry.name);
	}
	if (status == STATUS_OK)
		status = prune_beside_rivals(kvctl, survey, verdicts, err);
	mem_free(verdicts);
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
	if (status == STATUS_OK && survey.place_count == 0)
		status = error_set(&err, STATUS_NOT_FOUND,
		    "%.150s itself contains no backup, and prune does not look "
		    "beneath it",
		    folder);
	if (status == STATUS_OK)
		status = retention != NULL ? prune_directory(kvctl, &survey,
						 retention, &has_left, &err)
					   : drop_history(kvctl, &survey, &err);
	survey_close(&survey);
	if (status != STATUS_OK ||
	    (retention != NULL &&
		backup_archive_prune(kvctl, &err) != STATUS_OK))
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
		status = retention != NULL
		    ? prune_verb_bucket(
			  kvctl, &survey, survey.places[0], retention, &err)
		    : drop_history(kvctl, &survey, &err);
	survey_close(&survey);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

enum exit_code
prune_verb_run(
    const struct kvctl *kvctl, const struct backup_retention *retention)
{
	return s3_is_url(kvctl->words[0]) ? run_in_bucket(kvctl, retention)
					  : run_in_directory(kvctl, retention);
}

enum exit_code
kvctl_backup_prune(const struct kvctl *kvctl)
{
	static const enum option of_retention[] = {
	    OPTION_KEEP, OPTION_KEEP_FOR, OPTION_COUNT};
	struct backup_retention retention;
	struct error err;

	if (arguments_has(kvctl->arguments, OPTION_DROP)) {
		enum exit_code code = kvctl_exclude(
		    kvctl, of_retention, "cannot be combined with --drop");

		return code == EXIT_DONE
		    ? kvctl_confirm(kvctl, prune_verb_run(kvctl, NULL))
		    : code;
	}

	if (backup_options_retention(kvctl->arguments, &retention, &err) !=
	    STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (retention.count == 0 && retention.period_s == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--keep N or --keep-for TIME is required: the number of "
		    "newest backups to keep, or a duration such as 14d");
	return kvctl_confirm(kvctl, prune_verb_run(kvctl, &retention));
}
