#include "common/store/store_mark.h"

#include "common/os/file.h"
#include "common/store/store_layout.h"

bool
store_has(const char *directory, const char *name)
{
	char path[PATH_BYTES_MAX];

	path_join(path, directory, name);
	return path_exists(path);
}

enum status
store_mark_set(struct file_system *fs, const char *directory, const char *name,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct file *file;

	path_join(path, directory, name);
	if (file_create(fs, path, &file, err) != STATUS_OK)
		return err->code;
	file_close(file);
	return directory_sync(fs, directory, err);
}

enum status
store_mark_remove(struct file_system *fs, const char *directory,
    const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, directory, name);
	if (!path_exists(path))
		return STATUS_OK;
	return path_remove(fs, path, err) == STATUS_OK
	    ? directory_sync(fs, directory, err)
	    : err->code;
}

enum status
store_check_restored(const char *directory, struct error *err)
{
	return !store_has(directory, STORE_RESTORING_NAME)
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT,
		  "%.150s contains an incomplete restore: run kvctl backup "
		  "restore again to complete it",
		  directory);
}
