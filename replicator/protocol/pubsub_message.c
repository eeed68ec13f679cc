#include "replicator/protocol/pubsub_message.h"

#include <stdbool.h>

#include "common/codec/append.h"
#include "common/handover/state_coder.h"

void
pubsub_message_encode(const struct pubsub_message *message, struct buffer *out)
{
	u32_append(out, (uint32_t)message->step);
	u32_append(out, 0);
	u64_append(out, message->run);
	u64_append(out, message->index);
	u64_append(out, message->messages);
	u64_append(out, message->changes);
	u32_append(out, message->message_count);
	u32_append(out, message->change_count);
	buffer_append_slice(out, message->events);
}

/* Each step has the fields that it needs, and no others. */
static bool
is_whole(const struct pubsub_message *message)
{
	if (message->run == 0)
		return false;
	if (message->step == PUBSUB_EVENTS)
		return true;
	return message->index == 0 && message->message_count == 0 &&
	    message->change_count == 0 &&
	    (message->step == PUBSUB_TABLE ||
		(message->step == PUBSUB_RESEND && message->events.size == 0) ||
		(message->step == PUBSUB_ASK && message->messages == 0 &&
		    message->changes == 0 && message->events.size == 0));
}

bool
pubsub_message_decode(struct slice body, struct pubsub_message *out)
{
	uint32_t step;
	uint32_t zero;

	if (!u32_take(&body, &step) || !u32_take(&body, &zero) || zero != 0 ||
	    !u64_take(&body, &out->run) || !u64_take(&body, &out->index) ||
	    !u64_take(&body, &out->messages) ||
	    !u64_take(&body, &out->changes) ||
	    !u32_take(&body, &out->message_count) ||
	    !u32_take(&body, &out->change_count))
		return false;
	out->step = (enum pubsub_step)step;
	out->events = body;
	return is_whole(out);
}

void
pubsub_message_code(struct pubsub_message *message, struct state_coder *coder)
{
	struct buffer encoded = {0};
	struct slice body;

	if (!coder->is_decoding)
		pubsub_message_encode(message, &encoded);
	body = state_bytes(coder, buffer_slice(&encoded), SIZE_MAX);
	if (coder->is_decoding)
		(void)state_require(
		    coder, pubsub_message_decode(body, message));
	buffer_deinit(&encoded);
}
