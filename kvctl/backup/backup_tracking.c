#include "kvctl/backup/backup_tracking.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "config/value.h"
#include "kvctl/backup/backup_source.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/s3/s3_location.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_folder.h"

#define EVERY_MS_MIN 1000
/* A job that names a new directory each day must not flood the metrics. */
#define TARGETS_MAX 32

static uint64_t
now_s(void)
{
	return clock_wall_ms(&clock_system) / 1000;
}

/* Differs between the containers of a pod, which share the data directory. */
static uint64_t
read_root_id(void)
{
	struct stat info = {0};

	(void)!stat("/", &info);
	return (uint64_t)info.st_dev << 32 ^ (uint64_t)info.st_ino;
}

enum status
backup_tracking_parse_every(
    const struct kvctl *kvctl, uint64_t *every_ms, struct error *err)
{
	const char *every = kvctl->arguments->options[OPTION_EVERY];

	if (every == NULL ||
	    (value_parse_duration(every, every_ms, err) == STATUS_OK &&
		*every_ms >= EVERY_MS_MIN))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "--every takes a duration of at least 1s, such as 24h, not %.60s",
	    every);
}

static void
cut_final_slashes(char *text)
{
	for (size_t size = strlen(text); size > 1 && text[size - 1] == '/';)
		text[--size] = '\0';
}

/* The directory may not exist yet, or any more: resolves the part that does. */
static enum status
name_directory(
    const char *word, char out[BACKUP_TARGET_NAME_BYTES], struct error *err)
{
	char existing[PATH_BYTES_MAX];
	size_t size = strlen(word);
	const char *rest;
	char *real;
	int length;

	for (;;) {
		snprintf(existing, sizeof(existing), "%.*s", (int)size, word);
		real = realpath(size > 0 ? existing : ".", NULL);
		if (real != NULL || size == 0)
			break;
		do
			size--;
		while (size > 0 && word[size - 1] != '/');
	}
	if (real == NULL)
		return error_set_errno(err, errno, "the current directory");
	rest = word + size;
	length = snprintf(out, BACKUP_TARGET_NAME_BYTES, "%s/%s",
	    strcmp(real, "/") == 0 ? "" : real, rest);
	free(real);
	cut_final_slashes(out);
	return length <= BACKUP_FOLDER_BYTES_MAX
	    ? STATUS_OK
	    : error_set(
		  err, STATUS_INVALID, "%.100s...: the path is too long", out);
}

enum status
backup_tracking_name(
    const char *word, char out[BACKUP_TARGET_NAME_BYTES], struct error *err)
{
	struct s3_location location;

	if (!s3_is_url(word))
		return name_directory(word, out, err);
	/* A URL that is rejected may contain a password. */
	if (s3_location_parse(word, NULL, NULL, &location, err) != STATUS_OK)
		return err->code;
	snprintf(out, BACKUP_TARGET_NAME_BYTES, S3_SCHEME "%s/%s",
	    location.bucket, location.prefix);
	cut_final_slashes(out);
	return STATUS_OK;
}

static void
note_untracked(const struct error *err)
{
	kvctl_warn(
	    "the node's status will not reflect this target: %s", err->text);
}

static void
commit_record(struct backup_target_file *file)
{
	struct error err;

	if (backup_target_file_commit(file, &err) != STATUS_OK)
		note_untracked(&err);
}

static enum status
check_room(const char *data_directory, const char *name, struct error *err)
{
	struct backup_target_list list;
	bool has_room;

	backup_target_list_read(data_directory, &list);
	has_room = list.count < TARGETS_MAX ||
	    backup_target_list_find(&list, name) != NULL;
	backup_target_list_deinit(&list);
	return has_room ? STATUS_OK
			: error_set(err, STATUS_INVALID,
			      "it has %d targets; retire some with %s",
			      TARGETS_MAX, ADVICE("backup forget"));
}

struct backup_target_file *
backup_tracking_open(
    const char *data_directory, const char *name, uint64_t every_s)
{
	struct backup_target_file *file;
	struct backup_target *target;
	struct error err;

	if (check_room(data_directory, name, &err) != STATUS_OK ||
	    backup_target_file_open(data_directory, name, &file, &err) !=
		STATUS_OK) {
		note_untracked(&err);
		return NULL;
	}
	target = backup_target_file_begin(file);
	target->root_id = read_root_id();
	backup_target_note_attempt(target, now_s());
	if (every_s > 0)
		target->every_s = every_s;
	commit_record(file);
	return file;
}

struct backup_target_file *
backup_tracking_follow(const char *data_directory, const char *name)
{
	struct backup_target_file *file;
	struct error err;

	if (backup_target_file_open(data_directory, name, &file, &err) !=
		STATUS_OK ||
	    backup_target_file_follow(file, &err) != STATUS_OK) {
		note_untracked(&err);
		backup_target_file_close(file);
		return NULL;
	}
	return file;
}

void
backup_tracking_record_backup(
    struct backup_target_file *file, const struct backup_source *source)
{
	struct backup_target *target;

	if (file == NULL)
		return;
	target = backup_target_file_begin(file);
	if (backup_source_is_stale(source)) {
		backup_target_set_result(
		    target, BACKUP_STEP_BACKUP, &source->staleness);
	} else {
		target->backup_s = target->restorable_s =
		    source->made_ms / 1000;
		target->made_s = u64_max(target->backup_s, source->named_s);
		target->checked_s = now_s();
		target->files_checked_s = target->broken_s = 0;
		backup_target_set_result(target, BACKUP_STEP_BACKUP, NULL);
		backup_target_set_result(target, BACKUP_STEP_CHECK, NULL);
	}
	commit_record(file);
}

/*
 * Sets *made_s to the time of the store's newest backup that is complete and
 * not stale, or to 0, and `loss` to the reason why no later one counts. Returns
 * false if this user may not look.
 */
static bool
find_complete_backup(const char *directory, const uint8_t *store_id,
    uint64_t *made_s, struct error *loss)
{
	struct backup_list list;
	bool may_look = true;

	*made_s = 0;
	if (access(directory, R_OK | X_OK) != 0 && errno == EACCES)
		return false;
	if (backup_list_read(directory, &list, loss) != STATUS_OK)
		return true;
	error_set(loss, STATUS_NOT_FOUND, "the last backup is missing");
	for (size_t i = list.count; i-- > 0 && *made_s == 0;) {
		const struct backup *backup = &list.backups[i];
		char path[PATH_BYTES_MAX];

		/* Other nodes' users may have their own backups there. */
		may_look &= !backup->is_closed || backup->owner != 0;
		if (backup->is_stale ||
		    memcmp(backup->store_id, store_id, STORE_ID_BYTES) != 0)
			continue;
		path_join(path, directory, backup->name);
		if (backup_check_present(path, loss) == STATUS_OK)
			*made_s = backup->made_s;
	}
	backup_list_deinit(&list);
	return may_look;
}

/* Takes no lock while it reads, because the directory's disk may hang. */
static void
check_directory(struct backup_target_file *file, const char *data_directory,
    const struct backup_target *before)
{
	uint8_t store_id[STORE_ID_BYTES];
	struct backup_target *target;
	struct error loss;
	uint64_t backup_s;

	if (s3_is_url(before->name) || before->root_id != read_root_id() ||
	    store_identity_read(data_directory, store_id, &loss) != STATUS_OK ||
	    !find_complete_backup(before->name, store_id, &backup_s, &loss))
		return;
	target = backup_target_file_begin(file);
	/* Otherwise a backup has finished meanwhile. */
	if (target->made_s == before->made_s) {
		target->backup_s = target->restorable_s = backup_s;
		target->checked_s = now_s();
		backup_target_set_result(target, BACKUP_STEP_CHECK,
		    backup_s < target->made_s ? &loss : NULL);
	}
	commit_record(file);
}

void
backup_tracking_record_failure(struct backup_target_file *file,
    const char *data_directory, const struct error *failure)
{
	struct backup_target *target;
	struct backup_target before;

	if (file == NULL)
		return;
	target = backup_target_file_begin(file);
	backup_target_set_result(target, BACKUP_STEP_BACKUP, failure);
	before = *target;
	commit_record(file);
	/* A disk that takes no backup may have lost the earlier ones too. */
	check_directory(file, data_directory, &before);
}

void
backup_tracking_check_directories(const char *data_directory)
{
	struct backup_target_list list;

	backup_target_list_read(data_directory, &list);
	for (size_t i = 0; i < list.count; i++) {
		const struct backup_target *target = &list.targets[i];
		struct backup_target_file *file;
		struct error ignored;

		if (target->name[0] != '/' ||
		    backup_target_file_open(data_directory, target->name, &file,
			&ignored) != STATUS_OK)
			continue;
		check_directory(file, data_directory, target);
		backup_target_file_close(file);
	}
	backup_target_list_deinit(&list);
}

static size_t
count_followed(const struct backup_target_list *list)
{
	size_t count = 0;

	for (size_t i = 0; i < list->count; i++)
		count += list->targets[i].is_followed;
	return count;
}

/* The node then keeps its whole archive again, and reports on that. */
static enum status
stop_spooling(const char *data_directory, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, data_directory, ARCHIVE_UPLOADED_NAME);
	return path_remove(file_system_real(), path, err);
}

static enum status
forget_target(const char *data_directory, const struct backup_target_list *list,
    const char *word, struct error *err)
{
	const struct backup_target *target =
	    backup_target_list_find(list, word);
	char name[BACKUP_TARGET_NAME_BYTES];

	if (target == NULL) {
		if (backup_tracking_name(word, name, err) != STATUS_OK)
			return err->code;
		target = backup_target_list_find(list, name);
	}
	if (target == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "%.150s is not a backup target of this node; %s lists them",
		    name, ADVICE("status"));
	if (target->is_follow_running)
		return error_set(err, STATUS_BUSY,
		    "kvctl backup follow is running for %.150s; stop it first",
		    target->name);
	if (target->is_followed && count_followed(list) == 1 &&
	    stop_spooling(data_directory, err) != STATUS_OK)
		return err->code;
	return backup_target_file_remove(data_directory, target->name, err);
}

enum exit_code
kvctl_backup_forget(const struct kvctl *kvctl)
{
	char data_directory[PATH_BYTES_MAX];
	struct backup_target_list list;
	enum status status;
	struct error err;

	if (backup_source_find_data(kvctl, data_directory, &err) != STATUS_OK)
		return kvctl_fail(&err);
	backup_target_list_read(data_directory, &list);
	status = forget_target(data_directory, &list, kvctl->words[0], &err);
	backup_target_list_deinit(&list);
	return status == STATUS_OK ? kvctl_confirm(kvctl, EXIT_DONE)
				   : kvctl_refuse(&err);
}
