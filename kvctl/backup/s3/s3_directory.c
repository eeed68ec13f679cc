#include "kvctl/backup/s3/s3_directory.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/path.h"

/* Sets info->st_mode to 0 if nothing has that path. */
static enum status
stat_entry(const char *directory, const char *name, char path[PATH_BYTES_MAX],
    struct stat *info, struct error *err)
{
	*info = (struct stat){0};
	if (snprintf(path, PATH_BYTES_MAX, "%s/%s", directory, name) >=
	    PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s/%.100s...: the path is too long", directory, name);
	if (stat(path, info) != 0 && errno != ENOENT && errno != ENOTDIR)
		return error_set_errno(err, errno, "%s", path);
	return STATUS_OK;
}

struct delivery {
	const struct s3_link *link;
	struct s3_sink *sink;
};

static enum status
deliver_piece(
    void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	const struct delivery *delivery = context;

	if (s3_sink_write(delivery->sink, bytes, err) != STATUS_OK)
		return err->code;
	return s3_link_observe(
	    delivery->link, delivery->sink->file != NULL ? bytes.size : 0, err);
}

enum status
s3_directory_get(const char *root, const char *key, const struct s3_link *link,
    struct s3_sink *sink, struct error *err)
{
	struct delivery delivery = {link, sink};
	char path[PATH_BYTES_MAX];
	enum status status;
	struct file *file;
	struct stat info;

	if (s3_link_observe(link, 0, err) != STATUS_OK ||
	    stat_entry(root, key, path, &info, err) != STATUS_OK)
		return err->code;
	if (!S_ISREG(info.st_mode))
		return error_set(
		    err, STATUS_NOT_FOUND, "the object is missing");
	if (file_open(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	/* The object is shorter than the part that an earlier run has read. */
	if (sink->size >= (uint64_t)info.st_size)
		s3_sink_rewind(sink);
	sink->object_size = (uint64_t)info.st_size;
	status = file_pass(
	    file, sink->size, sink->object_size, deliver_piece, &delivery, err);
	file_close(file);
	return status;
}

/* The key of a file is its path from the offset `key_start` on. */
static enum status
list_directory(const char *directory, size_t key_start, enum s3_depth depth,
    struct s3_listing *out, struct error *err)
{
	struct name_list names;
	enum status status = name_list_read(directory, &names, err);

	for (size_t i = 0; status == STATUS_OK && i < names.count; i++) {
		char path[PATH_BYTES_MAX];
		char key[PATH_BYTES_MAX + 1];
		struct stat info;

		status =
		    stat_entry(directory, names.names[i], path, &info, err);
		if (S_ISREG(info.st_mode)) {
			s3_listing_add(
			    out, path + key_start, (uint64_t)info.st_size, 0);
		} else if (S_ISDIR(info.st_mode) && depth == S3_RECURSIVE) {
			status =
			    list_directory(path, key_start, depth, out, err);
		} else if (S_ISDIR(info.st_mode)) {
			snprintf(key, sizeof(key), "%s/", path + key_start);
			s3_listing_add(out, key, 0, 0);
		}
	}
	name_list_deinit(&names);
	return status;
}

enum status
s3_directory_list(const char *root, const char *prefix,
    const struct s3_list_range *range, struct s3_listing *out,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	*out = (struct s3_listing){0};
	if (stat_entry(root, prefix, path, &info, err) != STATUS_OK)
		return err->code;
	if (!S_ISDIR(info.st_mode))
		return STATUS_OK;
	/* The path ends with a slash, and its keys start after that. */
	path[strlen(path) - 1] = '\0';
	if (list_directory(path, strlen(path) + 1, range->depth, out, err) !=
	    STATUS_OK) {
		s3_listing_deinit(out);
		return err->code;
	}
	s3_listing_sort(out);
	s3_listing_narrow(out, range->after != NULL ? range->after : "",
	    range->count_max > 0 ? range->count_max : SIZE_MAX);
	return STATUS_OK;
}
