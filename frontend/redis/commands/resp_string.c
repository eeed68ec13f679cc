#include "frontend/redis/commands/resp_string.h"

#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_opened.h"
#include "frontend/core/store/tcp_elements.h"

bool
resp_string_open(
    struct resp_call *call, uint32_t index, struct resp_string *out)
{
	struct tcp_entry entry;
	struct error err;

	*out = (struct resp_string){.index = index};
	if (!resp_look_up(call, index, &entry, &out->is_found))
		return false;
	if (!out->is_found)
		return true;
	if (entry.type == VALUE_STRING) {
		out->bytes = entry.value.data;
		out->size = entry.value.size;
		return true;
	}
	if (entry.type != VALUE_CHUNKED_STRING)
		return resp_reject(call, RESP_ERROR_TYPE);
	if (tcp_elements_open_string(
		call->store, &entry, &out->chunked, &err) != STATUS_OK)
		return resp_ordered_fail(call, index, &err);
	out->size = out->chunked.size;
	return true;
}

bool
resp_string_read(struct resp_call *call, const struct resp_string *string,
    size_t offset, size_t size, struct slice *out)
{
	struct error err;
	uint8_t *bytes;

	*out = SLICE_EMPTY;
	if (offset >= string->size || size == 0)
		return true;
	if (size > string->size - offset)
		size = string->size - offset;
	if (string->chunked.get == NULL) {
		*out = slice_of(string->bytes + offset, size);
		return true;
	}
	bytes = buffer_reserve(&call->task->whole, size);
	*out = slice_of(bytes, size);
	return chunked_string_read(
		   &string->chunked, offset, size, bytes, &err) == STATUS_OK ||
	    resp_ordered_fail(call, string->index, &err);
}

bool
resp_string_complete(
    struct resp_call *call, uint32_t index, struct tcp_entry *entry)
{
	struct error err;

	return tcp_elements_complete_string(
		   call->store, entry, &call->task->whole, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}
