#include "workers/sharder/inbox.h"

#include <unistd.h>

#include "common/base/mem.h"
#include "common/ipc/ipc_socket.h"
#include "common/net/stream.h"
#include "common/os/path.h"
#include "common/pubsub/pubsub_event.h"
#include "workers/sharder/sharder_state.h"

struct inbox {
	int fd;
	struct net *net;
	struct listener *listener;
};

static void
on_event(void *state, const struct pubsub_event *event, struct slice bytes)
{
	const struct shard_message message = {.is_sharded = event->is_sharded,
	    .channel = event->name,
	    .text = event->text};

	if (event->type == PUBSUB_MESSAGE)
		sharder_state_push(state, &message);
}

static void
on_data(struct stream *stream, void *state)
{
	pubsub_stream_read(stream, on_event, state);
	sharder_state_wake(state);
}

static void *
on_accept(struct stream *stream, void *state)
{
	return state;
}

enum status
inbox_create(struct loop *loop, const char *runtime_directory,
    struct sharder_state *state, struct inbox **out, struct error *err)
{
	static const struct stream_handlers handlers = {.on_data = on_data};
	const struct listener_options options = {
	    .on_accept = on_accept, .context = state, .handlers = &handlers};
	struct sockaddr_un address;
	char path[PATH_BYTES_MAX];
	struct inbox *inbox;
	int fd;

	path_join(path, runtime_directory, PUBSUB_SHARDER ".bus");
	if (ipc_socket_address(path, &address, err) != STATUS_OK ||
	    ipc_socket_listen(&address, &fd, err) != STATUS_OK)
		return err->code;
	*out = inbox = mem_new(sizeof(*inbox));
	inbox->fd = fd;
	inbox->net = net_create(loop, &pubsub_net);
	inbox->listener = listener_open(inbox->net, fd, &options);
	return STATUS_OK;
}

void
inbox_close(struct inbox *inbox)
{
	if (inbox == NULL)
		return;
	listener_close(inbox->listener);
	close(inbox->fd);
	net_close(inbox->net);
	mem_free(inbox);
}
