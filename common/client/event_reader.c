#include "common/client/event_reader.h"

#include "common/os/sleep.h"
#include "common/client/failover.h"
#include "common/client/moment.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

/* Of a connection over which nothing comes any more, not even a place. */
#define SILENCE_NS (2 * UINT64_C(1000000) * FRAME_WATCH_SILENCE_MS_MAX)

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
	reader->begun_ns = moment_ns();
	return STATUS_OK;
}

/* Receives events; OK without any: the connection has ended. */
static enum status
receive(struct event_reader *reader, uint64_t deadline_ns,
    struct frame_reply *reply, struct error *err)
{
	uint64_t end_ns = reader->heard_ns + SILENCE_NS;
	enum status status = client_receive_event(reader->nodes->client,
	    deadline_ns < end_ns ? deadline_ns : end_ns, reply, err);

	if (status == STATUS_OK ||
	    (status == STATUS_TIMEOUT && moment_ns() < end_ns))
		return status;
	reader->is_begun = false;
	failover_disconnect(reader->nodes);
	reply->list = SLICE_EMPTY;
	return STATUS_OK;
}

/* Takes an event off those that have come, if this release knows any. */
static bool
take(struct event_reader *reader, struct frame_event *out)
{
	while (frame_event_next(&reader->rest, out)) {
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
		reader->heard_ns = moment_ns();
	}
	return STATUS_OK;
}
