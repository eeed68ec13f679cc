/* The kvctl verbs that create, list and prune backups. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "frontend/kvctl/backup/backup_tracking.h"
#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/backup/backup_archive.h"
#include "frontend/kvctl/backup/backup_bucket.h"
#include "frontend/kvctl/backup/backup_bucket_restore.h"
#include "frontend/kvctl/backup/backup_options.h"
#include "frontend/kvctl/backup/backup_keys.h"
#include "frontend/kvctl/backup/backup_report.h"
#include "frontend/kvctl/backup/backup_create.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/shard/local_shard.h"
#include "frontend/kvctl/s3/s3_client.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/backup/pace.h"

static enum status
create_backup(const struct kvctl *kvctl, const char *data_directory,
    const struct pace *pace, struct backup_target_file *record,
    struct error *err)
{
	struct backup_source source = {.data_directory = data_directory,
	    .checkpoint_timeout_ms = kvctl->timeout_ms};
	enum status status;

	if (backup_source_open(kvctl, &source, err) != STATUS_OK)
		return err->code;
	local_shard_note_backup(kvctl);
	status = backup_create_from(kvctl, &source, pace->bytes_per_s, err);
	if (status == STATUS_OK) {
		backup_tracking_record_backup(record, &source);
		status = backup_source_note(&source, err);
	}
	backup_source_close(&source);
	return status;
}

enum exit_code
kvctl_backup_create(const struct kvctl *kvctl)
{
	bool is_stream = strcmp(kvctl->words[0], "-") == 0;
	struct backup_target_file *record = NULL;
	char target[BACKUP_TARGET_NAME_BYTES];
	char data_directory[PATH_BYTES_MAX];
	struct pace pace = {0};
	uint64_t every_ms = 0;
	struct error err;
	enum status status;

	if (is_stream && isatty(STDOUT_FILENO))
		return kvctl_say(EXIT_MISUSED,
		    "refusing to write a tar archive to a terminal; use kvctl "
		    "backup create - > store.tar");
	if (backup_tracking_parse_every(kvctl, &every_ms, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (backup_folder_check_path(kvctl->words[0], &err) != STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE, &pace.bytes_per_s,
		&err) != STATUS_OK ||
	    backup_source_find_data(kvctl, data_directory, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (!is_stream && !arguments_has(kvctl->arguments, OPTION_UNTRACKED)) {
		if (backup_tracking_name(kvctl->words[0], target, &err) !=
		    STATUS_OK)
			return kvctl_refuse(&err);
		record = backup_tracking_open(
		    data_directory, target, every_ms / 1000);
	}
	status = create_backup(kvctl, data_directory, &pace, record, &err);
	if (status != STATUS_OK)
		backup_tracking_record_failure(record, data_directory, &err);
	backup_target_file_close(record);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

static enum status
print_backup(
    const struct kvctl *kvctl, const struct backup *backup, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct backup_size size;
	struct error loss;

	path_join(path, kvctl->words[0], backup->name);
	if (backup_measure(path, &size, err) != STATUS_OK)
		return err->code;
	backup_report_row(kvctl, backup, &size,
	    backup_check_present(path, &loss) == STATUS_OK ? NULL : &loss);
	return STATUS_OK;
}

static void
note_closed(const struct kvctl *kvctl, const struct backup *backup)
{
	struct error err;

	(void)backup_refuse_closed(kvctl->words[0], backup, &err);
	(void)kvctl_say(EXIT_DONE, "note: %s", err.text);
}

enum exit_code
kvctl_backup_list(const struct kvctl *kvctl)
{
	struct backup_list list;
	struct error err;
	enum status status = backup_folder_check_path(kvctl->words[0], &err);

	if (arguments_has(kvctl->arguments, OPTION_KEYS))
		return backup_keys_list(kvctl);
	if (s3_is_url(kvctl->words[0]))
		return backup_bucket_list(kvctl);
	if (status != STATUS_OK ||
	    backup_list_read(kvctl->words[0], &list, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	backup_report_heading(kvctl, &list);
	for (size_t i = 0; i < list.count && status == STATUS_OK; i++)
		if (list.backups[i].is_closed)
			note_closed(kvctl, &list.backups[i]);
		else
			status = print_backup(kvctl, &list.backups[i], &err);
	if (status == STATUS_OK && !kvctl->is_json)
		status = backup_archive_print(kvctl, &list, &err);
	backup_list_deinit(&list);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

/* The time is read once, so that the check and the removal agree. */
struct policy {
	struct backup_retention retention;
	uint64_t now_s;
};

static bool
is_kept(const struct backup_list *list, const struct backup *backup,
    const struct policy *policy)
{
	return backup_retention_keeps(
	    &policy->retention, list, backup, policy->now_s);
}

/* Whether older backups of its store go, and `backup` is the newest. */
static bool
replaces_others(const struct backup_list *list, const struct backup *backup,
    const struct policy *policy)
{
	if (backup->is_closed ||
	    backup != backup_list_current(list, backup->store_id))
		return false;
	for (const struct backup *older = list->backups; older < backup;
	     older++)
		if (!older->is_closed &&
		    memcmp(older->store_id, backup->store_id, STORE_ID_BYTES) ==
			0 &&
		    !is_kept(list, older, policy))
			return true;
	return false;
}

/* An older backup may be the last intact one. */
static enum status
check_newest(const char *folder, const struct backup_list *list,
    const struct policy *policy, struct error *err)
{
	static const uint8_t unknown_store[STORE_ID_BYTES];

	for (size_t i = 0; i < list->count; i++) {
		const struct backup *backup = &list->backups[i];
		char path[PATH_BYTES_MAX];

		path_join(path, folder, backup->name);
		if (memcmp(backup->store_id, unknown_store, STORE_ID_BYTES) !=
			0 &&
		    replaces_others(list, backup, policy) &&
		    (backup_check(path, BACKUP_CHECK_ALL, err) != STATUS_OK ||
			backup_check_present(path, err) != STATUS_OK))
			return error_wrap(err,
			    "nothing was removed, because the newest backup "
			    "failed verification");
	}
	return STATUS_OK;
}

/* Those that root has made and that are closed to us are left, and named. */
static enum status
prune_backups(const struct kvctl *kvctl, const struct backup_list *list,
    const struct policy *policy, bool *has_left, struct error *err)
{
	*has_left = false;
	if (check_newest(kvctl->words[0], list, policy, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < list->count; i++) {
		const struct backup *backup = &list->backups[i];

		if (is_kept(list, backup, policy))
			continue;
		if (backup->is_closed) {
			/* Other nodes' users may have theirs there. */
			if (backup->owner == 0) {
				note_closed(kvctl, backup);
				*has_left = true;
			}
			continue;
		}
		if (backup_remove(kvctl->words[0], backup, err) != STATUS_OK)
			return err->code;
		if (!kvctl->is_json)
			printf("removed %s\n", backup->name);
	}
	return STATUS_OK;
}

enum exit_code
kvctl_backup_prune(const struct kvctl *kvctl)
{
	const char *folder = kvctl->words[0];
	struct backup_list list;
	struct error err;
	enum status status;
	struct policy policy = {.now_s = clock_wall_ms(&clock_system) / 1000};
	bool has_left;

	if (backup_options_retention(
		kvctl->arguments, &policy.retention, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	if (policy.retention.count == 0 && policy.retention.period_s == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--keep N or --keep-for TIME is required: the number of "
		    "newest backups to keep, or a duration such as 14d");
	if (s3_is_url(folder))
		return backup_bucket_prune(kvctl, &policy.retention);
	if (backup_folder_check_path(folder, &err) != STATUS_OK ||
	    backup_folder_give(folder, &err) != STATUS_OK ||
	    backup_drafts_clear(folder, &err) != STATUS_OK ||
	    backup_list_read(folder, &list, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	status = prune_backups(kvctl, &list, &policy, &has_left, &err);
	backup_list_deinit(&list);
	if (status == STATUS_OK)
		status = backup_archive_prune(kvctl, &err);
	if (status != STATUS_OK)
		return kvctl_refuse(&err);
	return has_left ? EXIT_REFUSED : EXIT_DONE;
}

enum exit_code
kvctl_backup_log(const struct kvctl *kvctl)
{
	return s3_is_url(kvctl->words[0]) ? backup_bucket_log(kvctl)
					  : backup_archive_log(kvctl);
}
