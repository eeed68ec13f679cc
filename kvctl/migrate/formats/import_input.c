#include "kvctl/migrate/formats/import_input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/os/file.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/temporary_file.h"

#define COPY_BYTES (64u << 10)
#define IDLE_MS 10

enum status
import_input_open(
    struct import_input *input, const char *path, struct error *err)
{
	int fd = strcmp(path, "-") == 0 ? STDIN_FILENO
					: open(path, O_RDONLY | O_CLOEXEC);
	struct stat info;

	if (fd < 0 && errno == ENOENT)
		return error_set(
		    err, STATUS_INVALID, "the file %s does not exist", path);
	if (fd < 0 || fstat(fd, &info) != 0)
		return error_set_errno(err, errno, "cannot open %s", path);
	if (S_ISDIR(info.st_mode)) {
		(void)close(fd);
		return error_set(err, STATUS_INVALID,
		    "%s is a directory, not a file; to import a backup, run "
		    "kvctl db dump %s | %s",
		    path, path, ADVICE("import"));
	}
	*input = (struct import_input){.fd = fd,
	    .is_file = S_ISREG(info.st_mode),
	    .start = lseek(fd, 0, SEEK_CUR)};
	return STATUS_OK;
}

void
import_input_close(struct import_input *input)
{
	if (input->copy != NULL)
		file_close(input->copy);
	else if (input->fd != STDIN_FILENO)
		(void)close(input->fd);
	buffer_deinit(&input->head);
}

enum status
import_input_read(struct import_input *input, uint8_t *bytes, size_t size,
    size_t *got, struct error *err)
{
	ssize_t count;

	if (input->is_rewound && buffer_size(&input->head) > 0) {
		*got = u64_min(size, buffer_size(&input->head));
		memcpy(bytes, buffer_slice(&input->head).data, *got);
		buffer_consume(&input->head, *got);
		return STATUS_OK;
	}
	/* A terminal would wait for a second Ctrl-D. */
	if (input->has_ended) {
		*got = 0;
		return STATUS_OK;
	}
	do
		count = read(input->fd, bytes, size);
	while (count < 0 && errno == EINTR);
	if (count < 0)
		return error_set_errno(err, errno, "cannot read");
	*got = (size_t)count;
	input->has_ended = *got == 0 && !input->is_file;
	if (!input->is_file && !input->is_rewound)
		buffer_append(&input->head, bytes, *got);
	return STATUS_OK;
}

bool
import_input_is_idle(const struct import_input *input)
{
	struct pollfd readable = {.fd = input->fd, .events = POLLIN};

	return buffer_size(&input->head) == 0 &&
	    poll(&readable, 1, IDLE_MS) == 0;
}

void
import_input_rewind(struct import_input *input)
{
	input->is_rewound = true;
	if (input->is_file)
		(void)lseek(input->fd, input->start, SEEK_SET);
}

static enum status
copy_all(struct import_input *input, struct file *copy, struct error *err)
{
	uint8_t bytes[COPY_BYTES];
	size_t got = 0;

	for (uint64_t size = 0;; size += got) {
		if (import_input_read(input, bytes, sizeof(bytes), &got, err) !=
		    STATUS_OK)
			return err->code;
		if (got == 0)
			return STATUS_OK;
		if (file_write_at(copy, size, slice_of(bytes, got), err) !=
		    STATUS_OK)
			return error_wrap(
			    err, "a copy of the input needs room in TMPDIR");
	}
}

enum status
import_input_save(struct import_input *input, struct error *err)
{
	struct file *copy = NULL;

	if (temporary_file_create(&copy, err) != STATUS_OK ||
	    copy_all(input, copy, err) != STATUS_OK) {
		file_close(copy);
		return err->code;
	}
	import_input_close(input);
	*input = (struct import_input){
	    .fd = file_descriptor(copy), .is_file = true, .copy = copy};
	return STATUS_OK;
}
