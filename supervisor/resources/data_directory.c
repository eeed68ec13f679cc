#include "supervisor/resources/data_directory.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/os/random.h"
#include "common/store/store_identity.h"
#include "common/store/store_instance.h"
#include "common/store/store_layout.h"
#include "common/store/store_lock.h"
#include "common/store/store_mark.h"
#include "supervisor/output/notify.h"
#include "supervisor/resources/data_files.h"

/* One that nobody has reaped yet looks alive: it gets the benefit of doubt. */
#define LOCK_DOUBT_MS 1000
/* Long paths are cut in messages, so that the remedy behind them fits. */
#define SHOWN "%.100s"

struct data_directory {
	char path[PATH_BYTES_MAX];
	struct file *lock;
	int left_lock; /* held since an earlier program; else -1 */
	uint8_t store_id[STORE_ID_BYTES];
	char store_id_hex[STORE_ID_HEX_BYTES];
	uint64_t instance_id; /* 0 until it is on disk */
};

static enum status
check_is_ours_or_empty(void *context, const char *name, struct error *err)
{
	static const char *const ours[] = {STORE_LOCK_NAME, STORE_RUNTIME_NAME,
	    "runtime.new", "store.new", STORE_UNUSED_NAME, STORE_INSTANCE_NAME,
	    STORE_CREATED_0_6_NAME, STORE_CREATED_0_7_NAME,
	    STORE_CREATED_0_8_NAME, STORE_NO_LEAKS_NAME, STORE_PASSWORD_NAME,
	    "lost+found"};
	const char *path = context;
	char index[PATH_BYTES_MAX];

	/* Another disk may be mounted there, but must hold no files. */
	if (strcmp(name, STORE_INDEX) == 0) {
		path_join(index, path, name);
		if (directory_list(index, check_is_ours_or_empty, index, err) ==
		    STATUS_OK)
			return STATUS_OK;
	}
	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++) {
		if (strcmp(name, ours[i]) == 0)
			return STATUS_OK;
	}
	return error_set(err, STATUS_INVALID,
	    "data directory " SHOWN
	    " is not a store: it contains \"%.40s\" but no file \"store\"; "
	    "choose an empty one with -data-dir",
	    path, name);
}

static enum status
check_access(const char *path, struct error *err)
{
	struct stat info;

	if (stat(path, &info) != 0)
		return error_set_errno(
		    err, errno, "data directory " SHOWN, path);
	if (!S_ISDIR(info.st_mode))
		return error_set(err, STATUS_INVALID,
		    "data directory " SHOWN
		    " is not a directory; choose another with -data-dir",
		    path);
	if (access(path, R_OK | W_OK | X_OK) == 0)
		return STATUS_OK;
	if (errno == EROFS)
		return error_set(err, STATUS_CONFLICT,
		    "data directory " SHOWN " is on a read-only file system%s",
		    path, notify_unit_advice());
	return error_set(err, STATUS_CONFLICT,
	    "data directory " SHOWN
	    " is not writable by uid %u; it belongs to uid %u: chown -R %u it, "
	    "or choose another with -data-dir",
	    path, (unsigned)geteuid(), (unsigned)info.st_uid,
	    (unsigned)geteuid());
}

static enum status
create_folder(const char *path, struct error *err)
{
	if (mkdir(path, 0750) == 0 || errno == EEXIST)
		return STATUS_OK;
	if (errno == ENOENT)
		return error_set(err, STATUS_UNAVAILABLE,
		    "data directory " SHOWN
		    " cannot be created: its parent directory does not exist; "
		    "mkdir -p it first",
		    path);
	return error_set(err, STATUS_UNAVAILABLE,
	    "data directory " SHOWN " cannot be created: %s%s; choose another "
	    "with -data-dir",
	    path, strerror(errno), errno == EROFS ? notify_unit_advice() : "");
}

static enum status
take_lock(struct data_directory *directory, struct error *err)
{
	pid_t owner;
	enum status status =
	    store_lock_take(directory->lock, LOCK_DOUBT_MS, &owner, err);

	return status != STATUS_BUSY
	    ? status
	    : error_set(err, STATUS_BUSY,
		  "data directory " SHOWN
		  " is in use by another server (process %d); stop it, or "
		  "choose another with -data-dir",
		  directory->path, (int)owner);
}

/* Keeps the file's block: on a full disk another program would take it. */
static enum status
overwrite(struct file *file, const char *text, struct error *err)
{
	if (file_write_at(file, 0, slice_of_string(text), err) != STATUS_OK)
		return err->code;
	return file_truncate(file, strlen(text), err);
}

static enum status
lock_directory(struct data_directory *directory, struct error *err)
{
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];
	char text[24];
	enum status status;

	path_join(path, directory->path, STORE_LOCK_NAME);
	/* Not file_create: that would empty what another server has written. */
	status = file_open_writable(fs, path, &directory->lock, err);
	if (status == STATUS_NOT_FOUND)
		status = file_create(fs, path, &directory->lock, err);
	if (status != STATUS_OK ||
	    (directory->left_lock < 0 &&
		take_lock(directory, err) != STATUS_OK))
		return err->code;
	snprintf(text, sizeof(text), "%d\n", (int)getpid());
	status = overwrite(directory->lock, text, err);
	/* An empty file has no block, and the lock works without the id. */
	return status == STATUS_NO_SPACE ? STATUS_OK : status;
}

static enum status
identity_read(struct data_directory *directory, struct error *err)
{
	struct error cause;
	enum status status =
	    store_identity_read(directory->path, directory->store_id, &cause);

	if (status == STATUS_CORRUPT)
		return error_set(err, STATUS_CORRUPT,
		    "data directory " SHOWN
		    ": file \"store\" is damaged; kvctl db repair recreates it",
		    directory->path);
	if (status == STATUS_INVALID || status == STATUS_VERSION)
		return error_set(err, status, "data directory " SHOWN " %s%s",
		    directory->path, cause.text,
		    status == STATUS_INVALID ? "; choose another with -data-dir"
					     : "");
	return status == STATUS_OK ? STATUS_OK : error_copy(err, &cause);
}

static enum status
identity_create(struct data_directory *directory, struct error *err)
{
	char path[PATH_BYTES_MAX];

	/*
	 * The folder may be new: its own name is to be on disk before it holds
	 * anything. With an identity in it, it was.
	 */
	path_join(path, directory->path, "..");
	if (directory_sync(file_system_real(), path, err) != STATUS_OK)
		return err->code;
	/* A new store is a new instance. */
	path_join(path, directory->path, STORE_INSTANCE_NAME);
	(void)unlink(path);
	path_join(path, directory->path, STORE_PASSWORD_NAME);
	(void)unlink(path);
	/* Before the identity, which without it tells of a store. */
	if (store_mark_set(file_system_real(), directory->path,
		STORE_UNUSED_NAME, err) != STATUS_OK ||
	    store_mark_set(file_system_real(), directory->path,
		STORE_CREATED_0_6_NAME, err) != STATUS_OK ||
	    store_mark_set(file_system_real(), directory->path,
		STORE_CREATED_0_7_NAME, err) != STATUS_OK ||
	    store_mark_set(file_system_real(), directory->path,
		STORE_CREATED_0_8_NAME, err) != STATUS_OK)
		return err->code;
	random_fill(directory->store_id, sizeof(directory->store_id));
	return store_identity_write(
	    file_system_real(), directory->path, directory->store_id, err);
}

static enum status
open_locked(struct data_directory *directory, struct error *err)
{
	enum status status;

	/* Before the lock file is made: a foreign folder stays as it is. */
	if (data_files_check(directory->path, err) != STATUS_OK)
		return err->code;
	status = identity_read(directory, err);
	if (status == STATUS_NOT_FOUND)
		status = directory_list(directory->path, check_is_ours_or_empty,
		    directory->path, err);
	if (status != STATUS_OK)
		return status;
	if (lock_directory(directory, err) != STATUS_OK)
		return err->code;
	/* Again, since another server may have been in between. */
	status = identity_read(directory, err);
	if (status == STATUS_NOT_FOUND)
		status = identity_create(directory, err);
	return status;
}

enum status
data_directory_open(
    const char *path, int lock, struct data_directory **out, struct error *err)
{
	struct data_directory *directory;
	char *real;

	*out = NULL;
	if ((!owner_must_stay_root() && owner_become(path, err) != STATUS_OK) ||
	    create_folder(path, err) != STATUS_OK)
		return err->code;
	real = realpath(path, NULL);
	if (real == NULL)
		return error_set_errno(
		    err, errno, "data directory " SHOWN, path);
	if (check_access(real, err) != STATUS_OK) {
		free(real);
		return err->code;
	}
	directory = mem_new(sizeof(*directory));
	directory->left_lock = lock;
	/* Room for names of files within. */
	if (strlen(real) > sizeof(directory->path) - 100)
		error_set(err, STATUS_INVALID,
		    "data directory " SHOWN "...: the path is too long", real);
	else
		snprintf(directory->path, sizeof(directory->path), "%s", real);
	free(real);
	if (directory->path[0] == '\0' ||
	    open_locked(directory, err) != STATUS_OK)
		goto fail;
	for (size_t i = 0; i < STORE_ID_BYTES; i++)
		snprintf(directory->store_id_hex + 2 * i, 3, "%02x",
		    directory->store_id[i]);
	*out = directory;
	return STATUS_OK;
fail:
	data_directory_close(directory);
	return err->code;
}

const char *
data_directory_path(const struct data_directory *directory)
{
	return directory->path;
}

const char *
data_directory_store_id(const struct data_directory *directory)
{
	return directory->store_id_hex;
}

uint64_t
data_directory_instance_id(struct data_directory *directory)
{
	uint64_t *id = &directory->instance_id;
	const char *path = directory->path;
	struct error err;

	if (*id != 0)
		return *id;
	if (store_instance_read(path, id, &err) != STATUS_OK ||
	    (*id == 0 && store_instance_create(path, id, &err) != STATUS_OK))
		log_event(LOG_WARN, "instance_id_missing",
		    "reason=\"%s\" text=\"a single node cannot be a shard "
		    "until a reload has stored its id\"",
		    err.text);
	return *id;
}

int
data_directory_lock_fd(const struct data_directory *directory)
{
	return directory->left_lock >= 0 ? directory->left_lock
					 : file_descriptor(directory->lock);
}

enum status
data_directory_check_alone(
    const struct data_directory *directory, struct error *err)
{
	if (!store_is_member(directory->path) &&
	    !store_has(directory->path, STORE_BOOTSTRAP_NAME))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "data directory " SHOWN " belongs to a cluster node; start it with "
	    "-replication-addr and -peers",
	    directory->path);
}

static enum status
replace_note(const char *path, const char *line, struct error *err)
{
	struct file_system *fs = file_system_real();
	enum status status = file_replace(fs, path, slice_of_string(line), err);
	struct error ignored;
	struct file *file;

	if (status != STATUS_NO_SPACE ||
	    file_open_writable(fs, path, &file, &ignored) != STATUS_OK)
		return status;
	status = overwrite(file, line, err);
	file_close(file);
	return status;
}

enum status
data_directory_note_runtime(struct data_directory *directory,
    const char *runtime_path, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct buffer noted = {0};
	char path[PATH_BYTES_MAX];
	char line[PATH_BYTES_MAX + 1];
	int size = snprintf(line, sizeof(line), "%s\n", runtime_path);
	bool is_noted;

	CHECK(size > 0 && (size_t)size < sizeof(line));
	path_join(path, directory->path, STORE_RUNTIME_NAME);
	is_noted =
	    file_read_whole(fs, path, sizeof(line), &noted, err) == STATUS_OK &&
	    slice_equal(buffer_slice(&noted), slice_of_string(line));
	buffer_deinit(&noted);
	return is_noted ? STATUS_OK : replace_note(path, line, err);
}

enum status
data_directory_note_restore(struct data_directory *directory, struct error *err)
{
	return data_directory_is_restored(directory)
	    ? store_mark_set(
		  file_system_real(), directory->path, STORE_REWOUND_NAME, err)
	    : STATUS_OK;
}

bool
data_directory_is_restored(const struct data_directory *directory)
{
	return !store_has(directory->path, STORE_RUNTIME_NAME) &&
	    !store_has(directory->path, STORE_UNUSED_NAME);
}

void
data_directory_close(struct data_directory *directory)
{
	if (directory == NULL)
		return;
	file_close(directory->lock);
	if (directory->left_lock >= 0)
		close(directory->left_lock);
	mem_free(directory);
}
