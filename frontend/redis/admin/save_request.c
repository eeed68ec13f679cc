#include "frontend/redis/admin/save_request.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/ipc/ipc_socket.h"
#include "common/loop/loop.h"
#include "common/os/descriptor_passing.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front.h"

#define CONNECT_INTERVAL_MS 50
#define CONNECT_ATTEMPTS_MAX 100
#define LAUNCHER_DOWN_REPLY \
	"-ERR the process redis-server is down; restart the container\r\n"

struct save_request {
	struct session *session;
	bool is_for_launcher;
	uint8_t kind; /* enum save_kind, or enum launcher_request */
	unsigned attempt_count;
	struct loop_timer *timer;
	int fd; /* -1: not connected */
	struct loop_watch *watch;
	bool is_answered;
	size_t reply_bytes;
	char reply[SAVE_REPLY_BYTES_MAX];
};

static enum status
find_address(const struct save_request *request, struct sockaddr_un *out,
    struct error *err)
{
	const char *directory =
	    settings_string(request->session->front->settings, "runtime_dir");
	char path[PATH_BYTES_MAX];

	if (!request->is_for_launcher)
		return save_socket_address(directory, out, err);
	path_join(path, directory, LAUNCHER_SOCKET_NAME);
	return ipc_socket_address(path, out, err);
}

/* Returns the connection, or -1. */
static int
send_request(const struct save_request *request)
{
	const struct stream *stream = request->session->stream;
	int client = request->is_for_launcher &&
		request->kind == LAUNCHER_STOP && stream != NULL
	    ? stream_fd(stream)
	    : -1;
	struct sockaddr_un address;
	struct error ignored;
	int fd;

	if (find_address(request, &address, &ignored) != STATUS_OK)
		return -1;
	fd = ipc_socket_connect(&address);
	if (fd < 0 ||
	    descriptors_send(
		fd, slice_of(&request->kind, 1), &client, client >= 0) == 1)
		return fd;
	close(fd);
	return -1;
}

bool
save_request_schedule(struct session *session)
{
	int fd = send_request(
	    &(struct save_request){.session = session, .kind = SAVE_SCHEDULED});

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/* Wakes the session, which may close the request. */
static void
finish_request(struct save_request *request)
{
	if (request->reply_bytes == 0 ||
	    request->reply[request->reply_bytes - 1] != '\n')
		request->reply_bytes = (size_t)snprintf(request->reply,
		    sizeof(request->reply), "%s",
		    request->is_for_launcher ? LAUNCHER_DOWN_REPLY
					     : SAVE_DOWN_REPLY);
	request->is_answered = true;
	session_wake(request->session);
}

/* The peer closes the connection after its reply. */
static void
on_readable(void *context, unsigned ready)
{
	struct save_request *request = context;
	ssize_t size = recv(request->fd, request->reply + request->reply_bytes,
	    sizeof(request->reply) - request->reply_bytes, 0);

	if (size > 0) {
		request->reply_bytes += (size_t)size;
	} else if (size == 0 || (errno != EAGAIN && errno != EINTR)) {
		loop_watch_set(request->watch, 0);
		finish_request(request);
	}
}

static void
connect_to_peer(void *context)
{
	struct save_request *request = context;

	request->fd = send_request(request);
	if (request->fd >= 0) {
		request->watch =
		    loop_watch_create(request->session->front->loop,
			request->fd, on_readable, request);
		loop_watch_set(request->watch, LOOP_READ);
	} else if (++request->attempt_count < CONNECT_ATTEMPTS_MAX) {
		loop_timer_start(request->timer, CONNECT_INTERVAL_MS);
	} else {
		finish_request(request);
	}
}

static struct save_request *
start_request(struct session *session, bool is_for_launcher, uint8_t kind)
{
	struct save_request *request = mem_new(sizeof(*request));

	request->session = session;
	request->is_for_launcher = is_for_launcher;
	request->kind = kind;
	request->timer =
	    loop_timer_create(session->front->loop, connect_to_peer, request);
	connect_to_peer(request);
	return request;
}

struct save_request *
save_request_start(struct session *session, enum save_kind kind)
{
	return start_request(session, false, (uint8_t)kind);
}

struct save_request *
save_request_ask_launcher(struct session *session, enum launcher_request kind)
{
	return start_request(session, true, (uint8_t)kind);
}

bool
save_request_is_for_launcher(const struct save_request *request)
{
	return request->is_for_launcher;
}

struct slice
save_request_reply(const struct save_request *request)
{
	return request->is_answered
	    ? slice_of(request->reply, request->reply_bytes)
	    : SLICE_EMPTY;
}

void
save_request_close(struct save_request *request)
{
	if (request == NULL)
		return;
	loop_timer_close(request->timer);
	loop_watch_close(request->watch);
	if (request->fd >= 0)
		close(request->fd);
	mem_free(request);
}
