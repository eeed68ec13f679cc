#include "replicator/protocol/piece_message.h"

#include <stdbool.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"

#define FETCH_BYTES 48
#define PIECE_HEAD_BYTES 40

void
fetch_message_encode(const struct fetch_message *message, struct buffer *out)
{
	u32_append(out, (uint32_t)message->part);
	u32_append(out, message->further_count);
	u64_append(out, message->number);
	u64_append(out, message->checkpoint);
	u64_append(out, message->index);
	u64_append(out, message->table);
	u64_append(out, message->offset);
}

bool
fetch_message_decode(struct slice body, struct fetch_message *out)
{
	if (body.size != FETCH_BYTES)
		return false;
	*out = (struct fetch_message){
	    .part = (enum piece_part)u32_load(body.data),
	    .further_count = u32_load(body.data + 4),
	    .number = u64_load(body.data + 8),
	    .checkpoint = u64_load(body.data + 16),
	    .index = u64_load(body.data + 24),
	    .table = u64_load(body.data + 32),
	    .offset = u64_load(body.data + 40),
	};
	/* Each part has the fields that it needs, and no others. */
	return out->part >= PIECE_LISTING && out->part <= PIECE_TABLE &&
	    out->number != 0 &&
	    (out->index != 0) == (out->part == PIECE_LISTING) &&
	    out->further_count <=
	    (out->part == PIECE_TABLE ? FETCH_FURTHER_MAX : 0) &&
	    (out->table != 0) == (out->part == PIECE_TABLE) &&
	    (out->checkpoint != 0 ||
		(out->part == PIECE_LISTING && out->offset == 0));
}

void
piece_message_encode(const struct piece_message *message, struct buffer *out)
{
	CHECK(message->bytes.size <= PIECE_BYTES_MAX);
	u32_append(out, (uint32_t)message->answer);
	u32_append(out, 0);
	u64_append(out, message->number);
	u64_append(out, message->checkpoint);
	u64_append(out, message->size);
	u64_append(out, message->offset);
	buffer_append_slice(out, message->bytes);
}

/* A piece lies in its part; what is no piece has only a number. */
static bool
piece_is_whole(const struct piece_message *message)
{
	if (message->number == 0)
		return false;
	if (message->answer != PIECE_HERE)
		return message->checkpoint == 0 && message->size == 0 &&
		    message->offset == 0 && message->bytes.size == 0;
	return message->checkpoint != 0 && message->offset <= message->size &&
	    message->bytes.size <= message->size - message->offset &&
	    message->bytes.size <= PIECE_BYTES_MAX;
}

bool
piece_message_decode(struct slice body, struct piece_message *out)
{
	if (body.size < PIECE_HEAD_BYTES || u32_load(body.data + 4) != 0)
		return false;
	*out = (struct piece_message){
	    .answer = (enum piece_answer)u32_load(body.data),
	    .number = u64_load(body.data + 8),
	    .checkpoint = u64_load(body.data + 16),
	    .size = u64_load(body.data + 24),
	    .offset = u64_load(body.data + 32),
	    .bytes = slice_of(
		body.data + PIECE_HEAD_BYTES, body.size - PIECE_HEAD_BYTES),
	};
	return out->answer <= PIECE_UNABLE && piece_is_whole(out);
}
