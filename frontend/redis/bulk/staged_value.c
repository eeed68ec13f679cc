#include "frontend/redis/bulk/staged_value.h"

#include <string.h>

#include "common/codec/append.h"

void
build_request_begin(const struct build_request *request, struct buffer *out)
{
	buffer_append_slice(out, staged_key_slice(&request->receipt_key));
	u32_append(out, request->ordinal);
	sized_append(out, request->keys);
}

void
build_request_set_receipt_key(
    struct buffer *request, const struct staged_key *key)
{
	memcpy(request->data + request->start, key->bytes, sizeof(key->bytes));
}

bool
build_request_decode(struct slice bytes, struct build_request *out)
{
	if (!staged_key_take(&bytes, &out->receipt_key) ||
	    !u32_take(&bytes, &out->ordinal) || !sized_take(&bytes, &out->keys))
		return false;
	out->recipe = bytes;
	return true;
}

void
build_receipt_encode(const struct build_receipt *receipt, struct buffer *out)
{
	buffer_append_byte(out, receipt->has_value);
	buffer_append_byte(out, receipt->is_mutated);
	u64_append(out, receipt->count);
	buffer_append_slice(out, staged_key_slice(&receipt->key));
	buffer_append_slice(out, receipt->results);
}

bool
build_receipt_decode(struct slice bytes, struct build_receipt *out)
{
	uint8_t has_value;
	uint8_t is_mutated;

	if (!u8_take(&bytes, &has_value) || !u8_take(&bytes, &is_mutated) ||
	    !u64_take(&bytes, &out->count))
		return false;
	out->has_value = has_value != 0;
	out->is_mutated = is_mutated != 0;
	if (!staged_key_take(&bytes, &out->key))
		return false;
	out->results = bytes;
	return true;
}
