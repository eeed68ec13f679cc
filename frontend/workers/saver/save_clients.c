#include "frontend/workers/saver/save_clients.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/ipc/ipc_socket.h"
#include "common/ipc/save_state.h"
#include "common/loop/loop.h"

struct save_client {
	struct save_clients *clients;
	struct loop_watch *watch; /* NULL: the entry is free */
	int fd;
	uint8_t kind; /* enum save_kind; 0: not received yet */
	bool is_served; /* by the running save */
};

struct save_clients {
	struct loop *loop;
	struct loop_task *start;
	int listener;
	struct loop_watch *watch;
	bool is_running;
	bool is_background; /* the running save */
	bool is_scheduled; /* the next one */
	struct save_client all[SAVE_CLIENTS_MAX];
};

static void
close_client(struct save_client *client)
{
	loop_watch_close(client->watch);
	close(client->fd);
	loop_watch_set(client->clients->watch, LOOP_READ);
	*client = (struct save_client){0};
}

/* The line fits the socket's empty buffer. */
static void
reply_and_close(struct save_client *client, const char *line)
{
	(void)send(client->fd, line, strlen(line), MSG_NOSIGNAL);
	close_client(client);
}

static bool
has_request(const struct save_clients *clients)
{
	bool is_wanted = clients->is_scheduled;

	for (size_t i = 0; i < SAVE_CLIENTS_MAX; i++)
		is_wanted |= clients->all[i].kind != 0;
	return is_wanted;
}

static void
start_if_wanted(struct save_clients *clients)
{
	if (has_request(clients) && !clients->is_running)
		loop_defer(clients->loop, clients->start);
}

bool
save_clients_is_idle(const struct save_clients *clients)
{
	return !clients->is_running && !has_request(clients);
}

void
save_clients_schedule(struct save_clients *clients)
{
	clients->is_scheduled = true;
	start_if_wanted(clients);
}

static void
on_request(void *context, unsigned ready)
{
	struct save_client *client = context;
	struct save_clients *clients = client->clients;
	uint8_t kind = 0;

	if (recv(client->fd, &kind, 1, 0) < 0 &&
	    (errno == EAGAIN || errno == EINTR))
		return;
	clients->is_scheduled |= kind == SAVE_SCHEDULED;
	if (kind != SAVE_FOREGROUND && kind != SAVE_BACKGROUND) {
		close_client(client);
	} else if (kind == SAVE_BACKGROUND && clients->is_background) {
		reply_and_close(
		    client, "-ERR Background save already in progress\r\n");
	} else {
		client->kind = kind;
		loop_watch_set(client->watch, 0);
	}
	start_if_wanted(clients);
}

static void
on_connection(void *context, unsigned ready)
{
	struct save_clients *clients = context;

	for (size_t i = 0; i < SAVE_CLIENTS_MAX; i++) {
		struct save_client *client = &clients->all[i];

		if (client->watch != NULL)
			continue;
		client->fd = accept4(clients->listener, NULL, NULL,
		    SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (client->fd < 0)
			return;
		client->clients = clients;
		client->watch = loop_watch_create(
		    clients->loop, client->fd, on_request, client);
		loop_watch_set(client->watch, LOOP_READ);
	}
	loop_watch_set(clients->watch, 0);
}

enum status
save_clients_create(struct loop *loop, const char *runtime_directory,
    struct loop_task *start, struct save_clients **out, struct error *err)
{
	struct save_clients *clients;
	struct sockaddr_un address;
	int listener;

	if (save_socket_address(runtime_directory, &address, err) !=
		STATUS_OK ||
	    ipc_socket_listen(&address, &listener, err) != STATUS_OK)
		return err->code;
	*out = clients = mem_new(sizeof(*clients));
	clients->loop = loop;
	clients->start = start;
	clients->listener = listener;
	clients->watch =
	    loop_watch_create(loop, listener, on_connection, clients);
	loop_watch_set(clients->watch, LOOP_READ);
	return STATUS_OK;
}

void
save_clients_close(struct save_clients *clients)
{
	if (clients == NULL)
		return;
	for (size_t i = 0; i < SAVE_CLIENTS_MAX; i++)
		if (clients->all[i].watch != NULL)
			close_client(&clients->all[i]);
	loop_task_cancel(clients->loop, clients->start);
	loop_watch_close(clients->watch);
	close(clients->listener);
	mem_free(clients);
}

void
save_clients_note_start(struct save_clients *clients)
{
	clients->is_running = true;
	clients->is_background = clients->is_scheduled;
	clients->is_scheduled = false;
	for (size_t i = 0; i < SAVE_CLIENTS_MAX; i++) {
		struct save_client *client = &clients->all[i];

		client->is_served = client->kind != 0;
		if (client->kind != SAVE_BACKGROUND)
			continue;
		clients->is_background = true;
		reply_and_close(client, "+Background saving started\r\n");
	}
}

void
save_clients_note_end(struct save_clients *clients, const struct error *result)
{
	char line[SAVE_REPLY_BYTES_MAX] = "+OK\r\n";

	if (result->code != STATUS_OK)
		snprintf(line, sizeof(line),
		    "-ERR the RDB file was not saved: %.*s\r\n",
		    (int)strcspn(result->text, "\r\n"), result->text);
	for (size_t i = 0; i < SAVE_CLIENTS_MAX; i++) {
		struct save_client *client = &clients->all[i];

		if (clients->is_running ? client->is_served : client->kind != 0)
			reply_and_close(client, line);
	}
	clients->is_scheduled &= clients->is_running;
	clients->is_running = clients->is_background = false;
	start_if_wanted(clients);
}
