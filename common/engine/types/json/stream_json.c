/*
 * A stream in JSON.
 *
 *     "stream":[{"id":"1-0","fields":{"name":"text"}}]
 *     "stream_state":{"last_id":"1-0","deleted_id":"0-0","added":1}
 *
 * Where a field comes twice, an entry has "pairs":[["name","text"],...]
 * instead. The state is optional on input, and is then derived from the
 * entries. It also has the consumer groups: stream_groups_json.h.
 */
#include <inttypes.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/codec/base64.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/stream_groups_json.h"
#include "common/engine/types/json/type_json.h"
#include "common/engine/types/json/value_json.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/type_encoding.h"

/* Writing */

static bool
entry_is_text(const struct element *entry)
{
	struct slice fields = entry->value;
	bool is_name = true;
	struct slice text;

	for (; varint_sized_take(&fields, &text); is_name = !is_name)
		if (is_name ? !element_json_is_name(text)
			    : !element_json_is_string(text))
			return false;
	return true;
}

/* Returns true if a field name occurs twice. */
static bool
has_twins(struct slice fields)
{
	struct slice name;
	struct slice value;

	while (varint_sized_take(&fields, &name) &&
	    varint_sized_take(&fields, &value)) {
		struct slice rest = fields;
		struct slice other;

		while (varint_sized_take(&rest, &other) &&
		    varint_sized_take(&rest, &value))
			if (slice_equal(name, other))
				return true;
	}
	return false;
}

static void
append_entry(struct buffer *out, const struct element *entry, bool is_text)
{
	struct stream_id id = stream_id_load(entry->member.data);
	bool are_pairs = has_twins(entry->value);
	struct slice fields = entry->value;
	bool is_first = true;
	struct slice name;
	struct slice value;

	buffer_printf(out, "{\"id\":\"%" PRIu64 "-%" PRIu64 "\",\"%s", id.ms,
	    id.number, are_pairs ? "pairs\":[" : "fields\":{");
	for (; varint_sized_take(&fields, &name) &&
	     varint_sized_take(&fields, &value);
	     is_first = false) {
		buffer_printf(
		    out, "%s%s", is_first ? "" : ",", are_pairs ? "[" : "");
		element_json_append_string(out, name, is_text);
		buffer_append_byte(out, are_pairs ? ',' : ':');
		element_json_append_string(out, value, is_text);
		if (are_pairs)
			buffer_append_byte(out, ']');
	}
	buffer_printf(out, "%c}", are_pairs ? ']' : '}');
}

static void
collect_hidden(struct buffer *hidden, struct packed part, bool is_text)
{
	buffer_append_slice(hidden, value_json_hidden(part));
}

/* `hidden` has the records, and then the trailer unless the value is cut. */
static void
append_state(struct buffer *out, struct slice hidden)
{
	struct packed rest = {VALUE_STREAM, UINT32_MAX, hidden};
	struct stream_state state;
	struct element last;

	do {
		if (!packed_next(&rest, &last))
			return;
	} while (rest.elements.size > 0);
	if (!stream_encoding.is_trailer(&last))
		return;
	CHECK(stream_state_take(&last, &state));
	buffer_printf(out,
	    ",\"" STREAM_JSON_STATE "\":{\"last_id\":\"%" PRIu64 "-%" PRIu64
	    "\",\"deleted_id\":\"%" PRIu64 "-%" PRIu64 "\",\"added\":%" PRIu64,
	    state.last.ms, state.last.number, state.deleted.ms,
	    state.deleted.number, state.added);
	stream_groups_json_append(out, hidden);
	buffer_append_byte(out, '}');
}

/* Reading */

/* Appends a length-prefixed string; false if its base64 is invalid. */
static bool
add_text(struct buffer *fields, struct slice text, bool is_b64)
{
	struct buffer bytes = {0};
	bool is_right = !is_b64 || base64_decode(&bytes, text);

	if (is_b64)
		text = buffer_slice(&bytes);
	varint_sized_append(fields, text);
	buffer_deinit(&bytes);
	return is_right;
}

static bool
add_json(struct buffer *fields, const json_t *json, bool is_b64)
{
	return json_is_string(json) &&
	    add_text(fields, element_json_string(json), is_b64);
}

/* Encodes the fields of an entry, which must have at least one. */
static bool
read_fields(const json_t *entry, bool is_b64, struct buffer *fields)
{
	json_t *object = json_object_get(entry, "fields");
	const json_t *pairs = json_object_get(entry, "pairs");
	const char *name;
	json_t *value;
	size_t i;

	buffer_clear(fields, SIZE_MAX);
	json_object_foreach(object, name, value)
	{
		if (!add_text(fields, slice_of_string(name), is_b64) ||
		    !add_json(fields, value, is_b64))
			return false;
	}
	json_array_foreach(pairs, i, value)
	{
		if (json_array_size(value) != 2 ||
		    !add_json(fields, json_array_get(value, 0), is_b64) ||
		    !add_json(fields, json_array_get(value, 1), is_b64))
			return false;
	}
	return json_object_size(entry) == 2 && buffer_size(fields) > 0;
}

static enum status
read_entries(const json_t *json, bool is_b64, struct buffer *mutation,
    struct stream_state *state, struct error *err)
{
	uint8_t bytes[STREAM_ID_BYTES];
	struct buffer fields = {0};
	enum status status = STATUS_OK;
	json_t *entry;
	size_t i;

	json_array_foreach(json, i, entry)
	{
		struct stream_id id;

		if (!stream_json_read_id(json_object_get(entry, "id"), &id) ||
		    !read_fields(entry, is_b64, &fields)) {
			status = error_set(err, STATUS_INVALID,
			    "entry %zu of the stream must have the form "
			    "{\"id\":\"1-0\",\"fields\":{\"name\":\"text\"}}, "
			    "with string values",
			    i);
			break;
		}
		if (stream_id_compare(id, state->last) <= 0) {
			status = error_set(err, STATUS_INVALID,
			    "entry %zu of the stream must have an id greater "
			    "than 0-0 and than the previous id",
			    i);
			break;
		}
		stream_id_store(bytes, id);
		elements_add(mutation, slice_of(bytes, sizeof(bytes)),
		    buffer_slice(&fields));
		state->last = id;
		state->added++;
	}
	buffer_deinit(&fields);
	return status;
}

static enum status
read_stream(
    json_t *json, bool is_b64, struct buffer *mutation, struct error *err)
{
	struct stream_state state = {0};

	if (!json_is_array(json))
		return error_set(err, STATUS_INVALID,
		    "the stream must be an array of entries, such as "
		    "[{\"id\":\"1-0\",\"fields\":{\"name\":\"text\"}}]");
	if (read_entries(json, is_b64, mutation, &state, err) != STATUS_OK)
		return err->code;
	stream_state_append(mutation, &state);
	return STATUS_OK;
}

/* Removes the trailer from the end of the mutation. */
static void
cut_mark(struct buffer *mutation, struct stream_state *out)
{
	struct packed rest = elements_named(buffer_slice(mutation));
	size_t left = rest.elements.size;
	struct element element;

	while (packed_next(&rest, &element) && rest.elements.size > 0)
		left = rest.elements.size;
	if (left > 0 && stream_state_take(&element, out))
		mutation->end -= left;
}

static enum status
read_state(
    const json_t *json, bool is_b64, struct buffer *mutation, struct error *err)
{
	const json_t *added = json_object_get(json, "added");
	struct stream_state found = {0};
	struct stream_state state = {0};

	if (elements_list_type(buffer_slice(mutation)) != VALUE_STREAM)
		return error_set(err, STATUS_INVALID,
		    "stream_state must come after a stream");
	cut_mark(mutation, &found);
	if (!stream_json_read_id(
		json_object_get(json, "last_id"), &state.last) ||
	    !stream_json_read_id(
		json_object_get(json, "deleted_id"), &state.deleted) ||
	    !json_is_integer(added) || json_integer_value(added) < 0 ||
	    stream_id_compare(state.last, found.last) < 0 ||
	    (uint64_t)json_integer_value(added) < found.added)
		return error_set(err, STATUS_INVALID,
		    "stream_state must have the form "
		    "{\"last_id\":\"1-0\",\"deleted_id\":\"0-0\",\"added\":1}, "
		    "and cover all entries");
	state.added = (uint64_t)json_integer_value(added);
	if (stream_groups_json_read(
		json_object_get(json, "groups"), mutation, err) != STATUS_OK)
		return err->code;
	stream_state_append(mutation, &state);
	return STATUS_OK;
}

const struct type_json stream_json = {
    .append = type_json_append_collection,
    .brackets = "[]",
    .is_text = entry_is_text,
    .append_element = append_entry,
    .read = read_stream,
    .collect_extra = collect_hidden,
    .append_extra = append_state,
    .read_extra = read_state,
    .noun = "the stream",
    .read_hint = "ranges with the Redis command XRANGE",
    .write_hint = "the Redis command XADD",
};
