#include "common/pubsub/pubsub_event.h"

#include "common/codec/append.h"
#include "common/net/stream.h"

#define HEAD_BYTES (1 + 1 + 8 + 4)
#define CONNECTIONS_MAX 1024

const struct net_options pubsub_net = {
    .connections_max = CONNECTIONS_MAX,
    .input_bytes_max = 2 * PUBSUB_EVENT_BYTES_MAX,
    .output_bytes_high = SIZE_MAX / 2,
    .output_bytes_max = SIZE_MAX / 2,
    .stall_ms = 24 * 60 * 60 * 1000,
};

void
pubsub_event_append(struct buffer *out, const struct pubsub_event *event)
{
	u32_append(
	    out, (uint32_t)(HEAD_BYTES + event->name.size + event->text.size));
	buffer_append_byte(out, (uint8_t)event->type);
	buffer_append_byte(out,
	    event->type == PUBSUB_MESSAGE || event->type == PUBSUB_LOST
		? event->is_sharded
		: (uint8_t)event->kind);
	u64_append(out, event->number);
	sized_append(out, event->name);
	buffer_append_slice(out, event->text);
}

void
pubsub_total_append(struct buffer *out, const struct pubsub_total *total)
{
	uint8_t text[3 * sizeof(uint64_t)];
	const struct pubsub_event event = {.type = PUBSUB_TOTAL,
	    .number = total->publisher,
	    .text = slice_of(text, sizeof(text))};

	u64_store(text, total->count);
	u64_store(text + 8, total->first_age_ms);
	u64_store(text + 16, total->last_age_ms);
	pubsub_event_append(out, &event);
}

bool
pubsub_total_decode(const struct pubsub_event *event, struct pubsub_total *out)
{
	struct slice text = event->text;

	out->publisher = event->number;
	return u64_take(&text, &out->count) &&
	    u64_take(&text, &out->first_age_ms) &&
	    u64_take(&text, &out->last_age_ms);
}

void
pubsub_event_append_all(struct buffer *out,
    const struct subscriptions *subscriptions, enum subscriber whose,
    size_t bytes_max)
{
	struct pubsub_event event = {.type = PUBSUB_COUNT};
	const uint64_t *counts;

	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		size_t place = 0;

		event.kind = kind;
		while (buffer_size(out) < bytes_max &&
		    subscriptions_next(
			subscriptions, kind, &place, &event.name, &counts)) {
			event.number = counts[whose];
			if (event.number > 0)
				pubsub_event_append(out, &event);
		}
	}
}

static bool
decode(struct slice bytes, struct pubsub_event *out)
{
	static const uint8_t greatest[] = {
	    [PUBSUB_PEER] = 0,
	    [PUBSUB_MESSAGE] = 1,
	    [PUBSUB_COUNT] = SUBSCRIPTION_KINDS - 1,
	    [PUBSUB_NOTICE] = 0,
	    [PUBSUB_LOST] = 1,
	    [PUBSUB_TOTAL] = 0,
	    [PUBSUB_HELD] = 0,
	};
	uint8_t type;
	uint8_t detail;

	if (!u8_take(&bytes, &type) || !u8_take(&bytes, &detail) ||
	    !u64_take(&bytes, &out->number) ||
	    !sized_take(&bytes, &out->name) || type == 0 ||
	    type >= sizeof(greatest) || detail > greatest[type])
		return false;
	out->type = (enum pubsub_event_type)type;
	out->is_sharded =
	    (type == PUBSUB_MESSAGE || type == PUBSUB_LOST) && detail == 1;
	out->kind = type == PUBSUB_COUNT ? (enum subscription)detail
					 : SUBSCRIPTION_CHANNEL;
	out->text = bytes;
	return true;
}

bool
pubsub_event_decode(
    struct slice *input, struct pubsub_event *out, struct slice *bytes)
{
	const uint8_t *start = input->data;
	struct slice body;

	if (!sized_take(input, &body))
		return false;
	*bytes = slice_of(start, sizeof(uint32_t) + body.size);
	if (!decode(body, out))
		*out = (struct pubsub_event){0};
	return true;
}

void
pubsub_stream_read(struct stream *stream,
    void (*on_event)(
	void *context, const struct pubsub_event *event, struct slice bytes),
    void *context)
{
	struct pubsub_event event;
	struct slice bytes;

	while (stream_takes(stream)) {
		struct slice input = stream_input(stream);

		if (!pubsub_event_decode(&input, &event, &bytes))
			return;
		on_event(context, &event, bytes);
		stream_consume(stream, bytes.size);
	}
}

/* Names the channel while there is room for that; then all channels, once. */
static void
report_loss(struct stream *stream, struct slice message, bool *has_lost_all)
{
	struct pubsub_event event;
	struct slice bytes;

	if (!pubsub_event_decode(&message, &event, &bytes) ||
	    event.type == PUBSUB_NOTICE)
		return;
	event.type = PUBSUB_LOST;
	event.text = SLICE_EMPTY;
	if (stream_output_waiting(stream) <= 2 * PUBSUB_WAITING_BYTES_MAX) {
		*has_lost_all = false;
	} else if (!*has_lost_all) {
		*has_lost_all = true;
		event = (struct pubsub_event){.type = PUBSUB_LOST, .number = 1};
	} else {
		return;
	}
	pubsub_event_append(stream_output(stream), &event);
}

bool
pubsub_stream_send(
    struct stream *stream, struct slice message, bool *has_lost_all)
{
	return pubsub_stream_send_held(stream, message, 0, has_lost_all);
}

bool
pubsub_stream_send_held(struct stream *stream, struct slice message,
    uint64_t arrived_ns, bool *has_lost_all)
{
	if (message.size > PUBSUB_EVENT_BYTES_MAX ||
	    stream_output_waiting(stream) > PUBSUB_WAITING_BYTES_MAX) {
		report_loss(stream, message, has_lost_all);
		return false;
	}
	*has_lost_all = false;
	if (arrived_ns != 0)
		pubsub_event_append(stream_output(stream),
		    &(struct pubsub_event){
			.type = PUBSUB_HELD, .number = arrived_ns});
	buffer_append_slice(stream_output(stream), message);
	return true;
}

void
pubsub_stream_send_counts(struct stream *stream, struct slice changes)
{
	/* Messages leave half of this free; the initial table has it all. */
	if (stream_output_waiting(stream) >
	    2 * PUBSUB_WAITING_BYTES_MAX + PUBSUB_EVENT_BYTES_MAX)
		stream_close(stream);
	else
		buffer_append_slice(stream_output(stream), changes);
}
