#include "common/engine/types/json/stream_groups_json.h"

#include <inttypes.h>

#include "common/codec/base64.h"
#include "common/engine/types/group_table.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/value_json.h"

/* Writing */

static void
append_consumer(
    struct buffer *out, struct group_table *table, struct group_record consumer)
{
	struct tree_range list;

	value_json_append_text(out, "name", consumer.consumer);
	buffer_printf(out,
	    ",\"seen_ms\":%" PRIu64 ",\"active_ms\":%" PRIu64 ",\"pending\":[",
	    consumer.seen_ms, consumer.active_ms);
	consumer.kind = RECORD_OWNED;
	list = group_table_list(table, &consumer);
	for (size_t i = list.from; i < list.end; i++) {
		struct group_record pending = group_table_pending(table, i);

		buffer_printf(out,
		    "%s{\"id\":\"%" PRIu64 "-%" PRIu64
		    "\",\"delivered_ms\":%" PRIu64 ",\"deliveries\":%" PRIu64
		    "}",
		    i == list.from ? "" : ",", pending.id.ms, pending.id.number,
		    pending.delivered_ms, pending.delivery_count);
	}
	buffer_printf(out, "]}");
}

static void
append_group(
    struct buffer *out, struct group_table *table, struct group_record group)
{
	struct tree_range list;

	value_json_append_text(out, "name", group.group);
	buffer_printf(out,
	    ",\"last_id\":\"%" PRIu64 "-%" PRIu64 "\",\"entries_read\":%" PRId64
	    ",\"consumers\":[",
	    group.id.ms, group.id.number, group.entries_read);
	group.kind = RECORD_CONSUMER;
	list = group_table_list(table, &group);
	for (size_t i = list.from; i < list.end; i++) {
		buffer_printf(out, "%s{", i == list.from ? "" : ",");
		append_consumer(out, table, group_table_at(table, i));
	}
	buffer_printf(out, "]}");
}

void
stream_groups_json_append(struct buffer *out, struct slice elements)
{
	struct group_table table = {0};
	struct tree_range list;

	group_table_load(&table, elements);
	list = group_table_list(
	    &table, &(struct group_record){.kind = RECORD_GROUP});
	for (size_t i = list.from; i < list.end; i++) {
		buffer_printf(
		    out, "%s{", i == list.from ? ",\"groups\":[" : ",");
		append_group(out, &table, group_table_at(&table, i));
	}
	if (list.end > list.from)
		buffer_append_byte(out, ']');
	group_table_deinit(&table);
}

/* Reading */

static bool
take_number(const char **text, uint64_t *out)
{
	const char *start = *text;

	*out = 0;
	for (; **text >= '0' && **text <= '9'; ++*text)
		if (__builtin_mul_overflow(*out, 10, out) ||
		    __builtin_add_overflow(*out, (uint64_t)(**text - '0'), out))
			return false;
	return *text > start;
}

bool
stream_json_read_id(const json_t *json, struct stream_id *out)
{
	const char *text = json_string_value(json);

	return text != NULL && take_number(&text, &out->ms) && *text++ == '-' &&
	    take_number(&text, &out->number) && *text == '\0';
}

static bool
read_name(const json_t *object, struct group_table *table, struct slice *out)
{
	const json_t *text = json_object_get(object, "name");
	const json_t *b64 = json_object_get(object, "name_b64");
	struct buffer bytes = {0};
	bool is_valid = json_is_string(text);

	if (is_valid) {
		*out = element_json_string(text);
	} else if (json_is_string(b64)) {
		is_valid = base64_decode(&bytes, element_json_string(b64));
		*out = arena_dup(&table->memory, buffer_slice(&bytes));
	}
	buffer_deinit(&bytes);
	return is_valid && out->size <= GROUP_NAME_BYTES_MAX;
}

static bool
read_count(const json_t *object, const char *name, uint64_t *out)
{
	const json_t *number = json_object_get(object, name);

	*out = (uint64_t)json_integer_value(number);
	return json_is_integer(number) && json_integer_value(number) >= 0;
}

bool
stream_groups_json_add_pending(const json_t *list,
    const struct group_record *consumer, struct group_table *table)
{
	struct group_record record = *consumer;

	record.kind = RECORD_PENDING;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		if (!stream_json_read_id(
			json_object_get(item, "id"), &record.id) ||
		    !read_count(item, "delivered_ms", &record.delivered_ms) ||
		    !read_count(item, "deliveries", &record.delivery_count))
			return false;
		group_table_add(table, &record);
	}
	return json_is_array(list);
}

bool
stream_groups_json_add_consumer(
    const json_t *json, struct group_record *record, struct group_table *table)
{
	record->kind = RECORD_CONSUMER;
	if (!read_name(json, table, &record->consumer) ||
	    !read_count(json, "seen_ms", &record->seen_ms) ||
	    !read_count(json, "active_ms", &record->active_ms))
		return false;
	group_table_add(table, record);
	return stream_groups_json_add_pending(
	    json_object_get(json, "pending"), record, table);
}

bool
stream_groups_json_add_group(
    const json_t *json, struct group_record *record, struct group_table *table)
{
	const json_t *read = json_object_get(json, "entries_read");
	const json_t *list = json_object_get(json, "consumers");

	*record = (struct group_record){
	    .kind = RECORD_GROUP, .entries_read = json_integer_value(read)};
	if (!read_name(json, table, &record->group) ||
	    !stream_json_read_id(
		json_object_get(json, "last_id"), &record->id) ||
	    !json_is_integer(read) ||
	    record->entries_read < ENTRIES_READ_UNKNOWN || !json_is_array(list))
		return false;
	group_table_add(table, record);
	for (size_t i = 0; i < json_array_size(list); i++)
		if (!stream_groups_json_add_consumer(
			json_array_get(list, i), record, table))
			return false;
	return true;
}

enum status
stream_groups_json_finish(struct group_table *table, bool is_valid,
    struct buffer *row, struct error *err)
{
	is_valid = is_valid && group_table_sort(table);
	if (is_valid)
		group_table_encode(table, row);
	group_table_deinit(table);
	return is_valid ? STATUS_OK
			: error_set(err, STATUS_INVALID,
			      "the groups in stream_state must have the form "
			      "that GET and export return, without duplicates");
}

enum status
stream_groups_json_read(
    const json_t *json, struct buffer *row, struct error *err)
{
	struct group_table table = {0};
	bool is_valid = json == NULL || json_is_array(json);
	struct group_record record;

	for (size_t i = 0; is_valid && i < json_array_size(json); i++)
		is_valid = stream_groups_json_add_group(
		    json_array_get(json, i), &record, &table);
	return stream_groups_json_finish(&table, is_valid, row, err);
}
