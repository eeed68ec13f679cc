#include "common/store/password_record.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/sealed.h"
#include "common/os/file.h"
#include "common/store/store_layout.h"

#define MAGIC "kvpasswd"
#define VERSION 1
#define FILE_BYTES 512
#define CHECKSUM_BYTES 8

enum status
password_record_open(const char *data_directory, int *fd, struct error *err)
{
	/* A frontend's sandbox has no fdatasync(). */
	const int flags = O_RDWR | O_DSYNC | O_CLOEXEC;
	char path[PATH_BYTES_MAX];

	path_join(path, data_directory, STORE_PASSWORD_NAME);
	*fd = open(path, flags);
	if (*fd >= 0)
		return STATUS_OK;
	*fd = open(path, flags | O_CREAT, 0600);
	if (*fd < 0)
		return error_set_errno(err, errno, "open %.200s", path);
	if (directory_sync(file_system_real(), data_directory, err) ==
	    STATUS_OK)
		return STATUS_OK;
	close(*fd);
	*fd = -1;
	return err->code;
}

void
password_record_encode(const struct password_record *record, struct buffer *out)
{
	buffer_append(out, MAGIC, SEALED_MAGIC_BYTES);
	u32_append(out, VERSION);
	buffer_append_byte(out, record->is_restored);
	sized_append(out, buffer_slice(&record->user));
	sized_append(out, buffer_slice(&record->hashes));
	while (buffer_size(out) < FILE_BYTES - CHECKSUM_BYTES)
		buffer_append_byte(out, 0);
	sealed_end(out, 0);
	CHECK(buffer_size(out) == FILE_BYTES);
}

bool
password_record_decode(struct slice bytes, struct password_record *out)
{
	struct error ignored;
	struct slice hashes;
	struct slice user;
	uint8_t is_restored;

	if (bytes.size != FILE_BYTES ||
	    sealed_open(&bytes, MAGIC, VERSION, &ignored) != STATUS_OK ||
	    !u8_take(&bytes, &is_restored) || !sized_take(&bytes, &user) ||
	    !sized_take(&bytes, &hashes))
		return false;
	out->is_restored = is_restored != 0;
	buffer_append_slice(&out->user, user);
	buffer_append_slice(&out->hashes, hashes);
	return true;
}

bool
password_record_read(int fd, struct password_record *out)
{
	uint8_t bytes[FILE_BYTES];

	return pread(fd, bytes, sizeof(bytes), 0) == FILE_BYTES &&
	    password_record_decode(slice_of(bytes, sizeof(bytes)), out);
}

enum status
password_record_write(
    int fd, const struct password_record *record, struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer bytes = {0};
	ssize_t written;

	password_record_encode(record, &bytes);
	written = pwrite(fd, buffer_slice(&bytes).data, FILE_BYTES, 0);
	if (written != FILE_BYTES)
		status = error_set_errno(err, written < 0 ? errno : ENOSPC,
		    "write the file " STORE_PASSWORD_NAME);
	buffer_deinit(&bytes);
	return status;
}

enum status
password_record_note_none(
    const char *data_directory, bool is_restored, struct error *err)
{
	struct password_record record = {.is_restored = is_restored};
	enum status status = STATUS_OK;
	int fd;

	if (password_record_open(data_directory, &fd, err) != STATUS_OK)
		return err->code;
	if (!password_record_read(fd, &record))
		status = password_record_write(fd, &record, err);
	password_record_deinit(&record);
	close(fd);
	return status;
}

void
password_record_deinit(struct password_record *record)
{
	buffer_deinit(&record->user);
	buffer_deinit(&record->hashes);
}
