#include "common/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/os/bus_guard.h"
#include "common/os/file_copy.h"
#include "common/os/path.h"

#ifndef MFD_NOEXEC_SEAL
#define MFD_NOEXEC_SEAL 8u
#endif

#define HUGE_PAGE_BYTES ((size_t)2 << 20)
/* Since Linux 6.1; the C library's headers may be older. */
#ifndef MADV_COLLAPSE
#define MADV_COLLAPSE 25
#endif

#define SHARED_MODE 0640
#define PRIVATE_MODE 0600

struct file {
	struct file_system *fs; /* borrowed */
	int fd;
	char *path;
	bool is_direct; /* it is read past the page cache */
};

static enum status
open_with_mode(struct file_system *fs, const char *path, int flags, mode_t mode,
    struct file **out, struct error *err)
{
	int fd = fs->open(fs, path, flags, mode);
	struct file *file;

	*out = NULL;
	if (fd < 0 && errno == ENOENT)
		return error_set(
		    err, STATUS_NOT_FOUND, "open %s: no such file", path);
	if (fd < 0 && errno == EEXIST)
		return error_set(
		    err, STATUS_CONFLICT, "create %s: already exists", path);
	if (fd < 0)
		return error_set_errno(err, errno, "open %s", path);
	file = mem_new(sizeof(*file));
	file->fs = fs;
	file->fd = fd;
	file->path = mem_dup_string(path);
	*out = file;
	return STATUS_OK;
}

static enum status
open_as(struct file_system *fs, const char *path, int flags, struct file **out,
    struct error *err)
{
	return open_with_mode(fs, path, flags, SHARED_MODE, out, err);
}

enum status
file_open(struct file_system *fs, const char *path, struct file **out,
    struct error *err)
{
	return open_as(fs, path, O_RDONLY, out, err);
}

enum status
file_open_writable(struct file_system *fs, const char *path, struct file **out,
    struct error *err)
{
	return open_as(fs, path, O_RDWR, out, err);
}

enum status
file_create(struct file_system *fs, const char *path, struct file **out,
    struct error *err)
{
	return open_as(fs, path, O_RDWR | O_CREAT | O_TRUNC, out, err);
}

enum status
file_create_new(struct file_system *fs, const char *path, struct file **out,
    struct error *err)
{
	return open_as(fs, path, O_RDWR | O_CREAT | O_EXCL, out, err);
}

void
file_close(struct file *file)
{
	if (file == NULL)
		return;
	/* What must be durable was synced; close has nothing more to say. */
	(void)file->fs->close(file->fs, file->fd);
	mem_free(file->path);
	mem_free(file);
}

int
file_descriptor(const struct file *file)
{
	return file->fd;
}

const char *
file_path(const struct file *file)
{
	return file->path;
}

/*
 * A write lease is granted only to the sole opener. An open() during the lease
 * signals its holder, by default with the fatal SIGIO. Releasing a lease
 * restores that default.
 *
 * On a stacked file system such as overlayfs, a mapping refers to the
 * underlying file and does not prevent a lease. So the caller names the type of
 * file system that it trusts.
 */
static bool
is_unshared_on(struct file *file, long file_system_type)
{
	struct statfs info;

	return fstatfs(file->fd, &info) == 0 &&
	    info.f_type == file_system_type &&
	    fcntl(file->fd, F_SETSIG, SIGURG) == 0 &&
	    fcntl(file->fd, F_SETLEASE, F_WRLCK) == 0 &&
	    fcntl(file->fd, F_SETLEASE, F_UNLCK) == 0;
}

bool
file_is_unshared(struct file *file)
{
	return is_unshared_on(file, TMPFS_MAGIC);
}

void
file_free_in_steps(struct file *file, uint64_t step_bytes)
{
	const off_t step = (off_t)step_bytes;
	struct stat info;

	/* A backup may have a link to it, and a reader a mapping. */
	if (fstat(file->fd, &info) != 0 || info.st_nlink > 0 ||
	    !is_unshared_on(file, EXT4_SUPER_MAGIC))
		return;
	/*
	 * After a sendfile(), a socket may still hold pages of the file. A cut
	 * within a folio would zero the rest of it, so each cut is aligned.
	 */
	for (off_t size = (info.st_size - 1) / step * step; size > 0;
	     size -= step)
		if (file->fs->ftruncate(file->fs, file->fd, size) != 0)
			return;
}

void
file_set_path(struct file *file, const char *path)
{
	mem_free(file->path);
	file->path = mem_dup_string(path);
}

enum status
file_size(struct file *file, uint64_t *size_bytes, struct error *err)
{
	struct stat info;

	if (fstat(file->fd, &info) != 0)
		return error_set_errno(err, errno, "stat %s", file->path);
	*size_bytes = (uint64_t)info.st_size;
	return STATUS_OK;
}

enum status
file_read_at(struct file *file, uint64_t offset, void *bytes, size_t size,
    size_t *got, struct error *err)
{
	*got = 0;
	/* A direct read that stopped within a page has met the end. */
	while (*got < size &&
	    (!file->is_direct || *got % FILE_DIRECT_ALIGN == 0)) {
		ssize_t count =
		    file->fs->pread(file->fs, file->fd, (uint8_t *)bytes + *got,
			size - *got, (off_t)(offset + *got));

		if (count < 0 && errno == EINTR)
			continue;
		if (count < 0)
			return error_set_errno(
			    err, errno, "read %s", file->path);
		if (count == 0)
			break;
		*got += (size_t)count;
	}
	return STATUS_OK;
}

enum status
file_read_direct(struct file *file, uint64_t offset, void *bytes, size_t size,
    size_t *got, struct error *err)
{
	struct iovec vector = {bytes, size};
	bool lets_go;

	CHECK(offset % FILE_DIRECT_ALIGN == 0);
	CHECK(size % FILE_DIRECT_ALIGN == 0);
	CHECK((uintptr_t)bytes % FILE_DIRECT_ALIGN == 0);
	if (!file->is_direct)
		file->is_direct = fcntl(file->fd, F_SETFL, O_DIRECT) == 0;
	/* Unless the cache has all of it already. */
	lets_go = !file->is_direct &&
	    preadv2(file->fd, &vector, 1, (off_t)offset, RWF_NOWAIT) !=
		(ssize_t)size;
	if (file_read_at(file, offset, bytes, size, got, err) != STATUS_OK)
		return err->code;
	if (lets_go)
		file_forget_pages(file, offset, size);
	return STATUS_OK;
}

void *
file_direct_memory(size_t size)
{
	void *bytes = NULL;

	CHECK(posix_memalign(&bytes, FILE_DIRECT_ALIGN, size) == 0);
	return memset(bytes, 0, size);
}

enum status
file_write_at(
    struct file *file, uint64_t offset, struct slice bytes, struct error *err)
{
	size_t done = 0;

	while (done < bytes.size) {
		ssize_t count =
		    file->fs->pwrite(file->fs, file->fd, bytes.data + done,
			bytes.size - done, (off_t)(offset + done));

		if (count < 0 && errno == EINTR)
			continue;
		if (count < 0)
			return error_set_errno(
			    err, errno, "write %s", file->path);
		done += (size_t)count;
	}
	return STATUS_OK;
}

struct mapped_write {
	struct file *file;
	void *mapping;
	uint64_t offset;
	struct slice bytes;
};

/* Runs inside a bus guard. */
static enum status
write_mapped(void *context, struct error *err)
{
	const struct mapped_write *write = context;
	struct file *file = write->file;
	size_t done = 0;

	while (done < write->bytes.size) {
		ssize_t count = file->fs->mapped_write(file->fs, file->fd,
		    write->mapping, write->bytes.data + done,
		    write->bytes.size - done, (off_t)(write->offset + done));

		if (count < 0)
			return error_set_errno(
			    err, errno, "write %s", file->path);
		done += (size_t)count;
	}
	return STATUS_OK;
}

enum status
file_write_mapped(struct file *file, void *mapping, uint64_t offset,
    struct slice bytes, struct error *err)
{
	struct mapped_write write = {file, mapping, offset, bytes};

	if (bus_guard_run(write_mapped, &write, err) != STATUS_OK)
		return error_wrap(err, "%s", file->path);
	return STATUS_OK;
}

void
file_write_out(struct file *file, uint64_t offset, uint64_t size_bytes)
{
	file->fs->write_out(
	    file->fs, file->fd, (off_t)offset, (off_t)size_bytes);
}

enum status
file_sync(struct file *file, struct error *err)
{
	sync_point("file_sync");
	if (file->fs->fdatasync(file->fs, file->fd) != 0) {
		error_set_errno(err, errno, "sync %s", file->path);
		return err->code = STATUS_UNSYNCED;
	}
	return STATUS_OK;
}

enum status
file_truncate(struct file *file, uint64_t size_bytes, struct error *err)
{
	if (file->fs->ftruncate(file->fs, file->fd, (off_t)size_bytes) != 0)
		return error_set_errno(err, errno, "truncate %s", file->path);
	return STATUS_OK;
}

enum status
file_allocate(struct file *file, uint64_t size_bytes, struct error *err)
{
	int result;

	/* A signal ends it early, on tmpfs above all. */
	do {
		result =
		    file->fs->allocate(file->fs, file->fd, (off_t)size_bytes);
	} while (result != 0 && errno == EINTR);
	if (result != 0)
		return error_set_errno(err, errno, "allocate %s", file->path);
	return STATUS_OK;
}

enum status
file_reserve(struct file *file, uint64_t size_bytes, struct error *err)
{
	int result;

	do {
		result =
		    file->fs->reserve(file->fs, file->fd, (off_t)size_bytes);
	} while (result != 0 && errno == EINTR);
	if (result != 0)
		return error_set_errno(
		    err, errno, "reserve space for %s", file->path);
	return STATUS_OK;
}

/*
 * Where a large mapping is to begin, so that huge pages fit into it. Another
 * thread may take the place first: then it begins elsewhere, and all goes on
 * with small ones.
 */
static void *
place_for(size_t size_bytes)
{
	size_t room_bytes = size_bytes + HUGE_PAGE_BYTES;
	void *room;

	if (size_bytes < HUGE_PAGE_BYTES)
		return NULL;
	room = mmap(
	    NULL, room_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (room == MAP_FAILED)
		return NULL;
	file_unmap(room, room_bytes);
	return (void *)(((uintptr_t)room + HUGE_PAGE_BYTES - 1) &
	    ~(uintptr_t)(HUGE_PAGE_BYTES - 1));
}

enum status
file_map(struct file *file, size_t size_bytes, bool writable, void **out,
    struct error *err)
{
	int protection = writable ? PROT_READ | PROT_WRITE : PROT_READ;

	*out = mmap(place_for(size_bytes), size_bytes, protection, MAP_SHARED,
	    file->fd, 0);
	if (*out == MAP_FAILED) {
		*out = NULL;
		return error_set_errno(err, errno, "map %s", file->path);
	}
	return STATUS_OK;
}

void
file_unmap(void *mapping, size_t size_bytes)
{
	if (mapping != NULL)
		CHECK(munmap(mapping, size_bytes) == 0);
}

/* Makes all pages of a writable mapping of tmpfs present. */
static void
populate(void *mapping, size_t size_bytes)
{
	const volatile uint8_t *bytes = mapping;

#ifdef MADV_POPULATE_WRITE
	if (madvise(mapping, size_bytes, MADV_POPULATE_WRITE) == 0)
		return;
#endif
	/* A kernel before 5.14: a read of each page does as well. */
	for (size_t i = 0; i < size_bytes; i += 4096)
		(void)bytes[i];
}

enum status
file_map_new(
    struct file *file, size_t size_bytes, void **out, struct error *err)
{
	static const uint8_t zero;
	enum status status = file_truncate(file, size_bytes, err);

	*out = NULL;
	/* The kernel makes no huge page where there is nothing at all. */
	for (size_t at = 0;
	     status == STATUS_OK && at + HUGE_PAGE_BYTES <= size_bytes;
	     at += HUGE_PAGE_BYTES)
		status = file_write_at(file, at, slice_of(&zero, 1), err);
	if (status == STATUS_OK)
		status = file_map(file, size_bytes, true, out, err);
	if (status != STATUS_OK)
		return status;
	/* Before the rest has small ones. That it fails costs speed alone. */
	(void)madvise(*out, size_bytes, MADV_COLLAPSE);
	if (file_allocate(file, size_bytes, err) != STATUS_OK) {
		file_unmap(*out, size_bytes);
		*out = NULL;
		return err->code;
	}
	populate(*out, size_bytes);
	return STATUS_OK;
}

void
file_prefault(void *mapping, size_t size_bytes)
{
#ifdef MADV_POPULATE_WRITE
	(void)madvise(mapping, size_bytes, MADV_POPULATE_WRITE);
#else
	(void)mapping;
	(void)size_bytes;
#endif
}

void
file_leave_pages(void *mapping, size_t size_bytes)
{
	(void)madvise(mapping, size_bytes, MADV_DONTNEED);
}

void
file_forget_pages(struct file *file, uint64_t offset, uint64_t size_bytes)
{
	(void)posix_fadvise(
	    file->fd, (off_t)offset, (off_t)size_bytes, POSIX_FADV_DONTNEED);
}

enum status
file_read_whole(struct file_system *fs, const char *path, size_t size_max,
    struct buffer *out, struct error *err)
{
	struct file *file;
	uint64_t size;
	size_t got;

	if (file_open(fs, path, &file, err) != STATUS_OK)
		return err->code;
	if (file_size(file, &size, err) != STATUS_OK)
		goto fail;
	if (size > size_max) {
		error_set(err, STATUS_INVALID,
		    "%s: %llu bytes, more than the limit of %zu", path,
		    (unsigned long long)size, size_max);
		goto fail;
	}
	if (file_read_at(file, 0, buffer_reserve(out, (size_t)size),
		(size_t)size, &got, err) != STATUS_OK)
		goto fail;
	buffer_commit(out, got);
	file_close(file);
	return STATUS_OK;
fail:
	file_close(file);
	return err->code;
}

/* Writes a new file under a passing name, and gives it its own. */
static enum status
put(struct file_system *fs, const char *path, struct slice bytes, mode_t mode,
    bool syncs, struct error *err)
{
	char passing[PATH_BYTES_MAX];
	struct file *file;
	int size = snprintf(passing, sizeof(passing), "%s.new", path);
	enum status status;

	CHECK(size > 0 && size < PATH_BYTES_MAX);
	if (open_with_mode(fs, passing, O_RDWR | O_CREAT | O_TRUNC, mode, &file,
		err) != STATUS_OK)
		return err->code;
	status = file_write_at(file, 0, bytes, err);
	if (status == STATUS_OK && syncs)
		status = file_sync(file, err);
	file_close(file);
	return status == STATUS_OK ? path_rename(fs, passing, path, err)
				   : status;
}

enum status
file_put(struct file_system *fs, const char *path, struct slice bytes,
    struct error *err)
{
	return put(fs, path, bytes, SHARED_MODE, false, err);
}

static enum status
replace(struct file_system *fs, const char *path, struct slice bytes,
    mode_t mode, struct error *err)
{
	char directory[PATH_BYTES_MAX];
	const char *slash = strrchr(path, '/');

	snprintf(directory, sizeof(directory), "%.*s",
	    slash == NULL ? 1 : (int)(slash - path),
	    slash == NULL ? "." : path);
	if (put(fs, path, bytes, mode, true, err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, directory[0] == '\0' ? "/" : directory, err);
}

enum status
file_replace(struct file_system *fs, const char *path, struct slice bytes,
    struct error *err)
{
	return replace(fs, path, bytes, SHARED_MODE, err);
}

enum status
file_replace_private(struct file_system *fs, const char *path,
    struct slice bytes, struct error *err)
{
	return replace(fs, path, bytes, PRIVATE_MODE, err);
}

enum status
file_link(
    struct file_system *fs, const char *from, const char *to, struct error *err)
{
	struct error ignored;
	struct file *source;
	struct file *target;
	enum status status;
	uint64_t size = 0;

	if (fs->link(fs, from, to) == 0)
		return STATUS_OK;
	if (errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS &&
	    errno != EMLINK)
		return error_set_errno(err, errno, "link %s to %s", from, to);
	if (file_open(fs, from, &source, err) != STATUS_OK)
		return err->code;
	status = file_create_new(fs, to, &target, err);
	if (status == STATUS_OK) {
		status = file_size(source, &size, err);
		if (status == STATUS_OK)
			status = file_copy(source, 0, size, target, err);
		file_close(target);
		if (status != STATUS_OK)
			(void)!path_remove(fs, to, &ignored);
	}
	file_close(source);
	return status;
}

enum status
file_lock(struct file *file, struct error *err)
{
	if (flock(file->fd, LOCK_EX | LOCK_NB) == 0)
		return STATUS_OK;
	if (errno == EWOULDBLOCK)
		return error_set(err, STATUS_BUSY,
		    "%s is locked by another process", file->path);
	return error_set_errno(err, errno, "lock %s", file->path);
}

/*
 * Where memory must never be executable (vm.memfd_noexec is 2) the kernel wants
 * to hear that this is not meant to be; one before 6.3 does not know the flag.
 */
int
file_create_in_memory(const char *name, unsigned flags)
{
	int fd = memfd_create(name, flags);

	if (fd < 0 && errno == EACCES)
		fd = memfd_create(name, flags | MFD_NOEXEC_SEAL);
	return fd;
}
