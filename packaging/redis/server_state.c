#include "packaging/redis/server_state.h"

#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/ipc/ipc_socket.h"
#include "common/os/file.h"
#include "common/os/process_rank.h"

#define REQUEST "status\n"
#define REPLY_TIMEOUT_MS 5000
#define READ_BYTES 4096

enum status
server_state_find_path(const char *store, const char *name,
    char out[PATH_BYTES_MAX], struct error *err)
{
	struct buffer note = {0};
	struct slice rest;
	struct slice line;
	enum status status;

	path_join(out, store, "runtime");
	status = file_read_whole(
	    file_system_real(), out, PATH_BYTES_MAX / 2, &note, err);
	if (status == STATUS_OK) {
		rest = buffer_slice(&note);
		(void)text_cut(&rest, '\n', &line);
		snprintf(out, PATH_BYTES_MAX, "%.*s/%s", (int)line.size,
		    (const char *)line.data, name);
	}
	buffer_deinit(&note);
	return status;
}

/* Returns NULL if there is no complete reply. */
static json_t *
read_reply(int fd)
{
	struct pollfd input = {.fd = fd, .events = POLLIN};
	struct buffer text = {0};
	json_t *reply = NULL;
	ssize_t size;

	while (reply == NULL && poll(&input, 1, REPLY_TIMEOUT_MS) == 1 &&
	    (size = read(fd, buffer_reserve(&text, READ_BYTES), READ_BYTES)) >
		0) {
		buffer_commit(&text, (size_t)size);
		reply = json_loadb(
		    (const char *)text.data, buffer_size(&text), 0, NULL);
	}
	buffer_deinit(&text);
	return reply;
}

static enum server_state
parse_state(const json_t *reply)
{
	const char *name = json_string_value(json_object_get(reply, "state"));

	if (name == NULL || strcmp(name, "starting") == 0)
		return SERVER_STARTING;
	return strcmp(name, "stopping") == 0 ? SERVER_STOPPING : SERVER_SERVING;
}

enum server_state
server_state_ask(const char *store, pid_t server)
{
	char path[PATH_BYTES_MAX];
	struct sockaddr_un address;
	enum server_state state;
	struct error ignored;
	json_t *reply = NULL;
	int fd;

	if (server_state_find_path(store, "control.sock", path, &ignored) !=
		STATUS_OK ||
	    ipc_socket_address(path, &address, &ignored) != STATUS_OK ||
	    (fd = ipc_socket_connect(&address)) < 0)
		return SERVER_STARTING;
	if (process_rank_peer(fd) == server &&
	    send(fd, REQUEST, strlen(REQUEST), MSG_NOSIGNAL) > 0)
		reply = read_reply(fd);
	close(fd);
	state = parse_state(reply);
	json_decref(reply);
	return state;
}
