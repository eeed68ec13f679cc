#include "workers/saver/save_clients.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_server.h"
#include "common/protocols/workers/save_state.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "common/os/path.h"

/* A frontend has one connection for each of its clients that waits. */
#define CONNECTIONS_MAX 256

struct save_client {
	struct ipc_request *request;
	uint8_t kind; /* enum save_kind */
	uint64_t sent_ns; /* the same in a resent request */
};

struct save_clients {
	struct loop *loop;
	struct loop_task *start;
	struct ipc_server *server;
	bool is_running;
	bool is_background; /* the running save */
	bool is_scheduled; /* the next one, as a background save */
	/* Monotonic times from just before the snapshots of these saves: */
	uint64_t wanted_ns; /* the running one, or else the next */
	uint64_t started_ns; /* the last that took its snapshot */
	uint64_t saved_ns; /* the last that succeeded */
	uint64_t failed_ns; /* the last that failed */
	char failure[ERROR_TEXT_BYTES_MAX + 32];
	size_t count;
	struct save_client waiting[IPC_REQUESTS_MAX];
};

/* Replies if a save that began after the request was sent has its result. */
static bool
reply_if_served(const struct save_clients *clients, struct save_client client)
{
	const char *text =
	    client.kind == SAVE_BACKGROUND ? "Background saving started" : "OK";
	bool is_ok = client.sent_ns < (client.kind == SAVE_FOREGROUND
					      ? clients->saved_ns
					      : clients->started_ns);

	if (!is_ok && client.sent_ns >= clients->failed_ns)
		return false;
	ipc_request_reply(client.request, is_ok ? STATUS_OK : STATUS_IO,
	    slice_of_string(is_ok ? text : clients->failure));
	return true;
}

static void
reply_to_served(struct save_clients *clients)
{
	for (size_t i = clients->count; i-- > 0;)
		if (reply_if_served(clients, clients->waiting[i]))
			clients->waiting[i] =
			    clients->waiting[--clients->count];
}

bool
save_clients_is_idle(const struct save_clients *clients)
{
	return !clients->is_running && !clients->is_scheduled &&
	    clients->count == 0;
}

static void
start_if_wanted(struct save_clients *clients)
{
	if (clients->is_running || save_clients_is_idle(clients))
		return;
	clients->wanted_ns = clock_monotonic_ns(&clock_system);
	loop_defer(clients->loop, clients->start);
}

void
save_clients_schedule(struct save_clients *clients)
{
	clients->is_scheduled = true;
	start_if_wanted(clients);
}

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct save_clients *clients = context;
	struct save_client client = {.request = request};

	if (type != IPC_SAVE || !u8_take(&payload, &client.kind) ||
	    client.kind > SAVE_SCHEDULED ||
	    !u64_take(&payload, &client.sent_ns) ||
	    client.sent_ns > clock_monotonic_ns(&clock_system)) {
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("the request is not a valid SAVE"));
	} else if (reply_if_served(clients, client)) {
		return;
	} else if (client.kind == SAVE_BACKGROUND && clients->is_background) {
		ipc_request_reply(request, STATUS_BUSY,
		    slice_of_string("Background save already in progress"));
	} else if (client.kind == SAVE_SCHEDULED) {
		clients->is_scheduled = true;
		ipc_request_reply(request, STATUS_OK, slice_of_string("OK"));
	} else {
		clients->is_scheduled |= client.kind == SAVE_BACKGROUND;
		clients->waiting[clients->count++] = client;
	}
	start_if_wanted(clients);
}

enum status
save_clients_create(struct loop *loop, const char *runtime_directory,
    struct loop_task *start, struct save_clients **out, struct error *err)
{
	struct save_clients *clients = mem_new(sizeof(*clients));
	char path[PATH_BYTES_MAX];
	struct ipc_server_options options = {.path = path,
	    .on_request = on_request,
	    .context = clients,
	    .connections_max = CONNECTIONS_MAX};

	path_join(path, runtime_directory, SAVE_SOCKET_NAME);
	/* An older request may have been served by the previous process. */
	*clients = (struct save_clients){.loop = loop,
	    .start = start,
	    .failed_ns = clock_monotonic_ns(&clock_system),
	    .failure = "the saver has restarted; try again"};
	*out = clients;
	return ipc_server_create(loop, &options, &clients->server, err);
}

void
save_clients_close(struct save_clients *clients)
{
	if (clients == NULL)
		return;
	loop_task_cancel(clients->loop, clients->start);
	ipc_server_close(clients->server);
	mem_free(clients);
}

void
save_clients_note_start(struct save_clients *clients)
{
	clients->is_running = true;
	clients->is_background = clients->is_scheduled;
	clients->is_scheduled = false;
	clients->started_ns = clients->wanted_ns;
	reply_to_served(clients);
}

void
save_clients_note_end(struct save_clients *clients, const struct error *result)
{
	if (result->code == STATUS_OK) {
		clients->saved_ns = clients->wanted_ns;
	} else {
		clients->failed_ns = clients->wanted_ns;
		snprintf(clients->failure, sizeof(clients->failure),
		    "the RDB file was not saved: %.*s",
		    (int)strcspn(result->text, "\r\n"), result->text);
	}
	reply_to_served(clients);
	clients->is_scheduled &= clients->is_running;
	clients->is_running = clients->is_background = false;
	start_if_wanted(clients);
}
