#include "common/engine/types/json/json_parts.h"

#include "common/base/text.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/json/json_stream_state.h"
#include "common/engine/types/json/json_token.h"

void
json_parts_deinit(struct json_parts *parts)
{
	buffer_deinit(&parts->text);
	buffer_deinit(&parts->batch);
	buffer_deinit(&parts->mutation);
}

/* Parses items, between the brackets of the value that they belong to. */
static json_t *
parse_items(struct json_parts *parts, const struct json_member *member,
    struct slice items, struct error *err)
{
	struct slice whole =
	    member->is_extra ? parts->whole.extra : parts->whole.elements;

	buffer_clear(&parts->text, SIZE_MAX);
	buffer_append_byte(&parts->text, whole.data[0]);
	buffer_append_slice(&parts->text, items);
	buffer_append_byte(&parts->text, whole.data[whole.size - 1]);
	return elements_json_parse(buffer_slice(&parts->text), member, err);
}

/* Returns true if the object has the member with whose name the text begins. */
static bool
has_member(const json_t *object, struct slice text)
{
	struct slice name = json_token_next(&text);
	json_t *decoded;
	bool has;

	if (name.size < 2 || name.data[0] != '"')
		return false;
	if (memchr(name.data, '\\', name.size) == NULL)
		return json_object_getn(object, (const char *)name.data + 1,
			   name.size - 2) != NULL;
	decoded = json_loadb(
	    (const char *)name.data, name.size, JSON_DECODE_ANY, NULL);
	has = json_object_get(object, json_string_value(decoded)) != NULL;
	json_decref(decoded);
	return has;
}

/* Consumes the deadlines of the fields in a batch. */
static struct slice
take_deadlines(struct json_parts *parts, const json_t *fields)
{
	struct slice items = slice_of(parts->deadlines.data, 0);

	while (has_member(fields, parts->deadlines)) {
		struct slice item = json_token_items(&parts->deadlines, 0);

		items.size = (size_t)(item.data + item.size - items.data);
	}
	return items;
}

/* Adds the batch's deadlines, or after the last batch the stream's state. */
static enum status
add_extra(struct json_parts *parts, const json_t *batch, struct error *err)
{
	const struct json_member *member = parts->whole.member;
	struct slice extra = parts->whole.extra;
	bool is_last = parts->elements.size == 0;
	struct slice items;
	enum status status;
	json_t *value;

	if (extra.size == 0 || (member->type != VALUE_HASH && !is_last))
		return STATUS_OK;
	if (member->type == VALUE_STREAM)
		return json_stream_state_read(
		    extra, parts->whole.batch_bytes, &parts->batch, err);
	items = take_deadlines(parts, batch);
	if (is_last && json_token_next(&parts->deadlines).size > 0 &&
	    parts->deadlines.size > 0)
		return error_set(err, STATUS_CONFLICT,
		    HASH_JSON_DEADLINES " of a hash this large must name some "
					"of its fields, in their order");
	value = parse_items(parts,
	    elements_json_find(slice_of_string(HASH_JSON_DEADLINES)), items,
	    err);
	if (value == NULL)
		return err->code;
	status = elements_json_read_extra(
	    value, member->type, member->is_b64, &parts->batch, err);
	json_decref(value);
	return status;
}

/* Checks what the reader of a single batch cannot know. */
static enum status
check_entries(struct json_parts *parts, struct error *err)
{
	struct packed rest = elements_named(buffer_slice(&parts->batch));
	struct stream_state *entries = &parts->entries;
	struct stream_state state = {0};
	struct element element;

	while (packed_next(&rest, &element)) {
		struct stream_id id = stream_id_load(element.member.data);

		if (tree_is_record(&element) ||
		    (rest.elements.size == 0 &&
			stream_state_take(&element, &state)))
			continue;
		if (stream_id_compare(id, entries->last) <= 0)
			return error_set(err, STATUS_INVALID,
			    "the ids of the stream must ascend");
		entries->last = id;
		entries->added++;
	}
	if (parts->elements.size == 0 && parts->whole.extra.size > 0 &&
	    state.added < entries->added)
		return error_set(err, STATUS_INVALID,
		    STREAM_JSON_STATE " must cover all entries");
	return STATUS_OK;
}

static enum status
read_batch(struct json_parts *parts, struct error *err)
{
	const struct json_collection *whole = &parts->whole;
	const struct json_member *member = whole->member;
	json_t *batch = parse_items(parts, member,
	    json_token_items(&parts->elements, whole->batch_bytes), err);
	enum status status;

	if (batch == NULL)
		return err->code;
	parts->batch_count++;
	buffer_clear(&parts->batch, SIZE_MAX);
	status = elements_json_read(
	    batch, member->type, member->is_b64, &parts->batch, err);
	if (status == STATUS_OK)
		status = add_extra(parts, batch, err);
	json_decref(batch);
	return status == STATUS_OK && member->type == VALUE_STREAM
	    ? check_entries(parts, err)
	    : status;
}

static void
rewind_text(struct json_parts *parts)
{
	struct slice extra = parts->whole.extra;

	parts->elements = text_behind(parts->whole.elements, 1);
	parts->deadlines = extra.size > 0 ? text_behind(extra, 1) : extra;
	parts->batch_count = 0;
	parts->entries = (struct stream_state){0};
	parts->parts.is_over = true;
}

void
json_parts_begin(
    struct json_parts *parts, const struct json_collection *collection)
{
	parts->whole = *collection;
	rewind_text(parts);
	parts->has_more = true;
}

enum status
json_parts_begin_checked(struct json_parts *parts,
    const struct json_collection *collection, struct error *err)
{
	parts->whole = *collection;
	rewind_text(parts);
	while (parts->elements.size > 0) {
		size_t offset =
		    collection->elements.size - parts->elements.size;

		if (read_batch(parts, err) != STATUS_OK)
			return error_wrap(
			    err, "from byte %zu of the value on", offset);
	}
	json_parts_begin(parts, collection);
	return STATUS_OK;
}

enum status
json_parts_next(struct json_parts *parts, struct slice *out, struct error *err)
{
	parts->has_more = false;
	if (parts->parts.is_over) {
		if (read_batch(parts, err) != STATUS_OK)
			return err->code;
		/* Each batch of a stream ends with a trailer. */
		value_parts_init_chunk(&parts->parts,
		    elements_named(buffer_slice(&parts->batch)),
		    JSON_PART_BYTES, parts->batch_count == 1, true);
	}
	buffer_clear(&parts->mutation, SIZE_MAX);
	(void)value_parts_next(&parts->parts, &parts->mutation);
	*out = buffer_slice(&parts->mutation);
	parts->has_more = !parts->parts.is_over || parts->elements.size > 0;
	return STATUS_OK;
}
