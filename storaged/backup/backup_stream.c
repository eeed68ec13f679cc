#include "storaged/backup/backup_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK_BYTES 512
/* The largest size that fits in eleven octal digits. */
#define OCTAL_SIZE_MAX (((uint64_t)1 << 33) - 1)

/* All numbers are octal, as text. */
struct header {
	char name[100];
	char mode[8];
	char uid[8];
	char gid[8];
	char size[12];
	char time[12];
	char checksum[8];
	char type;
	char link[100];
	char magic[8];
	char user[32];
	char group[32];
	char device[2][8];
	char prefix[155];
	char rest[12];
};

_Static_assert(sizeof(struct header) == BLOCK_BYTES, "a block");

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
set_size(struct header *header, uint64_t size)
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
	struct header header = {.type = (char)type,
	    .magic = "ustar\0"
		     "0"};
	const uint8_t *bytes = (const uint8_t *)&header;
	unsigned sum = 0;
	int length = snprintf(header.name, sizeof(header.name), "%s%s%s",
	    stream->name, name[0] == '\0' ? "" : "/", name);

	if (length < 0 || (size_t)length >= sizeof(header.name))
		return error_set(err, STATUS_INVALID,
		    "%.80s...: the name is too long", name);
	header.magic[7] = '0';
	snprintf(header.mode, sizeof(header.mode), "%07o",
	    type == BACKUP_STREAM_FOLDER ? 0750u : 0640u);
	snprintf(header.uid, sizeof(header.uid), "%07o", 0u);
	snprintf(header.gid, sizeof(header.gid), "%07o", 0u);
	snprintf(
	    header.time, sizeof(header.time), "%011" PRIo64, stream->time_s);
	set_size(&header, size);
	/* The sum counts its own field as blanks. */
	memset(header.checksum, ' ', sizeof(header.checksum));
	for (size_t i = 0; i < sizeof(header); i++)
		sum += bytes[i];
	snprintf(header.checksum, sizeof(header.checksum), "%06o", sum);
	return backup_stream_write(
	    stream, slice_of(&header, sizeof(header)), err);
}

static const uint8_t zeroes[2 * BLOCK_BYTES];

enum status
backup_stream_end_file(
    const struct backup_stream *stream, uint64_t size, struct error *err)
{
	return backup_stream_write(
	    stream, slice_of(zeroes, (size_t)(-size % BLOCK_BYTES)), err);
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
