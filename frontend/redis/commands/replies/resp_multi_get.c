#include "frontend/redis/commands/replies/resp_multi_get.h"

#include "common/codec/append.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* Replies of a few megabytes are common, and are not worth a snapshot. */
#define GATHERED_BYTES_MIN (4u << 20)

/* More lookups at once would stall the worker's other clients. */
#define FIELDS_AT_ONCE_MAX (8 * TCP_STEPS_MAX)

/* The part's arguments are the names that remain, each with its size. */
struct names_part {
	struct resp_part part; /* first */
	resp_field_writer *write; /* NULL: the names are keys */
};

bool
resp_multi_get_defers(
    const struct resp_call *call, uint32_t first, size_t bytes)
{
	return bytes > GATHERED_BYTES_MIN && first < call->count &&
	    resp_can_defer(call);
}

bool
resp_multi_get_defers_fields(
    const struct resp_call *call, uint32_t first, size_t bytes)
{
	return (first > FIELDS_AT_ONCE_MAX && resp_can_defer(call)) ||
	    resp_multi_get_defers(call, first, bytes);
}

static enum status
write_string(const struct resp_part *part, const struct tcp_store *store,
    struct slice key, struct buffer *out, struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer whole = {0};
	struct tcp_entry entry;
	bool found = false;

	if (key.size > 0 &&
	    store->ask(store->context, part->database, key, &entry, &found,
		err) != STATUS_OK)
		return err->code;
	if (found && value_type_is_string(entry.type)) {
		status = value_complete_string(store, &entry, &whole, err);
		if (status == STATUS_OK)
			resp_write_bulk(out, entry.value);
		buffer_deinit(&whole);
	} else {
		resp_write_null(out, part->protocol);
	}
	return status;
}

static enum status
write_field(const struct names_part *names, const struct value_view *view,
    struct slice field, struct buffer *out, struct error *err)
{
	struct element element;
	bool found;

	if (value_view_find(view, field, &element, &found, err) != STATUS_OK)
		return err->code;
	names->write(out, names->part.protocol, found ? &element.value : NULL);
	return STATUS_OK;
}

static enum status
step_names(struct resp_part *part, const struct tcp_store *store,
    struct buffer *out, bool *is_end, struct error *err)
{
	const struct names_part *names = (struct names_part *)part;
	struct slice rest = buffer_slice(&part->arguments);
	struct value_view view;
	struct slice name;

	if (names->write != NULL &&
	    resp_part_open(part, store, &view, err) != STATUS_OK)
		return err->code;
	for (unsigned i = 0; i < TCP_STEPS_MAX &&
	     buffer_size(out) < REPLY_CHUNK_BYTES && sized_take(&rest, &name);
	     i++) {
		enum status status = names->write != NULL
		    ? write_field(names, &view, name, out, err)
		    : write_string(part, store, name, out, err);

		if (status != STATUS_OK)
			return status;
		buffer_consume(&part->arguments,
		    buffer_size(&part->arguments) - rest.size);
	}
	*is_end = rest.size == 0;
	return STATUS_OK;
}

static void
defer_names(struct resp_call *call, uint32_t first, struct slice key,
    resp_field_writer *write)
{
	struct resp_part_options options = {
	    .size = sizeof(struct names_part), .step = step_names, .key = key};
	struct buffer encoded = {0};
	struct names_part *names;

	for (uint32_t i = first; i < call->count; i++)
		sized_append(&encoded, call->arguments[i]);
	options.arguments = buffer_slice(&encoded);
	names = resp_defer(call, &options);
	names->write = write;
	names->part.source.stream.expected_bytes =
	    buffer_size(&call->task->gathered) / first * (call->count - first);
	buffer_deinit(&encoded);
}

enum answer
resp_defer_strings(struct resp_call *call, uint32_t first)
{
	for (uint32_t i = first; i < call->count; i++)
		if (call->arguments[i].size > 0 && !resp_check_key(call, i))
			return ANSWER_REPLIED;
	buffer_append_slice(call->out, buffer_slice(&call->task->gathered));
	defer_names(call, first, SLICE_EMPTY, NULL);
	return ANSWER_REPLIED;
}

void
resp_defer_fields(
    struct resp_call *call, uint32_t first, resp_field_writer *write)
{
	defer_names(call, first, call->arguments[1], write);
}
