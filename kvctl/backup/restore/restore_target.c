#include "kvctl/backup/restore/restore_target.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/path.h"
#include "common/engine/shard/shard_instance.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/bucket/provenance.h"
#include "storaged/backup/backup_damage.h"
#include "storaged/backup/backup_folder.h"

#define DIRECTORY_MODE 0750

struct census {
	size_t count;
	size_t foreign_count; /* of names that no restore creates */
};

/* A new volume has lost+found. */
static bool
is_permanent(const char *name)
{
	return strcmp(name, "lost+found") == 0 ||
	    strcmp(name, STORE_RESTORING_NAME) == 0;
}

static enum status
count_name(void *context, const char *name, struct error *err)
{
	static const char *const names[] = {STORE_IDENTITY_NAME,
	    STORE_ONLY_SHARD_NAME, RESTORE_DOWNLOAD_NAME, "order",
	    BACKUP_STALE_NAME, BACKUP_DAMAGED_NAME, PROVENANCE_NAME,
	    STORE_NO_LEAKS_NAME, SHARD_RESTORE_RECORD_NAME,
	    (SHARD_RESTORE_RECORD_NAME ".new")};
	struct census *census = context;
	bool is_known = strlen(name) == strlen(RESTORE_TAR_PREFIX "XXXXXX") &&
	    strncmp(name, RESTORE_TAR_PREFIX, strlen(RESTORE_TAR_PREFIX)) == 0;

	if (is_permanent(name))
		return STATUS_OK;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		is_known |= strcmp(name, names[i]) == 0;
	census->count++;
	census->foreign_count += !is_known;
	return STATUS_OK;
}

static enum status
check_content(const char *path, struct error *err)
{
	struct census census = {0};

	if (directory_list(path, count_name, &census, err) != STATUS_OK)
		return err->code;
	if (census.count > 0 && !store_has(path, STORE_RESTORING_NAME))
		return error_set(err, STATUS_CONFLICT,
		    "%s is not empty; restore into a new directory, and keep "
		    "this one until you are sure that you do not need it",
		    path);
	if (census.foreign_count > 0)
		return error_set(err, STATUS_CONFLICT,
		    "%.150s contains an incomplete restore and other files; "
		    "remove it, or restore into a new directory",
		    path);
	return STATUS_OK;
}

static enum status
lock_mark(struct restore_target *target, struct error *err)
{
	struct file_system *fs = file_system_real();
	char mark[PATH_BYTES_MAX];

	/* NFS locks only a file that is open for writing. */
	path_join(mark, target->path, STORE_RESTORING_NAME);
	if ((path_exists(mark)
		    ? file_open_writable(fs, mark, &target->mark, err)
		    : file_create_new(fs, mark, &target->mark, err)) !=
	    STATUS_OK)
		return err->code;
	/* The lock's last holder may have finished, and removed the mark. */
	if (file_lock(target->mark, err) != STATUS_OK ||
	    !path_leads_to(mark, file_descriptor(target->mark)))
		return error_set(err, STATUS_BUSY,
		    "another restore into %.150s is in progress", target->path);
	return directory_sync(fs, target->path, err);
}

enum status
restore_target_open(struct restore_target *target, struct error *err)
{
	if (directory_create(file_system_real(), target->path, DIRECTORY_MODE,
		err) == STATUS_OK &&
	    check_content(target->path, err) == STATUS_OK &&
	    lock_mark(target, err) == STATUS_OK)
		return STATUS_OK;
	file_close(target->mark);
	target->mark = NULL;
	return err->code;
}

struct sweep {
	const char *root;
	const char *directory; /* relative to the root; "" is the root */
	restore_filter *filter;
	const void *context;
};

static enum status sweep_directory(struct sweep sweep, struct error *err);

static enum status
sweep_entry(struct sweep sweep, const char *entry, struct error *err)
{
	enum restore_entry verdict = RESTORE_REMOVE;
	char name[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct stat info;

	if (sweep.directory[0] != '\0')
		path_join(name, sweep.directory, entry);
	else
		snprintf(name, sizeof(name), "%s", entry);
	if (is_permanent(name))
		return STATUS_OK;
	path_join(path, sweep.root, name);
	if (lstat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	/* A download must not write through a link into another file. */
	if (sweep.filter != NULL &&
	    (S_ISDIR(info.st_mode) ||
		(S_ISREG(info.st_mode) && info.st_nlink == 1)))
		verdict =
		    sweep.filter(sweep.context, name, S_ISDIR(info.st_mode));
	if (verdict == RESTORE_REMOVE)
		return file_tree_remove(path, err);
	sweep.directory = name;
	return verdict == RESTORE_DESCEND ? sweep_directory(sweep, err)
					  : STATUS_OK;
}

static enum status
sweep_directory(struct sweep sweep, struct error *err)
{
	enum status status = STATUS_OK;
	char path[PATH_BYTES_MAX];
	struct name_list names;

	path_join(path, sweep.root, sweep.directory);
	if (name_list_read(path, &names, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < names.count && status == STATUS_OK; i++)
		status = sweep_entry(sweep, names.names[i], err);
	name_list_deinit(&names);
	return status;
}

enum status
restore_target_sweep(const char *path, restore_filter *filter,
    const void *context, struct error *err)
{
	return sweep_directory((struct sweep){path, "", filter, context}, err);
}

enum status
restore_target_finish(struct restore_target *target, struct error *err)
{
	/* A server that ran on the backup has left the others. */
	static const char *const names[] = {STORE_RUNTIME_NAME,
	    STORE_INSTANCE_NAME, STORE_PASSWORD_NAME, STORE_NO_LEAKS_NAME,
	    STORE_RESTORING_NAME};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (store_mark_remove(file_system_real(), target->path,
			names[i], err) != STATUS_OK)
			return err->code;
	file_close(target->mark);
	target->mark = NULL;
	return STATUS_OK;
}

bool
restore_target_abandon(struct restore_target *target)
{
	struct census census = {0};
	struct error ignored;

	if (directory_list(target->path, count_name, &census, &ignored) ==
		STATUS_OK &&
	    census.count == 0 &&
	    restore_target_finish(target, &ignored) == STATUS_OK)
		return false;
	file_close(target->mark);
	target->mark = NULL;
	return true;
}
