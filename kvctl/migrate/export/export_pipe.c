#include "kvctl/migrate/export/export_pipe.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/os/file.h"
#include "common/client/moment.h"
#include "kvctl/cli/temporary_file.h"

/* For each write, which has about 128 KB: the export moves at least 1 MB/s. */
#define WAIT_MS 100
#define FOREVER UINT64_MAX
#define READ_BYTES (64u << 10)

void
export_pipe_deinit(struct export_pipe *pipe)
{
	file_close(pipe->backlog);
}

/* Consumes the bytes that standard output takes before the deadline. */
static enum status
write_until(struct slice *bytes, uint64_t until_ms, struct error *err)
{
	while (bytes->size > 0) {
		struct pollfd output = {.fd = STDOUT_FILENO, .events = POLLOUT};
		int wait_ms = until_ms == FOREVER
		    ? -1
		    : (int)u64_excess(until_ms, moment_ms());
		ssize_t count;

		if (poll(&output, 1, wait_ms) == 0)
			break;
		/* A pipe that is ready takes this much without blocking. */
		count = write(
		    STDOUT_FILENO, bytes->data, u64_min(bytes->size, PIPE_BUF));
		if (count < 0 && errno != EINTR && errno != EAGAIN)
			return error_set_errno(err, errno, "cannot write");
		*bytes = text_behind(*bytes, count < 0 ? 0 : (size_t)count);
	}
	return STATUS_OK;
}

static enum status
write_backlog(struct export_pipe *pipe, uint64_t until_ms, struct error *err)
{
	uint8_t block[READ_BYTES];

	while (pipe->start < pipe->end) {
		size_t size = u64_min(sizeof(block), pipe->end - pipe->start);
		struct slice rest = slice_of(block, size);
		size_t got = 0;

		if (file_read_at(pipe->backlog, pipe->start, block, size, &got,
			err) != STATUS_OK)
			return err->code;
		if (got < size)
			return error_set(
			    err, STATUS_IO, "the temporary file is truncated");
		if (write_until(&rest, until_ms, err) != STATUS_OK)
			return err->code;
		pipe->start += size - rest.size;
		if (moment_ms() >= until_ms && pipe->start < pipe->end)
			return STATUS_OK;
	}
	pipe->start = pipe->end = 0;
	return STATUS_OK;
}

enum status
export_pipe_flush(struct export_pipe *pipe, struct error *err)
{
	return write_backlog(pipe, FOREVER, err);
}

enum status
export_pipe_write(
    struct export_pipe *pipe, struct slice bytes, struct error *err)
{
	uint64_t until_ms = moment_ms() + WAIT_MS;
	struct error ignored;

	if (write_backlog(pipe, until_ms, err) != STATUS_OK ||
	    (pipe->end == 0 && write_until(&bytes, until_ms, err) != STATUS_OK))
		return err->code;
	if (bytes.size == 0)
		return STATUS_OK;
	if ((pipe->backlog != NULL ||
		temporary_file_create(&pipe->backlog, &ignored) == STATUS_OK) &&
	    file_write_at(pipe->backlog, pipe->end, bytes, &ignored) ==
		STATUS_OK) {
		pipe->end += bytes.size;
		return STATUS_OK;
	}
	return export_pipe_flush(pipe, err) == STATUS_OK
	    ? write_until(&bytes, FOREVER, err)
	    : err->code;
}
