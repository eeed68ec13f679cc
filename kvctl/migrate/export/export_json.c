#include "kvctl/migrate/export/export_json.h"

#include <inttypes.h>
#include <string.h>

#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/type_json.h"
#include "kvctl/migrate/formats/import_json.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "common/protocols/binary/frame_export.h"
#include "common/protocols/search/index_list.h"

enum pass {
	PASS_SURVEY,
	PASS_ELEMENTS,
	PASS_DEADLINES,
};

void
export_json_deinit(struct export_json *json)
{
	buffer_deinit(&json->writer.extra);
	*json = (struct export_json){0};
}

void
export_json_add_library(
    const struct function_library *library, struct buffer *out)
{
	buffer_append_byte(out, '{');
	value_json_append_text(out, IMPORT_JSON_LIBRARY, library->name);
	buffer_append_byte(out, ',');
	value_json_append_text(out, "value", library->code);
	buffer_append(out, "}\n", 2);
}

static void
begin_line(const struct frame_export_item *item, struct buffer *out)
{
	buffer_append_byte(out, '{');
	if (item->database != 0)
		buffer_printf(out, "\"db\":%u,", item->database);
	value_json_append_text(out, "key", item->key);
	buffer_append_byte(out, ',');
}

static void
end_line(const struct frame_export_item *item, struct buffer *out)
{
	if (item->deadline_ms == 0)
		buffer_append(out, ",\"deadline_ms\":null}\n", 21);
	else
		buffer_printf(
		    out, ",\"deadline_ms\":%" PRIu64 "}\n", item->deadline_ms);
}

void
export_json_add_value(const struct frame_export_item *item, struct buffer *out)
{
	begin_line(item, out);
	value_json_append(out, (enum value_type)item->type, item->value);
	end_line(item, out);
}

static void
add_deadlines(struct export_json *json, struct packed part, struct buffer *out)
{
	struct buffer *members = &json->writer.extra;

	type_json(part.type)->collect_extra(members, part, !json->needs_base64);
	if (buffer_size(members) == 0)
		return;
	buffer_printf(out, ",%s",
	    json->has_deadlines ? "" : "\"" HASH_JSON_DEADLINES "\":{");
	buffer_append_slice(out, buffer_slice(members));
	json->has_deadlines = true;
}

void
export_json_add_part(struct export_json *json, unsigned pass,
    struct packed part, struct buffer *out)
{
	if (pass == PASS_SURVEY)
		json->needs_base64 =
		    json->needs_base64 || !value_json_is_text(part);
	else if (pass == PASS_ELEMENTS)
		value_json_add(&json->writer, out, part);
	else
		add_deadlines(json, part, out);
	/* The deadlines of all parts may not fit in memory. */
	if (part.type == VALUE_TIMED_HASH)
		buffer_clear(&json->writer.extra, SIZE_MAX);
}

void
export_json_end_pass(struct export_json *json, unsigned pass,
    const struct frame_export_item *item, struct buffer *out)
{
	enum value_type type = (enum value_type)item->type;

	if (pass == PASS_SURVEY) {
		begin_line(item, out);
		json->writer = value_json_begin(
		    out, value_type_stored(type), !json->needs_base64);
		return;
	}
	if (pass == PASS_ELEMENTS)
		value_json_finish(&json->writer, out);
	if (pass == PASS_ELEMENTS && type == VALUE_TIMED_HASH)
		return;
	if (json->has_deadlines)
		buffer_append_byte(out, '}');
	end_line(item, out);
	export_json_deinit(json);
}

void
export_json_shorten_line(struct buffer *line)
{
	struct slice text = buffer_slice(line);
	const uint8_t *name_end = memmem(text.data, text.size, "\":\"", 3);
	size_t at;

	if (name_end == NULL)
		return;
	at = (size_t)(name_end - text.data) + 3;
	while (at < text.size && text.data[at] != '"')
		at += text.data[at] == '\\' ? 2 : 1;
	if (at >= text.size)
		return;
	line->end = line->start + at;
	buffer_printf(line, "\",\"value\":\"\"}\n");
}

void
export_json_add_index(const struct listed_index *index, struct buffer *out)
{
	struct buffer key = {0};

	buffer_append_slice(&key, slice_of_string(IMPORT_JSON_INDEX_PREFIX));
	buffer_append_slice(&key, index->name);
	begin_line(&(struct frame_export_item){.database = index->database,
		       .key = buffer_slice(&key)},
	    out);
	value_json_append_text(out, "value", index->script);
	buffer_printf(
	    out, ",\"deadline_ms\":%d}\n", IMPORT_JSON_INDEX_DEADLINE_MS);
	buffer_deinit(&key);
}
