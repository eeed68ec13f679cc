#include "common/os/shared_file.h"

#include <errno.h>
#include <sys/stat.h>

#include "common/os/file.h"

/* Allocates the space too, since touching a hole of a full tmpfs is fatal. */
static enum status
open_or_create(
    const char *path, size_t size, struct file **out, struct error *err)
{
	struct file_system *fs = file_system_real();
	enum status status = file_create_new(fs, path, out, err);

	if (status == STATUS_CONFLICT)
		status = file_open_writable(fs, path, out, err);
	return status == STATUS_OK ? file_allocate(*out, size, err) : status;
}

static enum status
map_whole(struct file *file, size_t size, bool is_writable,
    struct shared_file *out, struct error *err)
{
	struct stat info;

	if (fstat(file_descriptor(file), &info) != 0)
		return error_set_errno(err, errno, "stat %s", file_path(file));
	if ((uint64_t)info.st_size < size)
		return error_set(
		    err, STATUS_CORRUPT, "%s is too short", file_path(file));
	out->size = size;
	out->inode = info.st_ino;
	return file_map(file, size, is_writable, &out->bytes, err);
}

enum status
shared_file_map(const char *path, size_t size, enum shared_file_access access,
    struct shared_file *out, struct error *err)
{
	struct file *file = NULL;
	enum status status = access == SHARED_FILE_READ_EXISTING
	    ? file_open(file_system_real(), path, &file, err)
	    : open_or_create(path, size, &file, err);

	if (status == STATUS_OK)
		status = map_whole(
		    file, size, access == SHARED_FILE_WRITE, out, err);
	if (status != STATUS_OK)
		*out = (struct shared_file){0};
	file_close(file);
	return status;
}

bool
shared_file_is_replaced(const struct shared_file *file, const char *path)
{
	struct stat info;

	return stat(path, &info) == 0 &&
	    (file->bytes == NULL || info.st_ino != file->inode);
}

void
shared_file_unmap(struct shared_file *file)
{
	if (file->bytes != NULL)
		file_unmap(file->bytes, file->size);
	*file = (struct shared_file){0};
}
