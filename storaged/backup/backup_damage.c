#include "storaged/backup/backup_damage.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/os/path.h"
#include "common/store/store_mark.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_folder.h"

struct search {
	const char *backup;
	char folder[PATH_BYTES_MAX];
	struct backup_list list;
};

static enum status
set_mark(const char *backup, struct error *err)
{
	char mark[PATH_BYTES_MAX];

	if (store_has(backup, BACKUP_DAMAGED_NAME))
		return STATUS_OK;
	path_join(mark, backup, BACKUP_DAMAGED_NAME);
	return store_mark_set(file_system_real(), backup, BACKUP_DAMAGED_NAME,
		   err) == STATUS_OK
	    ? owner_give(mark, NULL, err)
	    : err->code;
}

static bool
stat_file(const char *backup, const char *name, struct stat *out)
{
	char path[PATH_BYTES_MAX];

	path_join(path, backup, name);
	return stat(path, out) == 0;
}

static enum status
on_file(void *context, const char *name, struct error *err)
{
	const struct search *search = context;
	struct stat table, other;
	struct error damage;

	if (!path_ends_with(name, ".sst") ||
	    !stat_file(search->backup, name, &table) || table.st_nlink == 1 ||
	    backup_check_table(search->backup, name, &damage) != STATUS_CORRUPT)
		return STATUS_OK;
	for (size_t i = 0; i < search->list.count; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, search->folder, search->list.backups[i].name);
		if (stat_file(path, name, &other) &&
		    other.st_dev == table.st_dev &&
		    other.st_ino == table.st_ino &&
		    set_mark(path, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
on_folder(void *context, const char *name, struct error *err)
{
	return STATUS_OK;
}

static enum status
mark_all(const char *backup, struct error *err)
{
	struct search search = {.backup = backup};
	struct file_tree_visitor visitor = {
	    on_folder, on_file, on_folder, &search};
	enum status status;

	path_around(search.folder, backup);
	if (set_mark(backup, err) != STATUS_OK ||
	    backup_list_read(search.folder, &search.list, err) != STATUS_OK)
		return err->code;
	status = file_tree_walk(backup, &visitor, err);
	backup_list_deinit(&search.list);
	return status;
}

enum status
backup_damage_record(const char *path, bool is_damaged, struct error *err)
{
	char *backup = realpath(path, NULL);
	enum status status = STATUS_OK;

	if (backup == NULL)
		return error_set_errno(err, errno, "%s", path);
	if (strlen(backup) <= BACKUP_FOLDER_BYTES_MAX + BACKUP_NAME_BYTES &&
	    backup_is_name(strrchr(backup, '/') + 1))
		status = is_damaged ? mark_all(backup, err)
				    : store_mark_remove(file_system_real(),
					  backup, BACKUP_DAMAGED_NAME, err);
	free(backup);
	return status;
}
