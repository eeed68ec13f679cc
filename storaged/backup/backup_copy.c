#include "storaged/backup/backup_copy.h"

#include <stdio.h>
#include <string.h>

#include "common/engine/lsm/table/table_format.h"
#include "common/os/file.h"
#include "common/os/file_copy.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/os/path.h"
#include "common/store/store_files.h"
#include "storaged/backup/table_supply.h"

#define FOLDER_MODE 0750

static void
target_path(
    const struct backup_copy *copy, const char *name, char out[PATH_BYTES_MAX])
{
	if (name[0] == '\0')
		snprintf(out, PATH_BYTES_MAX, "%s", copy->to);
	else
		path_join(out, copy->to, name);
}

/* The footer has the checksum of what has the checksums of all else. */
static bool
is_same_table(const char *path, const char *other)
{
	uint8_t ends[2][TABLE_FOOTER_BYTES];
	uint64_t sizes[2];

	return store_file_edge(
		   path, true, ends[0], TABLE_FOOTER_BYTES, &sizes[0]) &&
	    store_file_edge(
		other, true, ends[1], TABLE_FOOTER_BYTES, &sizes[1]) &&
	    sizes[0] == sizes[1] &&
	    memcmp(ends[0], ends[1], TABLE_FOOTER_BYTES) == 0;
}

/*
 * Returns false if the table has to be copied: the base lacks it, or has a
 * damaged one, or the file system allows no more links.
 */
static bool
link_table(const struct backup_copy *copy, const char *table, const char *name,
    const char *target)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (copy->base == NULL)
		return false;
	path_join(path, copy->base, name);
	return is_same_table(table, path) &&
	    (copy->check_table == NULL ||
		copy->check_table(copy->base, name, &ignored) == STATUS_OK) &&
	    path_link(file_system_real(), path, target, &ignored) == STATUS_OK;
}

struct target {
	struct backup_copy *copy;
	struct file *file;
};

static enum status
on_piece(void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	const struct target *to = context;

	if (file_write_at(to->file, offset, bytes, err) != STATUS_OK)
		return err->code;
	file_write_out(to->file, offset, bytes.size);
	pace_keep(&to->copy->pace, bytes.size);
	return STATUS_OK;
}

static enum status
copy_file(struct backup_copy *copy, struct file *from, uint64_t size,
    const char *path, struct error *err)
{
	struct target to = {.copy = copy};

	if (file_create_new(file_system_real(), path, &to.file, err) !=
	    STATUS_OK)
		return err->code;
	err->code = file_pass(from, 0, size, on_piece, &to, err);
	if (err->code == STATUS_OK)
		err->code = file_sync(to.file, err);
	/* Others have a use for the memory. */
	file_forget_pages(to.file, 0, size);
	file_close(to.file);
	copy->copied_bytes += size;
	return err->code == STATUS_OK ? owner_give(path, NULL, err) : err->code;
}

static enum status
copy_table(struct backup_copy *copy, struct file *from, uint64_t size,
    const char *name, struct error *err)
{
	const struct table_supply *supply = copy->supply;
	char target[PATH_BYTES_MAX];
	enum status status;

	if (supply != NULL &&
	    supply->fetch(supply->context, name, err) != STATUS_OK)
		return err->code;
	target_path(copy, name, target);
	status = copy_file(copy, from, size, target, err);
	if (supply != NULL)
		supply->release(supply->context, name);
	return status;
}

static enum status
on_file(void *context, const char *name, struct error *err)
{
	struct backup_copy *copy = context;
	bool is_table = path_ends_with(name, ".sst");
	char path[PATH_BYTES_MAX];
	char target[PATH_BYTES_MAX];
	struct file *from;
	enum status status;
	uint64_t size = 0;

	path_join(path, copy->from, name);
	if (file_open(file_system_real(), path, &from, err) != STATUS_OK)
		return err->code;
	status = file_size(from, &size, err);
	copy->bytes += size;
	copy->table_count += is_table;
	if (status == STATUS_OK) {
		target_path(copy, name, target);
		if (!is_table)
			status = copy_file(copy, from, size, target, err);
		else if (!link_table(copy, path, name, target))
			status = copy_table(copy, from, size, name, err);
	}
	file_close(from);
	return status;
}

static enum status
on_folder(void *context, const char *name, struct error *err)
{
	const struct backup_copy *copy = context;
	char target[PATH_BYTES_MAX];

	target_path(copy, name, target);
	return directory_create(file_system_real(), target, FOLDER_MODE, err) ==
		STATUS_OK
	    ? owner_give(target, NULL, err)
	    : err->code;
}

static enum status
on_folder_end(void *context, const char *name, struct error *err)
{
	const struct backup_copy *copy = context;
	char target[PATH_BYTES_MAX];

	target_path(copy, name, target);
	return directory_sync(file_system_real(), target, err);
}

enum status
backup_copy_run(struct backup_copy *copy, struct error *err)
{
	struct file_tree_visitor visitor = {
	    on_folder, on_file, on_folder_end, copy};

	return file_tree_walk(copy->from, &visitor, err);
}
