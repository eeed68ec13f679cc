/* The binary protocol. A lock takes the requests that kvctl lock sends. */
#include <err.h>

#include "common/base/mem.h"
#include "common/protocols/binary/frame_event.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/bench/coordination/store.h"

/* The request id says what a reply belongs to. */
enum purpose {
	PURPOSE_PUT,
	PURPOSE_WATCH,
	PURPOSE_ACQUIRE,
	PURPOSE_RELEASE
};

struct contender {
	struct slice name;
	uint64_t sequence; /* of its last acquisition */
	bool is_waiting;
	bool is_free; /* the last event is a release, and was not acted on */
	uint64_t seen_sequence; /* of the last acquisition in the events */
};

static void
open_client(struct store_client *client)
{
	client->state = mem_new(sizeof(struct contender));
}

static void
close_client(struct store_client *client)
{
	mem_free(client->state);
}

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
watch_lock(struct store_client *client, struct slice name)
{
	struct contender *contender = client->state;

	contender->name = name;
	watch_prefix(client, name);
}

static void
acquire_lock(struct store_client *client)
{
	struct contender *contender = client->state;

	contender->is_waiting = contender->is_free = false;
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_ACQUIRE,
		.opcode = FRAME_OPCODE_PUT,
		.flags = FRAME_IF_ABSENT,
		.key = contender->name,
		.value = slice_of(&client->number, sizeof(client->number)),
		.ttl_ms = STORE_LOCK_TTL_S * 1000});
}

static void
release_lock(struct store_client *client)
{
	struct contender *contender = client->state;

	contender->is_waiting = true;
	frame_request_encode(&client->output,
	    &(struct frame_request){.id = PURPOSE_RELEASE,
		.opcode = FRAME_OPCODE_DELETE,
		.flags = FRAME_IF_SEQUENCE,
		.key = contender->name,
		.sequence = contender->sequence});
}

static void
take_events(struct store_client *client, struct slice list)
{
	struct contender *contender = client->state;
	struct frame_event event;

	while (frame_event_next(&list, &event)) {
		/* The watch begins at its first cursor. */
		client->is_ready = true;
		if (event.kind == FRAME_EVENT_GAP)
			errx(1, "a watcher has missed changes");
		if (event.kind == FRAME_EVENT_PLACE)
			continue;
		client->events++;
		contender->is_free = event.kind != FRAME_EVENT_PUT;
		if (!contender->is_free)
			contender->seen_sequence = event.sequence;
	}
}

static void
take_reply(struct store_client *client, const struct frame_reply *reply)
{
	struct contender *contender = client->state;
	enum frame_status status = reply->failure.status;

	if (reply->id == PURPOSE_ACQUIRE &&
	    status == FRAME_STATUS_CONDITION_FAILED)
		contender->is_waiting = true;
	else if (status != FRAME_STATUS_OK)
		errx(1, "kvstore replies %s", frame_status_name(status));
	else if (reply->id == PURPOSE_WATCH)
		take_events(client, reply->list);
	else if (reply->id == PURPOSE_PUT)
		client->writes++;
	else if (reply->id == PURPOSE_ACQUIRE)
		client->token = contender->sequence = reply->result.sequence;
}

static void
receive_frames(struct store_client *client)
{
	const struct contender *contender = client->state;
	struct slice input = buffer_slice(&client->input);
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
		take_reply(client, &reply);
	}
	buffer_consume(
	    &client->input, buffer_size(&client->input) - input.size);
	if (contender->is_waiting && contender->is_free &&
	    contender->seen_sequence > contender->sequence)
		acquire_lock(client);
}

const struct store store_kvstore = {.name = "kvstore",
    .open = open_client,
    .close = close_client,
    .receive = receive_frames,
    .put = put_key,
    .watch = watch_prefix,
    .contend = watch_lock,
    .lock = acquire_lock,
    .pass_lock = release_lock};
