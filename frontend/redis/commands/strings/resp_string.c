#include "frontend/redis/commands/strings/resp_string.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/lsm/record/string_part.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/commands/resp_handlers.h"

bool
resp_string_open(
    struct resp_call *call, uint32_t index, struct resp_string *out)
{
	static const struct string_part nothing;
	struct tcp_entry entry;
	struct error err;
	bool is_read;

	out->index = index;
	out->size = 0;
	tcp_store_select_part(call->store, &nothing);
	is_read = resp_look_up(call, index, &entry, &out->is_found);
	tcp_store_select_part(call->store, NULL);
	if (!is_read || !out->is_found)
		return is_read;
	if (!value_type_is_string(entry.type))
		return resp_reject(call, RESP_ERROR_TYPE);
	if (!value_view_open(call->store, &entry, &out->view)) {
		(void)error_set(&err, STATUS_CORRUPT,
		    "the metadata of a string is corrupt");
		return resp_ordered_fail(call, index, &err);
	}
	out->size = (size_t)out->view.bytes;
	out->bytes = out->view.is_large ? NULL : entry.value.data;
	return true;
}

/* Looks up the entry that has all bytes of an inline or detached string. */
static enum status
find_bytes(
    const struct resp_call *call, struct resp_string *string, struct error *err)
{
	const struct tcp_store *store = call->store;
	struct value_view view = string->view;
	struct tcp_entry entry;
	bool found;

	if (view.is_large) {
		if (value_view_borrow(&view, err) != STATUS_OK)
			return err->code;
		string->bytes = view.value.data;
		return STATUS_OK;
	}
	if (store->ask(store->context, call->database,
		call->arguments[string->index], &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (!found || entry.value.size != string->size)
		return error_set(
		    err, STATUS_CORRUPT, "the bytes of a string are lost");
	string->bytes = entry.value.data;
	return STATUS_OK;
}

/* Either copies the part to its room, or finds all bytes for later reads. */
static enum status
read_part(const struct resp_call *call, struct resp_string *string,
    const struct string_part *part, struct error *err)
{
	const struct value_view *view = &string->view;
	enum status status;

	if (view->is_large && !value_view_is_detached(view))
		return value_view_read(
		    view, part->offset, part->size, part->out, err);
	tcp_store_select_part(call->store, part);
	status = find_bytes(call, string, err);
	tcp_store_select_part(call->store, NULL);
	return status;
}

bool
resp_string_read(struct resp_call *call, struct resp_string *string,
    size_t offset, size_t size, struct slice *out)
{
	struct string_part part = {.offset = offset};
	struct error err;

	*out = SLICE_EMPTY;
	if (offset >= string->size || size == 0)
		return true;
	part.size = u64_min(size, string->size - offset);
	if (string->bytes == NULL) {
		part.out = buffer_reserve(&call->task->whole, part.size);
		if (read_part(call, string, &part, &err) != STATUS_OK)
			return resp_ordered_fail(call, string->index, &err);
	}
	*out =
	    slice_of(string->bytes != NULL ? string->bytes + offset : part.out,
		part.size);
	return true;
}

bool
resp_string_reply(struct resp_call *call, struct resp_string *string)
{
	size_t mark = buffer_size(call->out);
	const struct string_part part = {.size = string->size,
	    .out = resp_reserve_bulk(call->out, string->size)};
	struct error err;

	if (part.size == 0)
		return true;
	if (string->bytes == NULL &&
	    read_part(call, string, &part, &err) != STATUS_OK) {
		call->out->end = call->out->start + mark;
		return resp_ordered_fail(call, string->index, &err);
	}
	if (string->bytes != NULL && string->bytes != part.out)
		memcpy(part.out, string->bytes, part.size);
	return true;
}

enum answer
resp_string_summarize(struct resp_call *call, enum summary_kind kind,
    resp_string_summarizer *summarize)
{
	struct summary_cache *cache = call->store->summaries;
	struct summary_key key = {.kind = kind,
	    .database = call->database,
	    .key = call->arguments[1]};
	struct resp_string string;
	struct slice value;
	uint64_t number = 0;

	if (!resp_string_open(call, 1, &string))
		return resp_unread(call);
	if (string.is_found)
		key.sequence = string.view.sequence;
	if (string.is_found && !summary_cache_find(cache, &key, &number)) {
		if (!resp_string_read(call, &string, 0, string.size, &value) ||
		    !summarize(call, value, &number))
			return resp_unread(call);
		summary_cache_add(cache, &key, number);
	}
	resp_write_integer(call->out, (int64_t)number);
	return ANSWER_REPLIED;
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
