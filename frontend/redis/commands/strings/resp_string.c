#include "frontend/redis/commands/strings/resp_string.h"

#include "frontend/redis/commands/resp_handlers.h"

bool
resp_string_measure(
    struct resp_call *call, uint32_t index, struct resp_string *out)
{
	struct tcp_entry entry;
	struct error err;

	out->index = index;
	out->size = 0;
	if (!resp_look_up(call, index, &entry, &out->is_found))
		return false;
	if (!out->is_found)
		return true;
	if (!value_type_is_string(entry.type))
		return resp_reject(call, RESP_ERROR_TYPE);
	if (!value_view_open(call->store, &entry, &out->view)) {
		(void)error_set(&err, STATUS_CORRUPT,
		    "the metadata of a string is corrupt");
		return resp_ordered_fail(call, index, &err);
	}
	out->size = (size_t)out->view.bytes;
	return true;
}

bool
resp_string_open(
    struct resp_call *call, uint32_t index, struct resp_string *out)
{
	struct error err;

	if (!resp_string_measure(call, index, out))
		return false;
	/* Each lookup verifies a whole entry, so reads share this one. */
	return !out->is_found ||
	    value_view_borrow(&out->view, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}

bool
resp_string_read(struct resp_call *call, const struct resp_string *string,
    size_t offset, size_t size, struct slice *out)
{
	struct error err;

	*out = SLICE_EMPTY;
	if (offset >= string->size || size == 0)
		return true;
	if (size > string->size - offset)
		size = string->size - offset;
	return value_view_read(&string->view, offset, size, &call->task->whole,
		   out, &err) == STATUS_OK ||
	    resp_ordered_fail(call, string->index, &err);
}

bool
resp_string_complete(
    struct resp_call *call, uint32_t index, struct tcp_entry *entry)
{
	struct error err;

	return value_complete_string(
		   call->store, entry, &call->task->whole, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}
