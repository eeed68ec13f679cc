#include "replicator/protocol/read_message.h"

#include <stdbool.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"

#define BODY_BYTES 32

void
read_message_encode(const struct read_message *message, struct buffer *out)
{
	u32_append(out, (uint32_t)message->step);
	u32_append(out, 0);
	u64_append(out, message->term);
	u64_append(out, message->number);
	u64_append(out, message->index);
}

bool
read_message_decode(struct slice body, struct read_message *out)
{
	if (body.size != BODY_BYTES || u32_load(body.data + 4) != 0)
		return false;
	*out = (struct read_message){
	    .step = (enum read_step)u32_load(body.data),
	    .term = u64_load(body.data + 8),
	    .number = u64_load(body.data + 16),
	    .index = u64_load(body.data + 24),
	};
	/* Each step has the fields that it needs, and no others. */
	return out->step >= READ_ASK && out->step <= READ_ASK_LEASED &&
	    out->number != 0 &&
	    (out->term != 0) ==
	    (out->step == READ_ROUND || out->step == READ_CONFIRM) &&
	    (out->index != 0) == (out->step == READ_INDEX);
}
