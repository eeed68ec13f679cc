#include "storaged/backup/backup_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storaged/backup/tar_header.h"

/* The largest size that fits in eleven octal digits. */
#define OCTAL_SIZE_MAX (((uint64_t)1 << 33) - 1)

enum status
backup_stream_write(
    const struct backup_stream *stream, struct slice bytes, struct error *err)
{
	while (bytes.size > 0) {
		ssize_t done = write(stream->fd, bytes.data, bytes.size);

		if (done < 0 && errno == EINTR)
			continue;
		if (done < 0)
			return error_set(err,
			    errno == EPIPE ? STATUS_UNAVAILABLE : STATUS_IO,
			    "write the archive: %s", strerror(errno));
		bytes.data += done;
		bytes.size -= (size_t)done;
	}
	return STATUS_OK;
}

static void
set_size(struct tar_header *header, uint64_t size)
{
	if (size <= OCTAL_SIZE_MAX) {
		snprintf(
		    header->size, sizeof(header->size), "%011" PRIo64, size);
		return;
	}
	/* A set high bit, and a number in big-endian order. */
	memset(header->size, 0, sizeof(header->size));
	header->size[0] = (char)0x80;
	for (size_t i = 0; i < 8; i++)
		header->size[11 - i] = (char)(size >> (8 * i));
}

enum status
backup_stream_begin(const struct backup_stream *stream,
    enum backup_stream_type type, const char *name, uint64_t size,
    struct error *err)
{
	struct tar_header header = {.type = (char)type,
	    .magic = "ustar\0"
		     "0"};
	int length = snprintf(header.name, sizeof(header.name), "%s%s%s",
	    stream->name, name[0] == '\0' ? "" : "/", name);

	if (length < 0 || (size_t)length >= sizeof(header.name))
		return error_set(err, STATUS_INVALID,
		    "%.80s...: the name is too long", name);
	header.magic[7] = '0';
	snprintf(header.mode, sizeof(header.mode), "%07o",
	    type == BACKUP_STREAM_FOLDER ? 0700u : 0600u);
	snprintf(header.uid, sizeof(header.uid), "%07o", 0u);
	snprintf(header.gid, sizeof(header.gid), "%07o", 0u);
	snprintf(
	    header.time, sizeof(header.time), "%011" PRIo64, stream->time_s);
	set_size(&header, size);
	header.checksum[7] = ' ';
	snprintf(header.checksum, sizeof(header.checksum), "%06o",
	    tar_header_checksum(&header));
	return backup_stream_write(
	    stream, slice_of(&header, sizeof(header)), err);
}

static const uint8_t zeroes[2 * TAR_BLOCK_BYTES];

enum status
backup_stream_end_file(
    const struct backup_stream *stream, uint64_t size, struct error *err)
{
	return backup_stream_write(
	    stream, slice_of(zeroes, (size_t)(-size % TAR_BLOCK_BYTES)), err);
}

enum status
backup_stream_end(const struct backup_stream *stream, struct error *err)
{
	struct stat info;

	if (backup_stream_write(
		stream, slice_of(zeroes, sizeof(zeroes)), err) != STATUS_OK)
		return err->code;
	/* A file system may report a failed write only now. */
	if (fstat(stream->fd, &info) == 0 && S_ISREG(info.st_mode) &&
	    fsync(stream->fd) != 0)
		return error_set_errno(err, errno, "sync the archive");
	return STATUS_OK;
}
