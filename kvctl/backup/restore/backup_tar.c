#include "kvctl/backup/restore/backup_tar.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/restore/restore_target.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/temporary_file.h"
#include "storaged/backup/backup_folder.h"
#include "kvctl/backup/restore/backup_unpack.h"

/* Returns the NAME of "FILE/NAME", and NULL for any other path. */
static const char *
find_name(const char *path)
{
	const char *slash = strrchr(path, '/');
	struct stat info;

	return slash != NULL && backup_is_name(slash + 1) &&
		stat(path, &info) != 0 && errno == ENOTDIR
	    ? slash + 1
	    : NULL;
}

bool
backup_tar_is(const char *path)
{
	struct stat info;

	return strcmp(path, "-") == 0 || find_name(path) != NULL ||
	    (stat(path, &info) == 0 && !S_ISDIR(info.st_mode));
}

void
backup_tar_remove(const struct backup_tar *tar)
{
	struct error err;

	if (file_tree_remove(tar->directory, &err) != STATUS_OK)
		kvctl_note("%s", err.text);
}

/* Skips the directories around the backups, as of an absolute path. */
static enum status
descend(char root[PATH_BYTES_MAX], struct error *err)
{
	bool is_wrapper = !store_has(root, STORE_IDENTITY_NAME);

	while (is_wrapper) {
		uint8_t store_id[STORE_ID_BYTES];
		char below[PATH_BYTES_MAX];
		struct name_list names;

		if (name_list_read(root, &names, err) != STATUS_OK)
			return err->code;
		is_wrapper = names.count == 1 &&
		    !backup_is_name(names.names[0]) &&
		    !bucket_parse_store(names.names[0], store_id);
		if (is_wrapper) {
			path_join(below, root, names.names[0]);
			memcpy(root, below, sizeof(below));
		}
		name_list_deinit(&names);
	}
	return STATUS_OK;
}

static enum status
unpack_into(const char *parent, struct backup_unpack *unpack,
    struct backup_tar *out, struct error *err)
{
	if (isatty(unpack->fd))
		return error_set(err, STATUS_INVALID,
		    "refusing to read a tar archive from a terminal");
	snprintf(out->directory, PATH_BYTES_MAX,
	    "%s/" RESTORE_TAR_PREFIX "XXXXXX", parent);
	if (mkdtemp(out->directory) == NULL)
		return error_set_errno(
		    err, errno, "cannot create a directory in %.200s", parent);
	unpack->to = out->directory;
	if (owner_give(out->directory, NULL, err) == STATUS_OK &&
	    backup_unpack_run(unpack, out->root, err) == STATUS_OK &&
	    descend(out->root, err) == STATUS_OK)
		return STATUS_OK;
	backup_tar_remove(out);
	out->directory[0] = '\0';
	return err->code;
}

static enum status
unpack_file(const char *path, const char *target, struct pace pace,
    struct backup_tar *out, struct error *err)
{
	bool is_input = strcmp(path, "-") == 0;
	struct backup_unpack unpack = {
	    .fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC),
	    .pace = pace,
	    .is_cancelled = kvctl_is_interrupted,
	    .syncs = target != NULL};
	enum status status;

	if (unpack.fd < 0)
		return error_set_errno(err, errno, "cannot open %s", path);
	/* The unpacked backup must not stay in the temporary directory. */
	if (target == NULL)
		kvctl_catch_signals();
	status = unpack_into(
	    target != NULL ? target : temporary_directory(), &unpack, out, err);
	if (!is_input)
		(void)close(unpack.fd);
	return status == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(err, "%.100s", is_input ? "standard input" : path);
}

enum status
backup_tar_unpack(const char *path, const char *target, struct pace pace,
    struct backup_tar *out, struct error *err)
{
	const char *name = find_name(path);
	char file[PATH_BYTES_MAX];
	char root[PATH_BYTES_MAX];

	if (name == NULL)
		return unpack_file(path, target, pace, out, err);
	text_copy(
	    file, sizeof(file), slice_of(path, (size_t)(name - 1 - path)));
	if (unpack_file(file, target, pace, out, err) != STATUS_OK)
		return err->code;
	path_join(root, out->root, name);
	memcpy(out->root, root, sizeof(root));
	return STATUS_OK;
}
