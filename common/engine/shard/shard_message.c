#include "common/engine/shard/shard_message.h"

#include "common/base/buffer.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"

void
shard_message_encode(const struct shard_message *message, struct buffer *out)
{
	buffer_append_byte(out, message->is_sharded);
	varint_sized_append(out, message->channel);
	varint_sized_append(out, message->text);
}

bool
shard_message_decode(struct slice *input, struct shard_message *out)
{
	struct slice rest = *input;
	uint8_t kind;

	if (!u8_take(&rest, &kind) || kind > 1 ||
	    !varint_sized_take(&rest, &out->channel) ||
	    !varint_sized_take(&rest, &out->text))
		return false;
	out->is_sharded = kind == 1;
	*input = rest;
	return true;
}
