#include "frontend/redis/admin/save_request.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_client.h"
#include "common/ipc/ipc_socket.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/os/descriptor_passing.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front.h"

#define CONNECT_INTERVAL_MS 50
#define CONNECT_ATTEMPTS_MAX 100
#define SAVE_REPLY_BYTES_MAX 512
#define LAUNCHER_DOWN_REPLY \
	"-ERR the process redis-server is down; restart the container\r\n"

struct save_request {
	struct session *session;
	bool is_for_launcher;
	char path[PATH_BYTES_MAX]; /* of the socket */
	uint8_t kind; /* enum save_kind, or enum launcher_request */
	unsigned attempt_count;
	struct loop_timer *timer;
	struct ipc_client *saver;
	int fd; /* to the launcher, if there is a watch */
	struct loop_watch *watch;
	char reply[SAVE_REPLY_BYTES_MAX]; /* empty while it is pending */
};

/* Wakes the session, which may close the request. */
static void
finish_request(void *context)
{
	struct save_request *request = context;

	ipc_client_close(request->saver);
	request->saver = NULL;
	if (request->reply[0] == '\0')
		snprintf(request->reply, sizeof(request->reply), "%s",
		    request->is_for_launcher ? LAUNCHER_DOWN_REPLY
					     : SAVE_DOWN_REPLY);
	session_wake(request->session);
}

/* The launcher sends its short reply in one write. */
static void
on_launcher_reply(void *context, unsigned ready)
{
	struct save_request *request = context;

	if (recv(request->fd, request->reply, sizeof(request->reply) - 1, 0) <
		0 &&
	    (errno == EAGAIN || errno == EINTR))
		return;
	loop_watch_set(request->watch, 0);
	finish_request(request);
}

static bool
send_to_launcher(struct save_request *request, struct loop *loop)
{
	const struct stream *stream = request->session->stream;
	int client = request->kind == LAUNCHER_STOP && stream != NULL
	    ? stream_fd(stream)
	    : -1;
	struct sockaddr_un address;
	struct error ignored;

	if (ipc_socket_address(request->path, &address, &ignored) !=
		STATUS_OK ||
	    (request->fd = ipc_socket_connect(&address)) < 0)
		return false;
	if (descriptors_send(request->fd, slice_of(&request->kind, 1), &client,
		client >= 0) != 1) {
		close(request->fd);
		return false;
	}
	request->watch =
	    loop_watch_create(loop, request->fd, on_launcher_reply, request);
	loop_watch_set(request->watch, LOOP_READ);
	return true;
}

static void
on_saver_reply(void *context, enum status status, struct slice text)
{
	struct save_request *request = context;

	snprintf(request->reply, sizeof(request->reply), "%s%.*s\r\n",
	    status == STATUS_OK ? "+" : "-ERR ", (int)text.size,
	    (const char *)text.data);
	finish_request(request);
}

/* Skips HELLO, so that the save also happens if the session ends right now. */
static bool
send_to_saver(struct save_request *request, struct loop *loop)
{
	struct ipc_client_options options = {.path = request->path,
	    .on_reply = on_saver_reply,
	    .on_lost = finish_request,
	    .context = request};
	uint8_t payload[1 + sizeof(uint64_t)] = {request->kind};
	struct error ignored;

	if (ipc_client_create(loop, &options, &request->saver, &ignored) !=
		STATUS_OK ||
	    !ipc_client_is_ready(request->saver))
		return false;
	/* After connecting: the saver refuses a time before its own start. */
	u64_store(payload + 1, clock_monotonic_ns(&clock_system));
	ipc_client_send(
	    request->saver, IPC_SAVE, slice_of(payload, sizeof(payload)));
	return true;
}

static void
connect_to_peer(void *context)
{
	struct save_request *request = context;
	struct loop *loop = request->session->front->loop;

	if (request->is_for_launcher ? send_to_launcher(request, loop)
				     : send_to_saver(request, loop))
		return;
	ipc_client_close(request->saver);
	request->saver = NULL;
	if (++request->attempt_count < CONNECT_ATTEMPTS_MAX)
		loop_timer_start(request->timer, CONNECT_INTERVAL_MS);
	else
		finish_request(request);
}

static struct save_request *
start_request(struct session *session, bool is_for_launcher, uint8_t kind)
{
	struct save_request *request = mem_new(sizeof(*request));

	request->session = session;
	request->is_for_launcher = is_for_launcher;
	request->kind = kind;
	path_join(request->path,
	    settings_string(session->front->settings, CONFIG_RUNTIME_DIR),
	    is_for_launcher ? LAUNCHER_SOCKET_NAME : SAVE_SOCKET_NAME);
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
	return slice_of_string(request->reply);
}

void
save_request_close(struct save_request *request)
{
	if (request == NULL)
		return;
	loop_timer_close(request->timer);
	ipc_client_close(request->saver);
	loop_watch_close(request->watch);
	if (request->watch != NULL)
		close(request->fd);
	mem_free(request);
}

bool
save_request_schedule(struct session *session)
{
	struct save_request *request =
	    save_request_start(session, SAVE_SCHEDULED);
	bool is_sent = request->saver != NULL;

	save_request_close(request);
	return is_sent;
}
