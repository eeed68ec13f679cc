#include "common/engine/lsm/view/memtable_place.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_files.h"

/* A memtable that could be in memory takes at most this part of the disk. */
#define DISK_DIVISOR 4U

static enum status
check_space(const struct memtable_place *place, const char *folder,
    uint64_t bytes, struct error *err)
{
	struct directory_space space;

	if (directory_space(place->fs, folder, &space, err) != STATUS_OK)
		return err->code;
	if (space.free_bytes < bytes)
		return error_set(err, STATUS_NO_SPACE,
		    "%s has %" PRIu64
		    " bytes left, but the next memtable needs %" PRIu64,
		    folder, space.free_bytes, bytes);
	return STATUS_OK;
}

bool
memtable_place_fits(const struct memtable_place *place, uint64_t bytes)
{
	struct error ignored;

	return check_space(place, place->runtime,
		   bytes + MEMTABLE_PLACE_VIEWS_BYTES, &ignored) == STATUS_OK;
}

static enum status
create_on_disk(const struct memtable_place *place,
    const struct memtable_options *options, const char *link,
    struct memtable_writer **out, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	/* Flushing it takes as much again. */
	if (check_space(place, place->disk, 2 * options->capacity_bytes, err) !=
	    STATUS_OK)
		return err->code;
	store_file_path(path, place->disk, STORE_MEMTABLE, options->number);
	if (memtable_writer_create(place->fs, path, options, out, err) !=
	    STATUS_OK)
		return err->code;
	if (symlink(path, link) == 0)
		return STATUS_OK;
	error_set_errno(err, errno, "link %s", link);
	memtable_writer_close(*out);
	*out = NULL;
	(void)!path_remove(place->fs, path, &ignored);
	return err->code;
}

enum status
memtable_place_create(const struct memtable_place *place,
    const struct memtable_options *options, struct memtable_writer **out,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct error disk;

	*out = NULL;
	store_file_path(path, place->runtime, STORE_MEMTABLE, options->number);
	if (place->prefers_disk &&
	    check_space(place, place->disk,
		DISK_DIVISOR * options->capacity_bytes, &disk) == STATUS_OK &&
	    create_on_disk(place, options, path, out, &disk) == STATUS_OK)
		return STATUS_OK;
	if (check_space(place, place->runtime,
		options->capacity_bytes + MEMTABLE_PLACE_VIEWS_BYTES,
		err) == STATUS_OK)
		(void)!memtable_writer_create(
		    place->fs, path, options, out, err);
	if (*out != NULL || err->code != STATUS_NO_SPACE)
		return *out != NULL ? STATUS_OK : err->code;
	if (create_on_disk(place, options, path, out, &disk) == STATUS_OK)
		return STATUS_OK;
	if (disk.code != STATUS_NO_SPACE)
		return error_copy(err, &disk);
	return error_wrap(err, "%s", disk.text);
}

enum status
memtable_place_remove(
    struct file_system *fs, const char *path, struct error *err)
{
	char target[PATH_BYTES_MAX];
	ssize_t size = readlink(path, target, sizeof(target) - 1);
	struct error ignored;

	/* The link last: by it the file is found. */
	if (size > 0) {
		target[size] = '\0';
		(void)!path_remove(fs, target, &ignored);
	}
	return path_remove(fs, path, err);
}

static enum status
sweep_one(void *context, const char *name, struct error *err)
{
	const struct memtable_place *place = context;
	char path[PATH_BYTES_MAX];
	struct stat info;
	uint64_t number;

	if (!store_file_is(name, STORE_MEMTABLE, &number))
		return STATUS_OK;
	path_join(path, place->runtime, name);
	if (lstat(path, &info) == 0)
		return STATUS_OK;
	path_join(path, place->disk, name);
	return path_remove(place->fs, path, err);
}

enum status
memtable_place_sweep(const struct memtable_place *place, struct error *err)
{
	struct memtable_place copy = *place;

	return directory_list(place->disk, sweep_one, &copy, err);
}
