#include "kvctl/migrate/formats/long_line.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/file.h"
#include "kvctl/cli/temporary_file.h"

#define READ_BYTES (1u << 20)

void
long_line_unmap(struct long_line *line)
{
	if (line->mapping != NULL)
		file_unmap(line->mapping, line->mapped_bytes);
	*line = (struct long_line){0};
}

static bool
map_file(int fd, struct buffer *text, struct long_line *out)
{
	off_t offset = lseek(fd, 0, SEEK_CUR);
	struct stat info;
	void *mapping;

	if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode) ||
	    offset < (off_t)buffer_size(text) || offset > info.st_size)
		return false;
	mapping =
	    mmap(NULL, (size_t)info.st_size, PROT_READ, MAP_SHARED, fd, 0);
	if (mapping == MAP_FAILED)
		return false;
	*out = (struct long_line){.mapping = mapping,
	    .mapped_bytes = (size_t)info.st_size,
	    .rest = text_behind(slice_of(mapping, (size_t)info.st_size),
		(size_t)offset - buffer_size(text)),
	    .is_last = true};
	buffer_deinit(text);
	return true;
}

/* Appends the rest of the line to the `mapped_bytes` that the copy has. */
static enum status
copy_line(int fd, struct buffer *text, struct file *copy, struct long_line *out,
    struct error *err)
{
	const uint8_t *end = NULL;

	while (end == NULL && !out->is_last) {
		uint8_t *bytes = buffer_reserve(text, READ_BYTES);
		ssize_t count = read(fd, bytes, READ_BYTES);
		size_t size;

		if (count < 0 && errno == EINTR)
			continue;
		if (count < 0)
			return error_set_errno(err, errno, "cannot read");
		out->is_last = count == 0;
		end = memchr(bytes, '\n', (size_t)count);
		size = end != NULL ? (size_t)(end - bytes) + 1 : (size_t)count;
		if (file_write_at(copy, out->mapped_bytes,
			slice_of(bytes, size), err) != STATUS_OK)
			return error_wrap(
			    err, "a long line needs room in TMPDIR");
		out->mapped_bytes += size;
		buffer_commit(text, (size_t)count);
		buffer_consume(text, size);
	}
	return file_map(copy, out->mapped_bytes, false, &out->mapping, err);
}

enum status
long_line_map(
    int fd, struct buffer *text, struct long_line *out, struct error *err)
{
	struct slice start = buffer_slice(text);
	struct file *copy = NULL;
	enum status status;

	if (map_file(fd, text, out))
		return STATUS_OK;
	if (memchr(start.data, '\n', start.size) != NULL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "an entry from a pipe must be on one line to be that long");
	if (temporary_file_create(&copy, err) != STATUS_OK ||
	    file_write_at(copy, 0, start, err) != STATUS_OK) {
		file_close(copy);
		return err->code = STATUS_UNAVAILABLE;
	}
	buffer_deinit(text);
	*out = (struct long_line){.mapped_bytes = start.size};
	status = copy_line(fd, text, copy, out, err);
	file_close(copy);
	if (status == STATUS_OK)
		out->rest = slice_of(out->mapping, out->mapped_bytes);
	return status;
}
