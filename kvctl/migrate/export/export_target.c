#include "kvctl/migrate/export/export_target.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/base/limits.h"
#include "common/os/file.h"
#include "common/client/node_identity.h"

/* Enough for a key in which every byte is escaped. */
#define LINE_HEAD_BYTES (6 * KEY_BYTES_MAX + 64)

void
export_target_deinit(struct export_target *target)
{
	file_close(target->file);
	export_pipe_deinit(&target->pipe);
}

/* Truncates the file after its last complete line. */
static enum status
keep_lines(
    struct export_target *target, struct buffer *last_line, struct error *err)
{
	uint64_t size;
	void *mapping;
	const uint8_t *end;

	if (file_size(target->file, &size, err) != STATUS_OK)
		return err->code;
	if (size == 0)
		return STATUS_OK;
	if (file_map(target->file, size, false, &mapping, err) != STATUS_OK)
		return err->code;
	end = memrchr(mapping, '\n', size);
	if (end != NULL) {
		const uint8_t *first = mapping;
		const uint8_t *start =
		    memrchr(first, '\n', (size_t)(end - first));

		start = start == NULL ? first : start + 1;
		buffer_append(last_line, start,
		    u64_min((size_t)(end - start) + 1, LINE_HEAD_BYTES));
		target->size_bytes = (uint64_t)(end - first) + 1;
	}
	file_unmap(mapping, size);
	return file_truncate(target->file, target->size_bytes, err);
}

static enum status
open_part(
    struct export_target *target, struct buffer *last_line, struct error *err)
{
	struct file_system *fs = file_system_real();
	char gap_flag[PATH_BYTES_MAX + sizeof(".gap")];
	enum status status;

	/* Do not truncate: a running export may hold a lock on the file. */
	status = file_open_writable(fs, target->part, &target->file, err);
	if (status == STATUS_NOT_FOUND)
		status = file_create(fs, target->part, &target->file, err);
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_NOT_FOUND,
		    "the parent directory of %s does not exist", target->path);
	if (status == STATUS_OK)
		status = file_lock(target->file, err);
	if (status != STATUS_OK)
		return status;
	/* A part from a node before 0.5.0 has this flag if it lacks values. */
	snprintf(gap_flag, sizeof(gap_flag), "%s.gap", target->part);
	if (last_line != NULL && !path_exists(gap_flag))
		return keep_lines(target, last_line, err);
	if (file_truncate(target->file, 0, err) != STATUS_OK)
		return err->code;
	(void)unlink(gap_flag);
	return STATUS_OK;
}

enum status
export_target_open(struct export_target *target, const char *path,
    struct buffer *last_line, struct error *err)
{
	struct stat info;
	char *real;

	if (strcmp(path, "-") == 0)
		return STATUS_OK;
	if (stat(path, &info) == 0 && !S_ISREG(info.st_mode))
		return freopen(path, "w", stdout) != NULL
		    ? STATUS_OK
		    : error_set_errno(err, errno, "cannot write to %s", path);
	/* Where the name leads to; a new file has only that. */
	real = realpath(path, NULL);
	snprintf(
	    target->path, PATH_BYTES_MAX, "%s", real != NULL ? real : path);
	free(real);
	if (strlen(path) >= PATH_BYTES_MAX ||
	    snprintf(target->part, PATH_BYTES_MAX, "%s.part", target->path) >=
		PATH_BYTES_MAX ||
	    snprintf(target->scope, PATH_BYTES_MAX, "%s.part.scope",
		target->path) >= PATH_BYTES_MAX ||
	    snprintf(target->store, PATH_BYTES_MAX, "%s.part.store",
		target->path) >= PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID, "the path is too long");
	return open_part(target, last_line, err);
}

enum status
export_target_bind(
    struct export_target *target, struct slice scope, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct buffer stored = {0};
	uint8_t digest[sizeof(uint64_t)];
	enum status status;

	if (target->file == NULL)
		return STATUS_OK;
	u64_store(digest, hash64(scope));
	scope = slice_of(digest, sizeof(digest));
	if (target->size_bytes == 0)
		return file_replace(fs, target->scope, scope, err);
	status = file_read_whole(fs, target->scope, scope.size, &stored, err);
	if (status == STATUS_OK && !slice_equal(buffer_slice(&stored), scope))
		status = error_set(
		    err, STATUS_CONFLICT, "%s is for other keys", target->part);
	buffer_deinit(&stored);
	return status;
}

enum status
export_target_bind_store(struct export_target *target,
    struct node_identity *store, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct buffer line = {0};
	enum status status = STATUS_NOT_FOUND;

	if (target->size_bytes > 0)
		status = file_read_whole(
		    fs, target->store, NODE_IDENTITY_LINE_BYTES, &line, err);
	if (status == STATUS_NOT_FOUND) {
		node_identity_format(store, &line);
		status =
		    file_replace(fs, target->store, buffer_slice(&line), err);
	} else if (status == STATUS_OK) {
		buffer_append_byte(&line, 0);
		if (!node_identity_parse(
			(const char *)buffer_slice(&line).data, store))
			status = error_set(err, STATUS_INVALID,
			    "%s is not valid; omit --continue to start over",
			    target->store);
	}
	buffer_deinit(&line);
	return status;
}

void
export_target_discard(const struct export_target *target)
{
	if (target->file == NULL)
		return;
	(void)unlink(target->part);
	(void)unlink(target->scope);
	(void)unlink(target->store);
}

enum status
export_target_write(
    struct export_target *target, struct slice bytes, struct error *err)
{
	uint64_t offset = target->size_bytes;

	target->size_bytes += bytes.size;
	if (target->file == NULL)
		return export_pipe_write(&target->pipe, bytes, err);
	return bytes.size == 0
	    ? STATUS_OK
	    : file_write_at(target->file, offset, bytes, err);
}

enum status
export_target_truncate(
    struct export_target *target, uint64_t size_bytes, struct error *err)
{
	target->size_bytes = size_bytes;
	return target->file == NULL
	    ? STATUS_OK
	    : file_truncate(target->file, size_bytes, err);
}

enum status
export_target_complete(struct export_target *target, struct error *err)
{
	struct file_system *fs = file_system_real();
	char folder[PATH_BYTES_MAX];

	if (target->file == NULL)
		return export_pipe_flush(&target->pipe, err);
	path_around(folder, target->path);
	if (file_sync(target->file, err) != STATUS_OK)
		return err->code;
	(void)unlink(target->scope);
	(void)unlink(target->store);
	if (path_rename(fs, target->part, target->path, err) != STATUS_OK ||
	    directory_sync(fs, folder, err) != STATUS_OK)
		return err->code;
	return STATUS_OK;
}
