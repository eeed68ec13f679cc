/* The binary protocol. A lock takes the requests that kvctl/lock sends. */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/decimal.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/bench/coordination/store.h"

#define TICKET_DIGITS 16
#define READ_BYTES 4096

/* The request id says what a reply belongs to. */
enum purpose {
	PURPOSE_PUT,
	PURPOSE_WATCH,
	PURPOSE_CHECK_TURN,
	PURPOSE_ACQUIRE,
	PURPOSE_READ_HOLDER,
	PURPOSE_JOIN,
	PURPOSE_AWAIT_TURN,
	PURPOSE_RELEASE
};

struct contender {
	struct slice name;
	struct buffer prefix; /* of the queue */
	struct buffer key; /* in the queue; empty unless it has joined */
	struct buffer predecessor; /* empty if there is none */
	uint64_t sequence; /* of its last acquisition */
	/* The connection that watches the predecessor, or else the lock. */
	int watch_fd;
	struct buffer watched;
	struct buffer watch_input;
	bool is_loading; /* between a reset and the key's present state */
	bool is_gone; /* the watched key, by events that were not acted on */
	bool is_waiting;
};

static void
open_client(struct store_client *client)
{
	client->state = mem_new(sizeof(struct contender));
}

static void
end_watch(struct contender *contender)
{
	if (buffer_size(&contender->watched) > 0)
		close(contender->watch_fd);
	buffer_deinit(&contender->watched);
	buffer_deinit(&contender->watch_input);
	contender->is_gone = false;
}

static void
close_client(struct store_client *client)
{
	struct contender *contender = client->state;

	end_watch(contender);
	buffer_deinit(&contender->prefix);
	buffer_deinit(&contender->key);
	buffer_deinit(&contender->predecessor);
	mem_free(contender);
}

/* -- Watchers -- */

static void
put_key(struct store_client *client, struct slice key, struct slice value)
{
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_PUT,
		.opcode = FRAME_OPCODE_PUT,
		.key = key,
		.value = value});
}

static void
watch_prefix(struct store_client *client, struct slice prefix)
{
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_WATCH,
		.opcode = FRAME_OPCODE_WATCH,
		.start = prefix});
}

static void
count_events(struct store_client *client, struct slice list)
{
	struct frame_event event;

	while (frame_event_next(&list, &event)) {
		/* The watch begins at its first cursor. */
		client->is_ready = true;
		if (event.kind == FRAME_EVENT_GAP)
			errx(1, "a watcher has missed changes");
		client->events += event.kind != FRAME_EVENT_PLACE;
	}
}

/* -- Contenders -- */

static void
prepare_lock(struct store_client *client, struct slice name)
{
	struct contender *contender = client->state;

	contender->name = name;
	buffer_printf(&contender->prefix, "%.*s/queue{%.*s}/", (int)name.size,
	    (const char *)name.data, (int)name.size, (const char *)name.data);
	client->is_ready = true;
}

static void
check_turn(struct store_client *client)
{
	struct contender *contender = client->state;
	struct slice prefix = buffer_slice(&contender->prefix);
	struct buffer end = {0};

	contender->is_waiting = contender->is_gone = false;
	if (buffer_size(&contender->key) > 0)
		buffer_append_slice(&end, buffer_slice(&contender->key));
	else
		buffer_append_prefix_end(&end, prefix);
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_CHECK_TURN,
		.opcode = FRAME_OPCODE_SCAN,
		.flags =
		    FRAME_KEYS_ONLY | FRAME_REVERSE | FRAME_CONSISTENCY_LEASE,
		.start = prefix,
		.end = buffer_slice(&end),
		.count_max = 1});
	buffer_deinit(&end);
}

static void
acquire_lock(struct store_client *client)
{
	struct contender *contender = client->state;
	const struct frame_request delete = {.opcode = FRAME_OPCODE_DELETE,
	    .key = buffer_slice(&contender->key)};
	struct frame_request write = {.opcode = FRAME_OPCODE_PUT,
	    .flags = FRAME_IF_ABSENT,
	    .key = contender->name,
	    .value = slice_of(&client->number, sizeof(client->number)),
	    .ttl_ms = STORE_LOCK_TTL_S * 1000};
	struct buffer list = {0};

	if (delete.key.size > 0) {
		frame_list_add_command(&list, &delete);
		frame_list_add_command(&list, &write);
		write = (struct frame_request){.opcode = FRAME_OPCODE_BATCH,
		    .count = 2,
		    .list = buffer_slice(&list)};
	}
	write.id = PURPOSE_ACQUIRE;
	frame_request_encode(&client->output, &write);
	buffer_deinit(&list);
}

static void
read_holder(struct store_client *client)
{
	const struct contender *contender = client->state;

	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_READ_HOLDER,
		.opcode = FRAME_OPCODE_GET,
		.flags = FRAME_CONSISTENCY_QUORUM,
		.key = contender->name});
}

static void
join_queue(struct store_client *client)
{
	struct contender *contender = client->state;
	struct slice prefix = buffer_slice(&contender->prefix);
	struct slice last = buffer_slice(&contender->predecessor);
	uint64_t ticket = 0;

	CHECK(last.size == 0 ||
	    decimal_parse_digits(
		slice_of(last.data + prefix.size, TICKET_DIGITS), &ticket));
	buffer_append_slice(&contender->key, prefix);
	buffer_printf(&contender->key, "%0*" PRIu64 "-%" PRIx64 ":%" PRIx64,
	    TICKET_DIGITS, ticket + 1, client->number, contender->sequence);
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_JOIN,
		.opcode = FRAME_OPCODE_PUT,
		.key = buffer_slice(&contender->key),
		.ttl_ms = STORE_LOCK_TTL_S * 1000});
}

/* Connects again to the client's node, and watches the key there. */
static void
begin_watch(struct store_client *client, struct slice key)
{
	struct contender *contender = client->state;
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in node;
	socklen_t size = sizeof(node);
	struct buffer request = {0};

	frame_request_encode(&request,
	    &(struct frame_request){.id = PURPOSE_AWAIT_TURN,
		.opcode = FRAME_OPCODE_WATCH,
		.flags = FRAME_KEYS_ONLY | FRAME_ONE_KEY | FRAME_INITIAL_KEYS,
		.start = key});
	if (getpeername(client->fd, (struct sockaddr *)&node, &size) != 0 ||
	    connect(fd, (struct sockaddr *)&node, size) != 0 ||
	    epoll_ctl(client->epoll_fd, EPOLL_CTL_ADD, fd, &event) != 0 ||
	    send(fd, buffer_slice(&request).data, buffer_size(&request),
		MSG_NOSIGNAL) != (ssize_t)buffer_size(&request))
		err(1, "cannot begin a watch");
	buffer_deinit(&request);
	contender->watch_fd = fd;
	buffer_append_slice(&contender->watched, key);
}

static void
await_turn(struct store_client *client)
{
	struct contender *contender = client->state;
	struct slice key = buffer_size(&contender->predecessor) > 0
	    ? buffer_slice(&contender->predecessor)
	    : contender->name;

	if (buffer_size(&contender->key) == 0) {
		join_queue(client);
		return;
	}
	contender->is_waiting = true;
	if (slice_equal(key, buffer_slice(&contender->watched)))
		return;
	end_watch(contender);
	begin_watch(client, key);
}

static void
release_lock(struct store_client *client)
{
	const struct contender *contender = client->state;
	const struct frame_request check = {.opcode = FRAME_OPCODE_CHECK,
	    .flags = FRAME_IF_SEQUENCE,
	    .key = contender->name,
	    .sequence = contender->sequence};
	const struct frame_request delete = {
	    .opcode = FRAME_OPCODE_DELETE, .key = contender->name};
	struct buffer list = {0};
	struct frame_request batch =
	    frame_request_checked(&check, &delete, &list);

	batch.id = PURPOSE_RELEASE;
	frame_request_encode(&client->output, &batch);
	buffer_deinit(&list);
}

static void
on_turn_checked(struct store_client *client, struct slice list)
{
	struct contender *contender = client->state;
	struct frame_entry entry = {0};
	bool has_predecessor = frame_reply_next_entry(&list, &entry);

	buffer_replace(&contender->predecessor, entry.key);
	if (has_predecessor)
		await_turn(client);
	else
		acquire_lock(client);
}

static void
on_acquired(struct store_client *client, uint64_t token)
{
	struct contender *contender = client->state;

	client->token = contender->sequence = token;
	buffer_clear(&contender->key, SIZE_MAX);
	end_watch(contender);
}

static void
follow_key(struct contender *contender, struct slice list)
{
	struct frame_event event;

	while (frame_event_next(&list, &event)) {
		if (event.kind == FRAME_EVENT_RESET)
			contender->is_loading = true;
		else if (event.kind == FRAME_EVENT_SYNCED)
			contender->is_gone |= contender->is_loading;
		else if (event.kind == FRAME_EVENT_PUT)
			contender->is_gone = contender->is_loading = false;
		else if (event.kind != FRAME_EVENT_PLACE)
			contender->is_gone = true;
	}
}

/* -- Replies -- */

static void
handle_reply(struct store_client *client, const struct frame_reply *reply)
{
	enum frame_status status = reply->failure.status;

	if (reply->id == PURPOSE_ACQUIRE &&
	    status == FRAME_STATUS_CONDITION_FAILED)
		read_holder(client);
	else if (reply->id == PURPOSE_READ_HOLDER &&
	    status == FRAME_STATUS_NOT_FOUND)
		acquire_lock(client);
	else if (status != FRAME_STATUS_OK)
		errx(1, "kvstore replies %s", frame_status_name(status));
	else if (reply->id == PURPOSE_WATCH)
		count_events(client, reply->list);
	else if (reply->id == PURPOSE_PUT)
		client->writes++;
	else if (reply->id == PURPOSE_CHECK_TURN)
		on_turn_checked(client, reply->list);
	else if (reply->id == PURPOSE_ACQUIRE)
		on_acquired(client, frame_reply_last_result(reply).sequence);
	else if (reply->id == PURPOSE_AWAIT_TURN)
		follow_key(client->state, reply->list);
	else if (reply->id == PURPOSE_RELEASE)
		check_turn(client);
	else
		await_turn(client);
}

static void
handle_input(struct store_client *client, struct buffer *buffer)
{
	struct slice input = buffer_slice(buffer);
	struct frame_reply reply;
	enum frame_taken taken;
	struct frame frame;
	struct error error;
	size_t wanted;

	while ((taken = frame_take(&input, FRAME_MAGIC_REPLY,
		    FRAME_PAYLOAD_BYTES_MAX, &frame, &wanted, &error)) !=
	    FRAME_PARTIAL) {
		if (taken == FRAME_BROKEN ||
		    frame_reply_decode(&frame, &reply, &error) != STATUS_OK)
			errx(1, "%s", error.text);
		handle_reply(client, &reply);
	}
	buffer_consume(buffer, buffer_size(buffer) - input.size);
}

static void
receive_frames(struct store_client *client)
{
	struct contender *contender = client->state;
	struct buffer *input = &contender->watch_input;
	ssize_t size;

	handle_input(client, &client->input);
	if (buffer_size(&contender->watched) == 0)
		return;
	size = recv(contender->watch_fd, buffer_reserve(input, READ_BYTES),
	    READ_BYTES, MSG_DONTWAIT);
	if (size == 0 || (size < 0 && errno != EAGAIN))
		errx(1, "the server has closed a watch");
	buffer_commit(input, size > 0 ? (size_t)size : 0);
	handle_input(client, input);
	if (contender->is_waiting && contender->is_gone)
		check_turn(client);
}

const struct store store_kvstore = {.name = "kvstore",
    .open = open_client,
    .close = close_client,
    .receive = receive_frames,
    .put = put_key,
    .watch = watch_prefix,
    .contend = prepare_lock,
    .lock = check_turn,
    .pass_lock = release_lock};
