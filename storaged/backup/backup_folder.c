#include "storaged/backup/backup_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/os/owner_files.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/backup/backup_order.h"
#include "common/os/file_tree.h"

#define NAME_FORM "%Y-%m-%dT%H-%M-%SZ"
#define NAME_DIGITS "dddd-dd-ddTdd-dd-ddZ"
#define DRAFT_SUFFIX ".partial"

enum status
backup_folder_check_path(const char *path, struct error *err)
{
	size_t size = strlen(path);

	if (size == 0 || size > BACKUP_FOLDER_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "\"%.100s\": the path is empty or too long", path);
	return STATUS_OK;
}

void
backup_name(uint64_t now_ms, char out[BACKUP_NAME_BYTES])
{
	time_t now_s = (time_t)(now_ms / 1000);
	struct tm tm;

	CHECK(gmtime_r(&now_s, &tm) != NULL);
	CHECK(strftime(out, BACKUP_NAME_BYTES, NAME_FORM, &tm) != 0);
}

bool
backup_is_name(const char *name)
{
	const char *form = NAME_DIGITS;

	for (; *form != '\0' && *name != '\0'; form++, name++)
		if (*form == 'd' ? *name < '0' || *name > '9' : *name != *form)
			return false;
	return *form == '\0' && *name == '\0';
}

static void
read_backup(const char *folder, const char *name, struct backup *out)
{
	char identity[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct stat info;

	memcpy(out->name, name, BACKUP_NAME_BYTES);
	path_join(path, folder, name);
	path_join(identity, path, STORE_IDENTITY_NAME);
	out->owner = stat(path, &info) == 0 ? info.st_uid : 0;
	out->is_closed = access(identity, R_OK) != 0 && errno == EACCES;
	out->is_stale = store_has(path, BACKUP_STALE_NAME);
	if (store_identity_read(path, out->store_id, &ignored) != STATUS_OK)
		memset(out->store_id, 0, STORE_ID_BYTES);
}

enum status
backup_list_read(const char *folder, struct backup_list *out, struct error *err)
{
	struct name_list names;

	*out = (struct backup_list){0};
	if (name_list_read(folder, &names, err) != STATUS_OK)
		return err->code;
	out->backups = mem_new_array(names.count + 1, sizeof(*out->backups));
	for (size_t i = 0; i < names.count; i++)
		if (backup_is_name(names.names[i]))
			read_backup(folder, names.names[i],
			    &out->backups[out->count++]);
	backup_order_sort(folder, out);
	name_list_deinit(&names);
	return STATUS_OK;
}

void
backup_list_deinit(struct backup_list *list)
{
	mem_free(list->backups);
	*list = (struct backup_list){0};
}

static bool
is_of(const struct backup *backup, const uint8_t store_id[STORE_ID_BYTES])
{
	return memcmp(backup->store_id, store_id, STORE_ID_BYTES) == 0;
}

const struct backup *
backup_list_newest(
    const struct backup_list *list, const uint8_t store_id[STORE_ID_BYTES])
{
	for (size_t i = list->count; i > 0; i--)
		if (store_id == NULL || is_of(&list->backups[i - 1], store_id))
			return &list->backups[i - 1];
	return NULL;
}

const struct backup *
backup_list_current(
    const struct backup_list *list, const uint8_t store_id[STORE_ID_BYTES])
{
	for (size_t i = list->count; i > 0; i--) {
		const struct backup *backup = &list->backups[i - 1];

		if (!backup->is_stale &&
		    (store_id == NULL || is_of(backup, store_id)))
			return backup;
	}
	return backup_list_newest(list, store_id);
}

bool
backup_list_keeps(
    const struct backup_list *list, const struct backup *backup, uint64_t keep)
{
	uint64_t newer = 0;

	for (const struct backup *other = backup + 1;
	     other < list->backups + list->count; other++)
		newer += (backup->is_stale || !other->is_stale) &&
		    (backup->is_closed || is_of(other, backup->store_id));
	return newer < keep;
}

enum status
backup_refuse_closed(
    const char *folder, const struct backup *backup, struct error *err)
{
	return error_set(err, STATUS_CONFLICT,
	    "%.100s/%s is owned by uid %u, and you cannot access it; run as "
	    "root: chown -R --reference=%.100s %.100s/%s",
	    folder, backup->name, (unsigned)backup->owner, folder, folder,
	    backup->name);
}

struct measure {
	const char *root;
	struct backup_size *size;
};

static enum status
on_file(void *context, const char *name, struct error *err)
{
	const struct measure *measure = context;
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, measure->root, name);
	if (lstat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	measure->size->table_count += strstr(name, ".sst") != NULL;
	measure->size->bytes += (uint64_t)info.st_size;
	if (info.st_nlink == 1)
		measure->size->own_bytes += (uint64_t)info.st_size;
	return STATUS_OK;
}

enum status
backup_measure(const char *path, struct backup_size *out, struct error *err)
{
	struct measure measure = {path, out};
	struct file_tree_visitor visitor = {
	    .on_file = on_file, .context = &measure};

	*out = (struct backup_size){0};
	return file_tree_walk(path, &visitor, err);
}

/* The descriptor that holds the lock; -1 where another process has it. */
static int
lock_folder(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0) {
		close(fd);
		return -1;
	}
	return fd;
}

enum status
backup_draft_begin(struct backup_draft *draft, const char *folder,
    const char *name, struct error *err)
{
	bool is_taken;

	path_join(draft->target, folder, name);
	snprintf(draft->path, sizeof(draft->path), "%.1000s" DRAFT_SUFFIX,
	    draft->target);
	is_taken = path_exists(draft->target);
	if (!is_taken && mkdir(draft->path, 0750) != 0) {
		if (errno != EEXIST)
			return error_set_errno(err, errno, "%s", draft->path);
		is_taken = true;
	}
	if (is_taken)
		return error_set(err, STATUS_CONFLICT,
		    "%s: a backup with this name already exists",
		    draft->target);
	draft->lock = lock_folder(draft->path);
	if (draft->lock < 0)
		return error_set_errno(err, errno, "lock %s", draft->path);
	if (owner_give(draft->path, NULL, err) == STATUS_OK)
		return STATUS_OK;
	backup_draft_drop(draft);
	return err->code;
}

enum status
backup_draft_finish(struct backup_draft *draft, struct error *err)
{
	char folder[PATH_BYTES_MAX];
	enum status status =
	    path_rename(file_system_real(), draft->path, draft->target, err);

	if (status != STATUS_OK) {
		backup_draft_drop(draft);
		return status;
	}
	path_around(folder, draft->target);
	status = directory_sync(file_system_real(), folder, err);
	close(draft->lock);
	return status;
}

void
backup_draft_drop(struct backup_draft *draft)
{
	struct error ignored;

	(void)!file_tree_remove(draft->path, &ignored);
	close(draft->lock);
}

enum status
backup_remove(
    const char *folder, const struct backup *backup, struct error *err)
{
	char path[PATH_BYTES_MAX];
	char draft[PATH_BYTES_MAX];

	path_join(path, folder, backup->name);
	snprintf(draft, sizeof(draft), "%.1000s" DRAFT_SUFFIX, path);
	return path_rename(file_system_real(), path, draft, err) == STATUS_OK
	    ? file_tree_remove(draft, err)
	    : err->code;
}

enum status
backup_folder_give(const char *folder, struct error *err)
{
	struct name_list names;
	struct stat info;

	if (geteuid() != 0)
		return STATUS_OK;
	if (stat(folder, &info) != 0)
		return error_set_errno(err, errno, "%s", folder);
	if (info.st_uid == 0)
		return STATUS_OK;
	if (name_list_read(folder, &names, err) != STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	for (size_t i = 0; i < names.count && err->code == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		path_join(path, folder, names.names[i]);
		if (!backup_is_name(names.names[i]))
			continue;
		owner_files_give(path, info.st_uid, info.st_gid);
		err->code = owner_give(path, NULL, err);
	}
	name_list_deinit(&names);
	return err->code;
}

static bool
is_draft(const char *name)
{
	char copy[BACKUP_NAME_BYTES];

	snprintf(copy, sizeof(copy), "%s", name);
	return backup_is_name(copy) &&
	    strcmp(name + strlen(copy), DRAFT_SUFFIX) == 0;
}

static enum status
clear_draft(void *context, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status;
	int lock;

	if (!is_draft(name))
		return STATUS_OK;
	path_join(path, context, name);
	lock = lock_folder(path);
	if (lock < 0)
		return STATUS_OK;
	status = file_tree_remove(path, err);
	close(lock);
	return status;
}

enum status
backup_drafts_clear(const char *folder, struct error *err)
{
	return directory_list(
	    folder, clear_draft, (void *)(uintptr_t)folder, err);
}
