#include "common/engine/types/json/json_stream_state.h"

#include "common/base/text.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/stream_groups_json.h"
#include "common/engine/types/json/json_token.h"

struct state_reader {
	size_t batch_bytes;
	struct buffer text;
	struct group_table table;
	struct group_record record; /* the current group and consumer */
};

/* Parses the concatenation of three texts. Returns NULL if it is invalid. */
static json_t *
parse(struct state_reader *reader, struct slice first, struct slice second,
    struct slice third)
{
	buffer_replace(&reader->text, first);
	buffer_append_slice(&reader->text, second);
	buffer_append_slice(&reader->text, third);
	return json_loadb((const char *)reader->text.data,
	    buffer_size(&reader->text), JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL,
	    NULL);
}

/* Returns the array that an object has under a quoted name, or nothing. */
static struct slice
find_array(struct slice object, const char *name)
{
	(void)json_token_next(&object);
	while (object.size > 0) {
		struct slice member = json_token_items(&object, 0);
		struct slice array;
		struct slice rest;
		size_t size;

		if (!slice_equal(
			json_token_next(&member), slice_of_string(name)))
			continue;
		(void)json_token_next(&member);
		array = json_token_next(&member);
		rest = member;
		size = json_token_items(&rest, SIZE_MAX).size;
		if (slice_equal(array, slice_of_string("[")) &&
		    size < member.size && member.data[size] == ']')
			return slice_of(array.data, size + 2);
	}
	return SLICE_EMPTY;
}

/*
 * Parses an object. If the named array exceeds a batch, it is left empty, and
 * `rest` gets its items for json_token_items().
 */
static json_t *
parse_without(struct state_reader *reader, struct slice object,
    const char *name, struct slice *rest)
{
	struct slice array = find_array(object, name);
	size_t offset;

	*rest = SLICE_EMPTY;
	if (array.size <= reader->batch_bytes)
		return parse(reader, object, SLICE_EMPTY, SLICE_EMPTY);
	offset = (size_t)(array.data - object.data);
	*rest = text_behind(array, 1);
	return parse(reader, slice_of(object.data, offset),
	    slice_of_string("[]"), text_behind(object, offset + array.size));
}

static bool
read_consumer(struct state_reader *reader, struct slice text)
{
	struct slice rest;
	json_t *json = parse_without(reader, text, "\"pending\"", &rest);
	bool is_valid = stream_groups_json_add_consumer(
	    json, &reader->record, &reader->table);

	while (is_valid && rest.size > 0) {
		json_t *batch = parse(reader, slice_of_string("["),
		    json_token_items(&rest, reader->batch_bytes),
		    slice_of_string("]"));

		is_valid = stream_groups_json_add_pending(
		    batch, &reader->record, &reader->table);
		json_decref(batch);
	}
	json_decref(json);
	return is_valid;
}

static bool
read_group(struct state_reader *reader, struct slice text)
{
	struct slice rest;
	json_t *json = parse_without(reader, text, "\"consumers\"", &rest);
	bool is_valid =
	    stream_groups_json_add_group(json, &reader->record, &reader->table);

	while (is_valid && rest.size > 0)
		is_valid = read_consumer(reader, json_token_items(&rest, 0));
	json_decref(json);
	return is_valid;
}

/* Inserts the records before the trailer, which ends the mutation. */
static enum status
read_groups(struct state_reader *reader, struct slice rest,
    struct buffer *mutation, struct error *err)
{
	struct packed elements = elements_named(buffer_slice(mutation));
	struct slice last = elements.elements;
	struct buffer trailer = {0};
	struct element element;
	bool is_valid = true;
	enum status status;

	while (packed_next(&elements, &element) && elements.elements.size > 0)
		last = elements.elements;
	buffer_append_slice(&trailer, last);
	mutation->end -= last.size;
	while (is_valid && rest.size > 0)
		is_valid = read_group(reader, json_token_items(&rest, 0));
	status =
	    stream_groups_json_finish(&reader->table, is_valid, mutation, err);
	buffer_append_slice(mutation, buffer_slice(&trailer));
	buffer_deinit(&trailer);
	return status;
}

enum status
json_stream_state_read(struct slice text, size_t batch_bytes,
    struct buffer *mutation, struct error *err)
{
	struct state_reader reader = {.batch_bytes = batch_bytes};
	struct slice groups;
	json_t *json = parse_without(&reader, text, "\"groups\"", &groups);
	enum status status = json == NULL
	    ? error_set(
		  err, STATUS_INVALID, STREAM_JSON_STATE " is not valid JSON")
	    : elements_json_read_extra(
		  json, VALUE_STREAM, false, mutation, err);

	if (status == STATUS_OK && groups.size > 0)
		status = read_groups(&reader, groups, mutation, err);
	json_decref(json);
	buffer_deinit(&reader.text);
	return status;
}
