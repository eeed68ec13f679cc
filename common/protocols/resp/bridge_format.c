#include "common/protocols/resp/bridge_format.h"

#include "common/base/text.h"
#include "common/codec/append.h"

#define HEAD_BYTES_MAX 4096U

enum head_flag {
	HEAD_OPERATOR = 1 << 0,
	HEAD_CERTIFIED = 1 << 1,
	HEAD_TRANSACTION = 1 << 2,
	HEAD_RESP3 = 1 << 3,
};

void
bridge_head_encode(struct buffer *out, const struct bridge_head *head)
{
	const uint8_t bytes[] = {
	    (uint8_t)((head->is_operator ? HEAD_OPERATOR : 0) |
		(head->is_certified ? HEAD_CERTIFIED : 0) |
		(head->is_resp3 ? HEAD_RESP3 : 0) |
		(head->is_transaction ? HEAD_TRANSACTION : 0)),
	    (uint8_t)head->consistency, head->database,
	    (uint8_t)head->condition};
	size_t start;

	buffer_append_byte(out, BRIDGE_START);
	u32_append(out, 0);
	start = buffer_size(out);
	buffer_append(out, bytes, sizeof(bytes));
	u64_append(out, head->sequence);
	u64_append(out, head->network);
	sized_append(out, head->user);
	sized_append(out, head->secret);
	sized_append(out, head->peer);
	u32_store(out->data + out->start + start - sizeof(uint32_t),
	    (uint32_t)(buffer_size(out) - start));
}

static bool
decode_fields(struct slice fields, struct bridge_head *out)
{
	uint8_t flags;
	uint8_t consistency;
	uint8_t condition;

	if (!u8_take(&fields, &flags) || !u8_take(&fields, &consistency) ||
	    !u8_take(&fields, &out->database) ||
	    !u8_take(&fields, &condition) || consistency > CONSISTENCY_QUORUM ||
	    condition > BRIDGE_IF_SEQUENCE)
		return false;
	out->is_operator = (flags & HEAD_OPERATOR) != 0;
	out->is_certified = (flags & HEAD_CERTIFIED) != 0;
	out->is_transaction = (flags & HEAD_TRANSACTION) != 0;
	out->is_resp3 = (flags & HEAD_RESP3) != 0;
	out->consistency = (enum consistency)consistency;
	out->condition = (enum bridge_condition)condition;
	return u64_take(&fields, &out->sequence) &&
	    u64_take(&fields, &out->network) &&
	    sized_take(&fields, &out->user) &&
	    sized_take(&fields, &out->secret) &&
	    sized_take(&fields, &out->peer) && fields.size == 0;
}

enum resp_read
bridge_head_decode(struct slice *input, struct bridge_head *out)
{
	struct slice rest = text_behind(*input, 1);
	struct slice fields;
	uint32_t size;

	if (input->data[0] != BRIDGE_START &&
	    input->data[0] != BRIDGE_START_CONFIRMED)
		return RESP_READ_MALFORMED;
	if (!u32_take(&rest, &size))
		return RESP_READ_INCOMPLETE;
	if (size > HEAD_BYTES_MAX)
		return RESP_READ_MALFORMED;
	if (!bytes_take(&rest, size, &fields))
		return RESP_READ_INCOMPLETE;
	if (!decode_fields(fields, out))
		return RESP_READ_MALFORMED;
	*input = rest;
	return RESP_READ_OK;
}
