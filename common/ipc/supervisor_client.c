#include "common/ipc/supervisor_client.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/ipc/ipc_socket.h"
#include "common/os/clock.h"
#include "common/os/process_rank.h"
#include "common/os/small_file.h"
#include "common/store/store_layout.h"

#define READ_BYTES 4096

enum status
supervisor_client_find_runtime(
    const char *data_directory, char out[PATH_BYTES_MAX], struct error *err)
{
	struct buffer note = {0};
	enum status status = small_file_read(file_system_real(), data_directory,
	    STORE_RUNTIME_NAME, PATH_BYTES_MAX / 2, &note, err);

	text_copy(out, PATH_BYTES_MAX, buffer_slice(&note));
	out[strcspn(out, "\n")] = '\0';
	buffer_deinit(&note);
	return status;
}

static enum status
read_reply(int fd, uint64_t timeout_ms, struct buffer *reply, struct error *err)
{
	uint64_t end_ms = clock_monotonic_ms(&clock_system) + timeout_ms;
	struct pollfd input = {.fd = fd, .events = POLLIN};

	while (reply->end == 0 || reply->data[reply->end - 1] != '\n') {
		uint64_t left_ms =
		    u64_excess(end_ms, clock_monotonic_ms(&clock_system));
		int ready = poll(&input, 1, (int)u64_min(left_ms, INT_MAX));
		ssize_t size;

		if (ready <= 0 && left_ms == 0)
			return error_set(err, STATUS_UNKNOWN,
			    "timed out waiting for the supervisor's reply");
		size = read(fd, buffer_reserve(reply, READ_BYTES), READ_BYTES);
		if (size > 0)
			buffer_commit(reply, (size_t)size);
		else if (size == 0 || errno != EAGAIN)
			return error_set(err, STATUS_UNKNOWN,
			    "the server exited before it replied; if kvctl "
			    "status does not find it, start it again");
	}
	return STATUS_OK;
}

enum status
supervisor_client_call(const char *runtime, pid_t server, const char *request,
    uint64_t timeout_ms, struct buffer *reply, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct sockaddr_un address;
	struct buffer line = {0};
	enum status status;
	int fd;

	path_join(path, runtime, SUPERVISOR_SOCKET_NAME);
	if (ipc_socket_address(path, &address, err) != STATUS_OK)
		return err->code;
	fd = ipc_socket_connect(&address);
	if (fd < 0 && errno == EACCES)
		return error_set(err, STATUS_INVALID,
		    "%s: permission denied; run kvctl as the node's user",
		    path);
	buffer_printf(&line, "%s\n", request);
	if (fd >= 0 && (server == 0 || process_rank_peer(fd) == server) &&
	    send(fd, line.data, line.end, MSG_NOSIGNAL) == (ssize_t)line.end)
		status = read_reply(fd, timeout_ms, reply, err);
	else
		status = error_set(
		    err, STATUS_UNAVAILABLE, "no server responds at %s", path);
	buffer_deinit(&line);
	if (fd >= 0)
		close(fd);
	return status;
}
