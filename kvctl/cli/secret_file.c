#include "kvctl/cli/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "common/codec/secret_line.h"
#include "kvctl/cli/kvctl.h"

#define BYTES_MAX 4096u

/* Reads to the end, or of a terminal to the end of the line. */
static enum status
read_all(int fd, const char *path, struct buffer *out, struct error *err)
{
	ssize_t size;

	do {
		size = read(fd, buffer_reserve(out, BYTES_MAX), BYTES_MAX);
		if (size > 0)
			buffer_commit(out, (size_t)size);
	} while ((size > 0 && !isatty(fd) && buffer_size(out) <= BYTES_MAX) ||
	    (size < 0 && errno == EINTR));
	if (size < 0)
		return error_set_errno(err, errno, "%.200s", path);
	if (buffer_size(out) > BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.200s is larger than %u bytes, which is too large for a "
		    "secret",
		    path, BYTES_MAX);
	return STATUS_OK;
}

enum status
secret_file_read(
    const char *path, const char *what, struct buffer *out, struct error *err)
{
	bool is_input = strcmp(path, "-") == 0;
	const char *name = is_input ? "standard input" : path;
	int fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
	bool is_typed = is_input && isatty(fd);
	struct buffer file = {0};
	struct termios shown;
	struct termios hidden;
	struct stat info;
	enum status status;

	if (fd < 0 || (is_typed && tcgetattr(fd, &shown) != 0))
		return error_set_errno(err, errno, "%.200s", name);
	if (is_typed) {
		fprintf(stderr, "%s: ", what);
		hidden = shown;
		hidden.c_lflag &= ~(tcflag_t)ECHO;
		(void)tcsetattr(fd, TCSAFLUSH, &hidden);
	} else if (!is_input && fstat(fd, &info) == 0 &&
	    (info.st_mode & (S_IRGRP | S_IROTH)) != 0) {
		kvctl_note("other users can read %s; restrict it with "
			   "chmod 600",
		    path);
	}
	status = read_all(fd, name, &file, err);
	if (is_typed) {
		(void)tcsetattr(fd, TCSAFLUSH, &shown);
		fputc('\n', stderr);
	}
	if (!is_input)
		close(fd);
	if (status == STATUS_OK)
		status = secret_line_take(name, buffer_slice(&file), out, err);
	if (status == STATUS_OK)
		buffer_append_byte(out, '\0');
	buffer_forget(&file);
	return status;
}
