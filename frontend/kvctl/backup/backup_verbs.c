/* The kvctl verbs that create, manage and use copies of a store. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/backup/backup_archive.h"
#include "frontend/kvctl/backup/backup_bucket.h"
#include "frontend/kvctl/backup/backup_bucket_restore.h"
#include "frontend/kvctl/backup/backup_report.h"
#include "frontend/kvctl/backup/backup_source.h"
#include "frontend/kvctl/backup/backup_tar.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/shard/local_shard.h"
#include "frontend/s3/s3_client.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_copy.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/backup/backup_order.h"
#include "storaged/backup/backup_stream.h"

static enum status
check_path(const char *path, struct error *err)
{
	size_t size = strlen(path);

	if (size == 0 || size > BACKUP_FOLDER_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "\"%.100s\": the path is empty or too long", path);
	return STATUS_OK;
}

/* Copies the checkpoint into a draft, which is to have the name. */
static enum status
fill_draft(struct backup_copy *copy, const char *folder, const char *name,
    struct error *err)
{
	struct backup_list list;
	const struct backup *newest;
	uint8_t store_id[STORE_ID_BYTES];
	char base[PATH_BYTES_MAX];
	enum status status;

	if (store_identity_read(copy->from, store_id, err) != STATUS_OK ||
	    backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	newest = backup_list_newest(&list, store_id);
	if (newest != NULL) {
		path_join(base, folder, newest->name);
		copy->base = base;
	}
	status = backup_order_note(copy->from, name, &list, err);
	if (status == STATUS_OK)
		status = backup_copy_run(copy, err);
	copy->base = NULL;
	backup_list_deinit(&list);
	return status == STATUS_OK
	    ? backup_check(copy->to, BACKUP_CHECK_COPIED, err)
	    : status;
}

/* Two within a second: the later one is called by the next. */
static enum status
begin_draft(const struct backup_source *source, const char *folder,
    struct backup_draft *draft, struct error *err)
{
	char name[BACKUP_NAME_BYTES];
	uint64_t time_ms = source->made_ms;
	enum status status;

	do {
		backup_name(time_ms, name);
		status = backup_draft_begin(draft, folder, name, err);
		time_ms += 1000;
	} while (status == STATUS_CONFLICT);
	return status;
}

/* One that root makes is for the node's user. */
static enum status
prepare_folder(
    const char *folder, const struct backup_source *source, struct error *err)
{
	if (mkdir(folder, 0750) == 0)
		return owner_give(folder, source->checkpoint, err);
	if (errno != EEXIST)
		return error_set_errno(err, errno, "%s", folder);
	return backup_folder_give(folder, err) == STATUS_OK
	    ? backup_drafts_clear(folder, err)
	    : err->code;
}

static enum status
create_in_folder(const struct kvctl *kvctl, const struct backup_source *source,
    const struct pace *pace, struct error *err)
{
	const char *folder = kvctl->words[0];
	struct backup_copy copy = {.from = source->checkpoint,
	    .pace = *pace,
	    .check_table = backup_check_table};
	struct backup_draft draft;

	if (prepare_folder(folder, source, err) != STATUS_OK ||
	    begin_draft(source, folder, &draft, err) != STATUS_OK)
		return err->code;
	copy.to = draft.path;
	if (fill_draft(&copy, folder, strrchr(draft.target, '/') + 1, err) !=
	    STATUS_OK) {
		backup_draft_drop(&draft);
		return err->code;
	}
	if (backup_draft_finish(&draft, err) != STATUS_OK)
		return err->code;
	backup_report_created(kvctl, draft.target, copy.table_count, copy.bytes,
	    copy.copied_bytes);
	return STATUS_OK;
}

static enum status
create_as_stream(const struct backup_source *source, const struct pace *pace,
    struct error *err)
{
	char name[BACKUP_NAME_BYTES];
	const struct backup_stream stream = {
	    .name = name,
	    .time_s = source->made_ms / 1000,
	    .fd = STDOUT_FILENO,
	};
	struct backup_copy copy = {.from = source->checkpoint,
	    .stream = &stream,
	    .pace = *pace,
	    .check_table = backup_check_table};

	backup_name(source->made_ms, name);
	if (backup_check(copy.from, BACKUP_CHECK_MANIFEST, err) != STATUS_OK ||
	    backup_copy_run(&copy, err) != STATUS_OK)
		return error_wrap(err, "the archive is incomplete");
	return STATUS_OK;
}

enum exit_code
kvctl_backup_create(const struct kvctl *kvctl)
{
	bool is_stream = strcmp(kvctl->words[0], "-") == 0;
	struct backup_source source;
	struct pace pace = {0};
	struct error err;
	enum status status;

	if (is_stream && isatty(STDOUT_FILENO))
		return kvctl_say(EXIT_MISUSED,
		    "refusing to write a tar archive to a terminal; use kvctl "
		    "backup create - > store.tar");
	if (check_path(kvctl->words[0], &err) != STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE, &pace.bytes_per_s,
		&err) != STATUS_OK)
		return kvctl_refuse(&err);
	if (backup_source_open(kvctl, &source, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	local_shard_note_backup(kvctl);
	if (is_stream)
		status = create_as_stream(&source, &pace, &err);
	else if (s3_is_url(kvctl->words[0]))
		status = backup_bucket_create(
		    kvctl, &source, pace.bytes_per_s, &err);
	else
		status = create_in_folder(kvctl, &source, &pace, &err);
	if (status == STATUS_OK)
		status = backup_source_note(&source, &err);
	backup_source_close(&source);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}

static enum status
print_backup(
    const struct kvctl *kvctl, const struct backup *backup, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct backup_size size;

	path_join(path, kvctl->words[0], backup->name);
	if (backup_measure(path, &size, err) != STATUS_OK)
		return err->code;
	backup_report_row(kvctl, backup, &size);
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
	enum status status = check_path(kvctl->words[0], &err);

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

/* The backup that a path names: itself, or the newest in a folder. */
static enum status
find_backup(const char *path, char out[PATH_BYTES_MAX], struct error *err)
{
	struct backup_list list;
	const struct backup *newest;

	if (check_path(path, err) != STATUS_OK)
		return err->code;
	if (store_has(path, STORE_IDENTITY_NAME)) {
		snprintf(out, PATH_BYTES_MAX, "%s", path);
		return STATUS_OK;
	}
	if (backup_list_read(path, &list, err) != STATUS_OK)
		return err->code;
	newest = backup_list_newest(&list, NULL);
	if (newest == NULL)
		error_set(err, STATUS_NOT_FOUND,
		    "%s is not a backup and contains no backup", path);
	else if (newest->is_closed)
		(void)backup_refuse_closed(path, newest, err);
	else if (!backup_list_is_of_one(&list))
		error_set(err, STATUS_INVALID,
		    "%s has backups of several stores; specify one backup (see "
		    "kvctl backup list)",
		    path);
	else
		err->code = STATUS_OK;
	if (err->code == STATUS_OK)
		path_join(out, path, newest->name);
	backup_list_deinit(&list);
	return err->code;
}

static enum exit_code
check_store(const struct kvctl *kvctl, const char *path)
{
	struct kvctl check = *kvctl;

	check.words = &path;
	check.word_count = 1;
	return kvctl_db_check(&check);
}

static enum exit_code
verify_tar(const struct kvctl *kvctl)
{
	char path[PATH_BYTES_MAX];
	struct backup_tar tar;
	enum exit_code code;
	struct error err;

	if (backup_tar_unpack(kvctl->words[0], NULL, (struct pace){0}, &tar,
		&err) != STATUS_OK)
		return err.code == STATUS_CORRUPT
		    ? kvctl_say(EXIT_DAMAGED, "%s", err.text)
		    : kvctl_refuse(&err);
	code = find_backup(tar.backup, path, &err) == STATUS_OK
	    ? check_store(kvctl, path)
	    : kvctl_refuse(&err);
	backup_tar_remove(&tar);
	return code;
}

enum exit_code
kvctl_backup_verify(const struct kvctl *kvctl)
{
	char path[PATH_BYTES_MAX];
	struct error err;

	if (s3_is_url(kvctl->words[0]))
		return backup_bucket_verify(kvctl);
	if (backup_tar_is(kvctl->words[0]))
		return verify_tar(kvctl);
	if (find_backup(kvctl->words[0], path, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return check_store(kvctl, path);
}

/* Whether older backups of its store go, and `backup` is the newest. */
static bool
replaces_others(
    const struct backup_list *list, const struct backup *backup, uint64_t keep)
{
	if (backup->is_closed ||
	    backup != backup_list_newest(list, backup->store_id))
		return false;
	for (const struct backup *older = list->backups; older < backup;
	     older++)
		if (!older->is_closed &&
		    memcmp(older->store_id, backup->store_id, STORE_ID_BYTES) ==
			0 &&
		    !backup_list_keeps(list, older, keep))
			return true;
	return false;
}

/* An older backup may be the last intact one. */
static enum status
check_newest(const char *folder, const struct backup_list *list, uint64_t keep,
    struct error *err)
{
	static const uint8_t unknown_store[STORE_ID_BYTES];

	for (size_t i = 0; i < list->count; i++) {
		const struct backup *backup = &list->backups[i];
		char path[PATH_BYTES_MAX];

		path_join(path, folder, backup->name);
		if (memcmp(backup->store_id, unknown_store, STORE_ID_BYTES) !=
			0 &&
		    replaces_others(list, backup, keep) &&
		    backup_check(path, BACKUP_CHECK_ALL, err) != STATUS_OK)
			return error_wrap(err,
			    "nothing was removed, because the newest backup "
			    "failed verification");
	}
	return STATUS_OK;
}

/* Those that root has made and that are closed to us are left, and named. */
static enum status
prune_backups(const struct kvctl *kvctl, const struct backup_list *list,
    uint64_t keep, bool *has_left, struct error *err)
{
	*has_left = false;
	if (check_newest(kvctl->words[0], list, keep, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < list->count; i++) {
		const struct backup *backup = &list->backups[i];

		if (backup_list_keeps(list, backup, keep))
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
	uint64_t keep = 0;
	bool has_left;

	if (arguments_number(kvctl->arguments, OPTION_KEEP, &keep, &err) !=
		STATUS_OK ||
	    keep == 0)
		return kvctl_say(EXIT_MISUSED,
		    "--keep N is required: the number of newest backups to "
		    "keep, at least 1");
	if (s3_is_url(folder))
		return backup_bucket_prune(kvctl, keep);
	if (check_path(folder, &err) != STATUS_OK ||
	    backup_folder_give(folder, &err) != STATUS_OK ||
	    backup_drafts_clear(folder, &err) != STATUS_OK ||
	    backup_list_read(folder, &list, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	status = prune_backups(kvctl, &list, keep, &has_left, &err);
	backup_list_deinit(&list);
	if (status == STATUS_OK)
		status = backup_archive_prune(kvctl, &err);
	if (status != STATUS_OK)
		return kvctl_refuse(&err);
	return has_left ? EXIT_REFUSED : EXIT_DONE;
}

/* Ignores lost+found, which a new volume has. */
static enum status
count_names(const char *folder, size_t *count, struct error *err)
{
	struct name_list names;

	*count = 0;
	if (name_list_read(folder, &names, err) != STATUS_OK)
		return err->code;
	*count = names.count;
	for (size_t i = 0; i < names.count; i++)
		*count -= strcmp(names.names[i], "lost+found") == 0;
	name_list_deinit(&names);
	return STATUS_OK;
}

/* Whether it may be filled: nothing is there, or an empty folder. */
static enum status
check_empty(const char *path, struct error *err)
{
	enum status status;
	size_t count;

	if (check_path(path, err) != STATUS_OK)
		return err->code;
	if (!path_exists(path))
		return STATUS_OK;
	if (count_names(path, &count, err) != STATUS_OK)
		return err->code;
	status = store_check_restored(path, err);
	if (status == STATUS_OK && count > 0)
		status = error_set(err, STATUS_CONFLICT,
		    "%s is not empty; restore into a new directory, and keep "
		    "this one until you are sure that you do not need it",
		    path);
	return status;
}

/* A restore has failed, maybe before there was anything but the mark. */
static void
tell_rest(const char *target)
{
	struct error ignored;
	size_t count;

	if (count_names(target, &count, &ignored) == STATUS_OK && count <= 1)
		(void)!store_mark_remove(
		    file_system_real(), target, STORE_RESTORING_NAME, &ignored);
	else if (check_empty(target, &ignored) != STATUS_OK)
		(void)kvctl_refuse(&ignored);
}

/* A server runs as the owner of its data. */
static void
note_root(const char *target)
{
	struct stat info;

	if (geteuid() == 0 && stat(target, &info) == 0 && info.st_uid == 0)
		fprintf(stderr,
		    "kvctl: note: %s is owned by root, so a "
		    "server started on it runs as root; to run it as another "
		    "user: chown -R USER: %s\n",
		    target, target);
}

/* Copies a backup to the target, with the archived writes for --until. */
static enum status
restore_directory(const struct kvctl *kvctl, struct pace pace,
    bool links_tables, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct backup_copy copy = {.from = path,
	    .to = kvctl->words[1],
	    .base = links_tables ? path : NULL,
	    .pace = pace};

	if ((arguments_has(kvctl->arguments, OPTION_UNTIL)
		    ? backup_archive_restore(kvctl, path, err)
		    : find_backup(kvctl->words[0], path, err)) != STATUS_OK)
		return err->code;
	return backup_copy_run(&copy, err);
}

static enum status
fill_target(const struct kvctl *kvctl, struct pace pace, struct error *err)
{
	struct kvctl unpacked = *kvctl;
	struct backup_tar tar;
	const char *words[] = {tar.backup, kvctl->words[1]};
	enum status status;

	if (s3_is_url(kvctl->words[0]))
		return backup_bucket_restore(kvctl, pace.bytes_per_s, err);
	if (!backup_tar_is(kvctl->words[0]))
		return restore_directory(kvctl, pace, false, err);
	if (backup_tar_unpack(kvctl->words[0], words[1], pace, &tar, err) !=
	    STATUS_OK)
		return err->code;
	unpacked.words = words;
	status = restore_directory(&unpacked, pace, true, err);
	backup_tar_remove(&tar);
	return status;
}

enum exit_code
kvctl_backup_restore(const struct kvctl *kvctl)
{
	const char *source = kvctl->words[0];
	const char *target = kvctl->words[1];
	struct file_system *fs = file_system_real();
	bool is_path = !s3_is_url(source) && strcmp(source, "-") != 0;
	bool has_moment = arguments_has(kvctl->arguments, OPTION_UNTIL);
	char path[PATH_BYTES_MAX];
	struct pace pace = {0};
	struct error err;

	if (!has_moment && arguments_has(kvctl->arguments, OPTION_ARCHIVE))
		return kvctl_say(EXIT_MISUSED, "--archive requires --until");
	if (arguments_number(kvctl->arguments, OPTION_RATE, &pace.bytes_per_s,
		&err) != STATUS_OK ||
	    check_path(source, &err) != STATUS_OK ||
	    check_empty(target, &err) != STATUS_OK ||
	    (!has_moment && is_path && !backup_tar_is(source) &&
		find_backup(source, path, &err) != STATUS_OK))
		return kvctl_refuse(&err);
	if (directory_create(fs, target, 0750, &err) != STATUS_OK ||
	    store_mark_set(fs, target, STORE_RESTORING_NAME, &err) !=
		STATUS_OK ||
	    owner_give(target, is_path ? source : NULL, &err) != STATUS_OK ||
	    fill_target(kvctl, pace, &err) != STATUS_OK ||
	    backup_order_forget(target, &err) != STATUS_OK ||
	    store_mark_remove(fs, target, STORE_RESTORING_NAME, &err) !=
		STATUS_OK) {
		tell_rest(target);
		return kvctl_refuse(&err);
	}
	note_root(target);
	return check_store(kvctl, target);
}

enum exit_code
kvctl_backup_log(const struct kvctl *kvctl)
{
	return s3_is_url(kvctl->words[0]) ? backup_bucket_log(kvctl)
					  : backup_archive_log(kvctl);
}
