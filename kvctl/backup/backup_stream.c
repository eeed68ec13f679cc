#include "kvctl/backup/backup_stream.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/os/file.h"
#include "common/os/file_copy.h"
#include "common/os/file_tree.h"
#include "common/os/path.h"

struct writer {
	struct backup_stream *stream;
	struct archive *archive;
	/* Keeps libarchive from completing a failed archive when it closes. */
	bool has_failed;
};

static la_ssize_t
write_output(
    struct archive *archive, void *context, const void *bytes, size_t size)
{
	const struct writer *writer = context;
	ssize_t count;

	if (writer->has_failed)
		return -1;
	count = TEMP_FAILURE_RETRY(write(writer->stream->fd, bytes, size));
	if (count < 0)
		archive_set_error(archive, errno, "%s", strerror(errno));
	return count;
}

static enum status
check_result(const struct writer *writer, bool is_done, struct error *err)
{
	if (is_done)
		return STATUS_OK;
	return error_set(err,
	    archive_errno(writer->archive) == EPIPE ? STATUS_UNAVAILABLE
						    : STATUS_IO,
	    "write the archive: %s", archive_error_string(writer->archive));
}

static enum status
write_header(const struct writer *writer, const char *name, mode_t mode,
    uint64_t size, struct error *err)
{
	struct archive_entry *entry = archive_entry_new();
	char path[PATH_BYTES_MAX];
	int result;

	CHECK(entry != NULL);
	path_join(path, writer->stream->name, name);
	archive_entry_set_pathname(entry, path);
	archive_entry_set_mode(entry, mode);
	archive_entry_set_size(entry, (la_int64_t)size);
	archive_entry_set_mtime(entry, (time_t)writer->stream->time_s, 0);
	result = archive_write_header(writer->archive, entry);
	archive_entry_free(entry);
	return check_result(writer, result == ARCHIVE_OK, err);
}

static enum status
on_folder(void *context, const char *name, struct error *err)
{
	return write_header(context, name, S_IFDIR | S_IRWXU, 0, err);
}

static enum status
on_piece(void *context, uint64_t offset, struct slice bytes, struct error *err)
{
	const struct writer *writer = context;
	la_ssize_t count =
	    archive_write_data(writer->archive, bytes.data, bytes.size);

	pace_keep(&writer->stream->pace, bytes.size);
	return check_result(writer, count == (la_ssize_t)bytes.size, err);
}

static enum status
on_file(void *context, const char *name, struct error *err)
{
	struct writer *writer = context;
	const struct backup_stream *stream = writer->stream;
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;
	uint64_t size = 0;

	path_join(path, stream->from, name);
	if (file_open(file_system_real(), path, &file, err) != STATUS_OK)
		return err->code;
	status = file_size(file, &size, err);
	if (status == STATUS_OK)
		status = write_header(
		    writer, name, S_IFREG | S_IRUSR | S_IWUSR, size, err);
	if (status == STATUS_OK)
		status = file_pass(file, 0, size, on_piece, writer, err);
	file_close(file);
	/* Afterwards, so that damage during the read is found too. */
	if (status == STATUS_OK && path_ends_with(name, ".sst"))
		status = stream->check_table(stream->from, name, err);
	return status;
}

enum status
backup_stream_run(struct backup_stream *stream, struct error *err)
{
	struct writer writer = {
	    .stream = stream, .archive = archive_write_new()};
	const struct file_tree_visitor visitor = {
	    .on_folder = on_folder, .on_file = on_file, .context = &writer};
	enum status status;
	struct stat info;
	int result;

	/* Without blocking, the archive has no padding after its end marker. */
	CHECK(writer.archive != NULL &&
	    archive_write_set_format_pax_restricted(writer.archive) ==
		ARCHIVE_OK &&
	    archive_write_set_bytes_per_block(writer.archive, 0) ==
		ARCHIVE_OK &&
	    archive_write_open(writer.archive, &writer, NULL, write_output,
		NULL) == ARCHIVE_OK);
	status = file_tree_walk(stream->from, &visitor, err);
	writer.has_failed = status != STATUS_OK;
	result = archive_write_close(writer.archive);
	if (status == STATUS_OK)
		status = check_result(&writer, result == ARCHIVE_OK, err);
	(void)archive_write_free(writer.archive);
	/* A file system may report a failed write only now. */
	if (status == STATUS_OK && fstat(stream->fd, &info) == 0 &&
	    S_ISREG(info.st_mode) && fsync(stream->fd) != 0)
		return error_set_errno(err, errno, "sync the archive");
	return status;
}
