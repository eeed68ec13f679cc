#include "kvctl/backup/restore/backup_unpack.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "storaged/backup/backup_folder.h"
#include "kvctl/backup/restore/tar_reader.h"

#define DIRECTORY_MODE 0750

/* For the names that readers of a backup append to its path. */
#define SPARE_PATH_BYTES 128

struct unpacker {
	struct backup_unpack *options;
	struct tar_reader *reader;
	unsigned backup_count;
	bool has_index;
	char backup[PATH_BYTES_MAX]; /* the last one */
};

static enum status
read_input(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err)
{
	struct backup_unpack *options = context;
	ssize_t count;

	do {
		if (options->is_cancelled())
			return error_set(
			    err, STATUS_UNAVAILABLE, "interrupted");
		count = read(options->fd, bytes, size);
	} while (count < 0 && errno == EINTR);
	if (count < 0)
		return error_set_errno(err, errno, "cannot read the archive");
	*got = (size_t)count;
	pace_keep(&options->pace, *got);
	return STATUS_OK;
}

static enum status
create_directory(const char *path, struct error *err)
{
	if (directory_create(file_system_real(), path, DIRECTORY_MODE, err) !=
	    STATUS_OK)
		return err->code;
	return owner_give(path, NULL, err);
}

/* An archive need not have members for its directories. */
static enum status
create_parents(char *path, size_t root_size, struct error *err)
{
	enum status status = STATUS_OK;

	for (char *slash = strchr(path + root_size + 1, '/');
	     slash != NULL && status == STATUS_OK;
	     slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		status = create_directory(path, err);
		*slash = '/';
	}
	return status;
}

static enum status
write_content(struct unpacker *unpacker, struct file *file, struct error *err)
{
	struct slice bytes;

	for (uint64_t offset = 0;; offset += bytes.size) {
		if (tar_reader_content(unpacker->reader, &bytes, err) !=
		    STATUS_OK)
			return err->code;
		if (bytes.size == 0)
			break;
		if (file_write_at(file, offset, bytes, err) != STATUS_OK)
			return err->code;
	}
	return unpacker->options->syncs ? file_sync(file, err) : STATUS_OK;
}

static enum status
create_file(struct unpacker *unpacker, const struct tar_member *member,
    const char *path, struct error *err)
{
	char original[PATH_BYTES_MAX];
	struct file *file;
	enum status status;

	if (member->kind == TAR_HARD_LINK) {
		path_join(original, unpacker->options->to, member->link);
		/* GNU tar stores a file that is named twice in this way. */
		return strcmp(original, path) == 0
		    ? STATUS_OK
		    : file_link(file_system_real(), original, path, err);
	}
	if (file_create_new(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	status = write_content(unpacker, file, err);
	file_close(file);
	return status == STATUS_OK ? owner_give(path, NULL, err) : status;
}

static enum status
unpack_member(struct unpacker *unpacker, const struct tar_member *member,
    struct error *err)
{
	const char *root = unpacker->options->to;
	char path[PATH_BYTES_MAX];
	const char *name;

	path_join(path, root, member->path);
	name = strrchr(path, '/') + 1;
	/* macOS adds such files for metadata. */
	if (member->path[0] == '\0' || strncmp(name, "._", 2) == 0 ||
	    strcmp(name, ".DS_Store") == 0)
		return STATUS_OK;
	if (create_parents(path, strlen(root), err) != STATUS_OK)
		return err->code;
	if (member->kind == TAR_DIRECTORY)
		return create_directory(path, err);
	if (strcmp(name, STORE_IDENTITY_NAME) == 0 && !path_exists(path)) {
		unpacker->backup_count++;
		snprintf(unpacker->backup, PATH_BYTES_MAX, "%.*s",
		    (int)(name - 1 - path), path);
	}
	/* The index of a backup in a bucket that was downloaded. */
	unpacker->has_index |= backup_is_name(name);
	return create_file(unpacker, member, path, err);
}

static enum status
unpack_members(struct unpacker *unpacker, struct error *err)
{
	struct tar_member member;

	do {
		if (tar_reader_next(unpacker->reader, &member, err) !=
			STATUS_OK ||
		    unpack_member(unpacker, &member, err) != STATUS_OK)
			return err->code;
	} while (member.kind != TAR_END);
	return STATUS_OK;
}

enum status
backup_unpack_run(
    struct backup_unpack *unpack, char out[PATH_BYTES_MAX], struct error *err)
{
	struct unpacker unpacker = {.options = unpack};
	enum status status;

	if (strlen(unpack->to) >
	    PATH_BYTES_MAX - TAR_PATH_BYTES_MAX - SPARE_PATH_BYTES)
		return error_set(err, STATUS_INVALID,
		    "%.100s...: the path is too long", unpack->to);
	status = tar_reader_open(read_input, unpack, &unpacker.reader, err);
	if (status == STATUS_OK)
		status = unpack_members(&unpacker, err);
	tar_reader_close(unpacker.reader);
	if (status != STATUS_OK)
		return status;
	if (unpacker.backup_count == 0 && !unpacker.has_index)
		return error_set(err, STATUS_CORRUPT,
		    "the tar archive has no complete backup: it lacks the "
		    "file \"" STORE_IDENTITY_NAME "\"");
	snprintf(out, PATH_BYTES_MAX, "%s",
	    unpacker.backup_count == 1 &&
		    !backup_is_name(strrchr(unpacker.backup, '/') + 1)
		? unpacker.backup
		: unpack->to);
	return STATUS_OK;
}
