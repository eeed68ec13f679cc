#include "storaged/tree/quarantine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/file_tree.h"
#include "common/os/path.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/catalog.h"
#include "storaged/tree/removal.h"

#define LOOK_MS 1000
#define FREE_PART 8

/* Its new name begins with the time. Where there is no space, it goes. */
static enum status
take(struct quarantine *quarantine, const char *from, uint64_t wall_ms,
    struct error *err)
{
	struct file_system *fs = quarantine->fs;
	char folder[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	char dated[64];

	snprintf(dated, sizeof(dated), "%016" PRIx64 "-%.40s", wall_ms,
	    strrchr(from, '/') + 1);
	path_join(folder, quarantine->shard_directory, QUARANTINE_NAME);
	path_join(to, folder, dated);
	quarantine->is_empty = false;
	if ((path_exists(folder) ||
		directory_create(fs, folder, 0750, err) == STATUS_OK) &&
	    path_rename(fs, from, to, err) == STATUS_OK)
		return STATUS_OK;
	return err->code == STATUS_NO_SPACE ? path_remove(fs, from, err)
					    : err->code;
}

/* Takes those of a kind in `directory` but for some, which ascend. */
static enum status
take_others(struct quarantine *quarantine, const char *directory,
    enum store_file kind, const struct number_list *kept, uint64_t wall_ms,
    struct error *err)
{
	struct number_list files;
	enum status status = store_files_read(directory, kind, &files, err);

	for (size_t i = 0; i < files.count && status == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		if (number_list_has(kept, files.numbers[i]))
			continue;
		store_file_path(path, directory, kind, files.numbers[i]);
		status = take(quarantine, path, wall_ms, err);
	}
	number_list_deinit(&files);
	return status;
}

enum status
quarantine_take_tables(struct quarantine *quarantine,
    const struct catalog *catalog, uint64_t wall_ms, struct error *err)
{
	struct number_list kept = {0};
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	char tables[PATH_BYTES_MAX];
	enum status status;

	while ((table = catalog_next(catalog, &cursor)) != NULL)
		number_list_add(&kept, table->summary.number);
	number_list_sort(&kept);
	path_join(tables, quarantine->shard_directory, STORE_TABLES);
	status =
	    take_others(quarantine, tables, STORE_TABLE, &kept, wall_ms, err);
	number_list_deinit(&kept);
	return status;
}

enum status
quarantine_take_manifests(struct quarantine *quarantine, uint64_t number,
    uint64_t wall_ms, struct error *err)
{
	const struct number_list kept = {&number, 1};

	return take_others(quarantine, quarantine->shard_directory,
	    STORE_MANIFEST, &kept, wall_ms, err);
}

/*
 * Its name begins with when it was taken. A clock that was wrong once must not
 * keep a file for ever.
 */
static bool
is_old(const char *name, uint64_t wall_ms)
{
	uint64_t taken_ms = strtoull(name, NULL, 16);
	uint64_t age_ms =
	    wall_ms > taken_ms ? wall_ms - taken_ms : taken_ms - wall_ms;

	return age_ms > QUARANTINE_AGE_MS_MAX;
}

static uint64_t
size_of(const char *folder, const char *name)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, folder, name);
	return stat(path, &info) == 0 ? (uint64_t)info.st_size : 0;
}

void
quarantine_tend(struct quarantine *quarantine, const struct removal *removal,
    uint64_t wall_ms)
{
	char folder[PATH_BYTES_MAX];
	struct directory_space space;
	struct name_list names;
	struct error ignored;
	uint64_t bytes = 0;

	if (quarantine->is_empty || wall_ms - quarantine->looked_ms < LOOK_MS)
		return;
	quarantine->looked_ms = wall_ms;
	path_join(folder, quarantine->shard_directory, QUARANTINE_NAME);
	quarantine->is_empty = !path_exists(folder);
	if (quarantine->is_empty ||
	    directory_space(quarantine->fs, folder, &space, &ignored) !=
		STATUS_OK ||
	    name_list_read(folder, &names, &ignored) != STATUS_OK)
		return;
	quarantine->is_empty = names.count == 0;
	for (size_t i = 0; i < names.count; i++)
		bytes += size_of(folder, names.names[i]);
	/* The oldest first, until the rest is little beside what is free. */
	for (size_t i = 0; i < names.count &&
	     (bytes > space.free_bytes / FREE_PART ||
		 is_old(names.names[i], wall_ms));
	     i++) {
		char path[PATH_BYTES_MAX];

		bytes -= size_of(folder, names.names[i]);
		path_join(path, folder, names.names[i]);
		removal_add(removal, NULL, path);
	}
	name_list_deinit(&names);
}
