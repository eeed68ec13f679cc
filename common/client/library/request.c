#include "common/client/library/request.h"

#include "common/base/limits.h"
#include "common/protocols/binary/frame_format.h"

struct frame_request
request_increment(struct kvstore_bytes key, int64_t delta)
{
	struct frame_request request = request_on(FRAME_OPCODE_INCREMENT, key);

	request.delta = delta;
	return request;
}

struct frame_request
request_expire(struct kvstore_bytes key, uint64_t ttl_ms)
{
	struct frame_request request = request_on(FRAME_OPCODE_EXPIRE, key);

	request.ttl_ms = ttl_ms;
	return request;
}

struct frame_request
request_delete_range(struct kvstore_bytes start, struct kvstore_bytes end)
{
	return (struct frame_request){.opcode = FRAME_OPCODE_DELETE_RANGE,
	    .start = request_slice(start),
	    .end = request_slice(end)};
}

struct frame_request
request_put(
    struct kvstore_bytes key, struct kvstore_bytes value, uint64_t ttl_ms)
{
	struct frame_request request = request_on(FRAME_OPCODE_PUT, key);

	request.value = request_slice(value);
	if (ttl_ms == KVSTORE_KEEP_TTL)
		request.flags = FRAME_KEEP_TTL;
	else
		request.ttl_ms = ttl_ms;
	return request;
}

void
request_set_condition(struct frame_request *request, uint64_t condition)
{
	if (condition == KVSTORE_IF_ABSENT) {
		request->flags |= FRAME_IF_ABSENT;
		/* It then has nothing to delete. */
		if (request->opcode == FRAME_OPCODE_DELETE)
			request->opcode = FRAME_OPCODE_CHECK;
	} else if (condition == KVSTORE_IF_PRESENT) {
		request->flags |= FRAME_IF_PRESENT;
	} else {
		request->flags |= FRAME_IF_SEQUENCE;
		request->sequence = condition;
	}
}

enum kvstore_status
request_check(const struct frame_request *request, const char **why)
{
	/* The successor of the longest key is a valid bound, too. */
	if (request->key.size > KEY_BYTES_MAX ||
	    request->start.size > KEY_BYTES_MAX + 1 ||
	    request->end.size > KEY_BYTES_MAX + 1) {
		*why = "the key is longer than 65,535 bytes";
		return KVSTORE_KEY_SIZE;
	}
	if (request->value.size > VALUE_BYTES_MAX) {
		*why = "the value is longer than 16 MiB";
		return KVSTORE_VALUE_SIZE;
	}
	return KVSTORE_OK;
}

void
request_take_result(const struct frame_request *request,
    const struct frame_result *result, struct kvstore_result *out)
{
	/* It has no condition, so that only an absent key is left alone. */
	out->status =
	    request->opcode == FRAME_OPCODE_EXPIRE && !result->affected
	    ? KVSTORE_NOT_FOUND
	    : KVSTORE_OK;
	out->sequence = result->sequence;
	out->number = result->number;
	out->affected = result->affected;
}

enum kvstore_status
request_take_failure(
    const struct frame_failure *failure, struct kvstore_result *out)
{
	out->status = failure->outcome == FRAME_OUTCOME_NOT_APPLIED
	    ? (enum kvstore_status)failure->status
	    : KVSTORE_UNKNOWN;
	out->retry_after_ms = failure->retry_after_ms;
	out->index = failure->index;
	return out->status;
}
