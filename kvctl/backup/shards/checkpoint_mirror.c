#include "kvctl/backup/shards/checkpoint_mirror.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/lsm/table/table_format.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/store/store_layout.h"
#include "kvctl/cli/temporary_file.h"

#define MIRROR_SUFFIX ".mirror"
/* Far above the size of any table. It bounds the memory of a plan. */
#define FILE_BYTES_MAX (UINT64_C(1) << 40)

/* Appends the steps that read a file from `offset` to `size`. */
static void
plan_reads(
    struct buffer *plan, const char *name, uint64_t offset, uint64_t size)
{
	struct backup_request read = {.verb = BACKUP_READ, .number = offset};

	snprintf(read.name, sizeof(read.name), "%s", name);
	for (; read.number < size; read.number += BACKUP_READ_BYTES)
		buffer_append(plan, &read, sizeof(read));
}

/* The state of fetch_parts(). */
struct fetch {
	const struct checkpoint_mirror *mirror;
	uint64_t unpaced_bytes;
};

/* Each file has its final size before its first part arrives. */
static enum status
store_part(void *context, const struct backup_request *read, struct slice bytes,
    struct error *err)
{
	struct fetch *fetch = context;
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;
	uint64_t size = 0;

	if (kvctl_is_interrupted())
		return error_set(err, STATUS_SHUTDOWN, "interrupted");
	path_join(path, fetch->mirror->path, read->name);
	if (file_open_writable(file_system_real(), path, &file, err) !=
	    STATUS_OK)
		return err->code;
	status = file_size(file, &size, err);
	if (status == STATUS_OK &&
	    bytes.size < u64_min(size - read->number, BACKUP_READ_BYTES))
		status = error_set(err, STATUS_CORRUPT,
		    "the node's %s is truncated", read->name);
	if (status == STATUS_OK)
		status = file_write_at(file, read->number, bytes, err);
	file_close(file);
	fetch->unpaced_bytes += bytes.size;
	return status;
}

/*
 * With --rate, each pipeline reads what one second allows. The pause must come
 * between two pipelines, where it does not delay the renewal of the lease.
 */
static enum status
fetch_parts(struct checkpoint_mirror *mirror, const struct buffer *plan,
    struct error *err)
{
	const struct backup_request *reads =
	    (const void *)buffer_slice(plan).data;
	size_t count = buffer_size(plan) / sizeof(*reads);
	uint64_t rate = mirror->pace.bytes_per_s;
	size_t step = rate == 0 ? count : u64_max(rate / BACKUP_READ_BYTES, 1);

	for (size_t i = 0; i < count; i += step) {
		struct fetch fetch = {.mirror = mirror};

		if (remote_store_read(mirror->store, reads + i,
			u64_min(step, count - i), store_part, &fetch,
			err) != STATUS_OK)
			return err->code;
		pthread_mutex_lock(&mirror->pace_mutex);
		pace_keep(&mirror->pace, fetch.unpaced_bytes);
		pthread_mutex_unlock(&mirror->pace_mutex);
	}
	return STATUS_OK;
}

static enum status
fetch_table(void *context, const char *name, struct error *err)
{
	struct checkpoint_mirror *mirror = context;
	char path[PATH_BYTES_MAX];
	struct buffer plan = {0};
	enum status status;
	struct stat info;

	path_join(path, mirror->path, name);
	if (stat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	plan_reads(&plan, name, 0, (uint64_t)info.st_size);
	status = fetch_parts(mirror, &plan, err);
	buffer_deinit(&plan);
	return status;
}

/* A failure only keeps the space in use. */
static void
release_table(void *context, const char *name)
{
	const struct checkpoint_mirror *mirror = context;
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, mirror->path, name);
	if (stat(path, &info) == 0 && truncate(path, 0) == 0)
		(void)!truncate(path, info.st_size);
}

/* Creates the next file of the list, and plans the reads that it needs now. */
static enum status
add_file(const struct checkpoint_mirror *mirror, struct slice *files,
    struct buffer *plan, struct error *err)
{
	char name[BACKUP_FILE_NAME_BYTES];
	char path[PATH_BYTES_MAX];
	struct slice listed;
	struct file *file;
	uint64_t size;

	if (!u64_take(files, &size) || !sized_take(files, &listed) ||
	    !backup_request_is_file_name(listed) || size > FILE_BYTES_MAX)
		return error_set(err, STATUS_CORRUPT,
		    "the node's list of files is malformed");
	text_copy(name, sizeof(name), listed);
	path_join(path, mirror->path, name);
	if (file_create_new(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	file_close(file);
	if (truncate(path, (off_t)size) != 0)
		return error_set_errno(err, errno, "%s", path);
	plan_reads(plan, name,
	    path_ends_with(name, ".sst") ? u64_excess(size, TABLE_FOOTER_BYTES)
					 : 0,
	    size);
	return STATUS_OK;
}

static enum status
add_files(
    struct checkpoint_mirror *mirror, struct slice files, struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer plan = {0};

	while (status == STATUS_OK && files.size > 0)
		status = add_file(mirror, &files, &plan, err);
	if (status == STATUS_OK)
		status = fetch_parts(mirror, &plan, err);
	buffer_deinit(&plan);
	return status;
}

/* Returns -1 if the directory is in use, or belongs to another user. */
static int
lock_directory(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat info;

	if (fd < 0 ||
	    (fstat(fd, &info) == 0 && info.st_uid == geteuid() &&
		flock(fd, LOCK_EX | LOCK_NB) == 0))
		return fd;
	close(fd);
	return -1;
}

static void
remove_directory(const char *path, int lock)
{
	struct error err;

	if (file_tree_remove(path, &err) != STATUS_OK)
		kvctl_note("%s", err.text);
	if (lock >= 0)
		close(lock);
}

/* A killed kvctl leaves its mirror, with unencrypted tables. */
static void
remove_abandoned(void)
{
	char pattern[PATH_BYTES_MAX];
	glob_t found;

	snprintf(pattern, sizeof(pattern), "%.500s/kvctl-??????" MIRROR_SUFFIX,
	    temporary_directory());
	if (glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		int lock = lock_directory(found.gl_pathv[i]);

		if (lock >= 0)
			remove_directory(found.gl_pathv[i], lock);
	}
	globfree(&found);
}

enum status
checkpoint_mirror_open(
    struct checkpoint_mirror *mirror, struct slice files, struct error *err)
{
	static const char *const directories[] = {"", STORE_TABLES};
	char path[PATH_BYTES_MAX];

	pthread_mutex_init(&mirror->pace_mutex, NULL);
	mirror->supply =
	    (struct table_supply){fetch_table, release_table, mirror};
	remove_abandoned();
	if (temporary_directory_create(path, err) != STATUS_OK)
		return err->code;
	/* Only a locked directory gets the suffix. NFS may refuse the lock. */
	mirror->lock = lock_directory(path);
	snprintf(
	    mirror->path, sizeof(mirror->path), "%.600s" MIRROR_SUFFIX, path);
	if (mirror->lock < 0 || rename(path, mirror->path) != 0)
		snprintf(mirror->path, sizeof(mirror->path), "%s", path);
	for (size_t i = 0; i < 2; i++) {
		store_path(
		    path, mirror->path, STORE_ONLY_SHARD, directories[i]);
		if (directory_create(file_system_real(), path, 0750, err) !=
		    STATUS_OK)
			return err->code;
	}
	return add_files(mirror, files, err);
}

void
checkpoint_mirror_close(struct checkpoint_mirror *mirror)
{
	if (mirror->path[0] != '\0')
		remove_directory(mirror->path, mirror->lock);
	pthread_mutex_destroy(&mirror->pace_mutex);
}
