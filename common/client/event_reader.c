#include "common/client/event_reader.h"

#include "common/base/arithmetic.h"
#include "common/os/sleep.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

/* Of a connection over which nothing comes any more, not even a place. */
#define SILENCE_NS (2 * UINT64_C(1000000) * FRAME_WATCH_SILENCE_MS_MAX)

/* A node that hangs, or a dead route, is noticed after the sum of these. */
#define PROBE_AFTER_NS UINT64_C(2000000000)
#define PROBE_TIMEOUT_NS UINT64_C(3000000000)

/* The delay before reconnecting to a node that has just disconnected. */
#define PAUSE_MS 100
#define SHORT_NS UINT64_C(1000000000)

void
event_reader_init(struct event_reader *reader, struct failover *nodes,
    struct slice prefix, struct slice after)
{
	*reader = (struct event_reader){.nodes = nodes};
	buffer_append_slice(&reader->prefix, prefix);
	buffer_append_slice(&reader->place, after);
}

void
event_reader_deinit(struct event_reader *reader)
{
	buffer_deinit(&reader->prefix);
	buffer_deinit(&reader->place);
}

static void
note_alive(struct event_reader *reader)
{
	reader->alive_ns = moment_ns();
	reader->partial_bytes = client_partial_bytes(reader->nodes->client);
	reader->probed_ns = 0;
}

/* Makes events come from some node. */
static enum status
begin(struct event_reader *reader, struct frame_reply *reply, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_WATCH,
	    .database = reader->database,
	    .flags = reader->flags,
	    .is_local = reader->is_local,
	    .value = buffer_slice(&reader->place),
	    .start = buffer_slice(&reader->prefix)};
	uint64_t now_ns = moment_ns();

	if (reader->begun_ns != 0 && now_ns - reader->begun_ns < SHORT_NS)
		sleep_ms(PAUSE_MS);
	if (failover_call(reader->nodes, &request, reply, err) != STATUS_OK) {
		/* No node in time is not the same as no event. */
		if (err->code == STATUS_TIMEOUT)
			err->code = STATUS_UNAVAILABLE;
		return err->code;
	}
	reader->is_begun = true;
	reader->begun_ns = reader->heard_ns = moment_ns();
	note_alive(reader);
	return STATUS_OK;
}

/* The next connection goes to the same node, or else to the next one. */
static void
disconnect(struct event_reader *reader, bool leaves)
{
	reader->is_begun = false;
	if (leaves)
		failover_leave(reader->nodes);
	else
		failover_disconnect(reader->nodes);
}

/* Returns when the silence of the node calls for a ping, or for leaving. */
static uint64_t
silence_end_ns(const struct event_reader *reader)
{
	return reader->probed_ns != 0 ? reader->probed_ns + PROBE_TIMEOUT_NS
				      : reader->alive_ns + PROBE_AFTER_NS;
}

static void
handle_silence(struct event_reader *reader)
{
	struct client *client = reader->nodes->client;

	/* A large reply may take long on a slow link. */
	if (client_partial_bytes(client) != reader->partial_bytes) {
		note_alive(reader);
	} else if (reader->probed_ns != 0 ||
	    moment_ns() >= reader->heard_ns + SILENCE_NS) {
		disconnect(reader, true);
	} else {
		client_probe(client);
		reader->probed_ns = moment_ns();
	}
}

/* The node has ended the watch. Returns OK if another node is to be tried. */
static enum status
handle_refusal(struct event_reader *reader, enum status status)
{
	uint64_t now_ns = moment_ns();

	disconnect(reader, status == STATUS_UNAVAILABLE);
	if (reader->failing_ns == 0)
		reader->failing_ns = now_ns;
	if (status == STATUS_UNAVAILABLE &&
	    (now_ns - reader->failing_ns) / 1000000 <
		reader->nodes->options.timeout_ms)
		return STATUS_OK;
	reader->failing_ns = 0;
	return status;
}

/* Receives events. Returns OK without any if the caller should try again. */
static enum status
receive(struct event_reader *reader, uint64_t deadline_ns,
    struct frame_reply *reply, struct error *err)
{
	struct client *client = reader->nodes->client;
	uint64_t end_ns = silence_end_ns(reader);
	enum status status = client_receive_event(
	    client, u64_min(deadline_ns, end_ns), reply, err);

	if (status == STATUS_TIMEOUT && moment_ns() < end_ns)
		return status;
	if (status == STATUS_OK && reply->opcode == FRAME_OPCODE_WATCH) {
		note_alive(reader);
		reader->heard_ns = reader->alive_ns;
		return STATUS_OK;
	}
	reply->list = reply->failure.text = SLICE_EMPTY;
	if (client_has_failed(client))
		disconnect(reader, false);
	else if (reply->opcode == FRAME_OPCODE_PING)
		note_alive(reader);
	else if (status == STATUS_TIMEOUT)
		handle_silence(reader);
	else
		return handle_refusal(reader, status);
	return STATUS_OK;
}

/* Takes an event off those that have come, if this release knows any. */
static bool
take(struct event_reader *reader, struct frame_event *out)
{
	while (frame_event_next(&reader->rest, out)) {
		reader->failing_ns = 0;
		if (out->place.size > 0)
			buffer_replace(&reader->place, out->place);
		if (out->kind < FRAME_EVENT_KINDS)
			return true;
	}
	return false;
}

enum status
event_reader_next(struct event_reader *reader, uint64_t deadline_ns,
    struct frame_event *out, struct frame_failure *failure, struct error *err)
{
	while (!take(reader, out)) {
		struct frame_reply reply = {0};
		enum status status = reader->is_begun
		    ? receive(reader, deadline_ns, &reply, err)
		    : begin(reader, &reply, err);

		*failure = reply.failure;
		if (status != STATUS_OK)
			return status;
		reader->rest = reply.list;
	}
	return STATUS_OK;
}
