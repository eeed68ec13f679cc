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

/* Closes the previous line, which is now known not to be the last. */
static void
open_line(struct export_json *json, struct buffer *out)
{
	if (json->has_open_line)
		buffer_append_slice(out,
		    slice_of_string(json->has_closed_line ? "}\n"
							  : IMPORT_JSON_FIRST
			    "\n"));
	json->has_closed_line |= json->has_open_line;
	json->has_open_line = true;
	buffer_append_byte(out, '{');
}

void
export_json_add_library(struct export_json *json,
    const struct function_library *library, struct buffer *out)
{
	open_line(json, out);
	value_json_append_text(out, IMPORT_JSON_LIBRARY, library->name);
	buffer_append_byte(out, ',');
	value_json_append_text(out, "value", library->code);
}

static void
begin_line(struct export_json *json, const struct frame_export_item *item,
    struct buffer *out)
{
	open_line(json, out);
	if (item->database != 0)
		buffer_printf(out, "\"db\":%u,", item->database);
	value_json_append_text(out, "key", item->key);
	buffer_append_byte(out, ',');
}

static void
end_line(const struct frame_export_item *item, struct buffer *out)
{
	if (item->deadline_ms == 0)
		buffer_append(out, ",\"deadline_ms\":null", 19);
	else
		buffer_printf(
		    out, ",\"deadline_ms\":%" PRIu64, item->deadline_ms);
}

void
export_json_add_value(struct export_json *json,
    const struct frame_export_item *item, struct buffer *out)
{
	begin_line(json, item, out);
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
		begin_line(json, item, out);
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
	buffer_deinit(&json->writer.extra);
	json->needs_base64 = json->has_deadlines = false;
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

static void
add_expired(struct export_json *json, uint8_t database, struct slice key,
    struct slice value, struct buffer *out)
{
	const struct frame_export_item item = {.database = database,
	    .key = key,
	    .deadline_ms = IMPORT_JSON_EXPIRED_MS};

	begin_line(json, &item, out);
	value_json_append_text(out, "value", value);
	end_line(&item, out);
}

void
export_json_add_index(struct export_json *json,
    const struct listed_index *index, struct buffer *out)
{
	struct buffer key = {0};

	buffer_append_slice(&key, slice_of_string(IMPORT_JSON_INDEX_PREFIX));
	buffer_append_slice(&key, index->name);
	add_expired(
	    json, index->database, buffer_slice(&key), index->script, out);
	buffer_deinit(&key);
}

void
export_json_finish(
    struct export_json *json, bool is_whole_store, struct buffer *out)
{
	if (!json->has_open_line)
		add_expired(json, 0, slice_of_string(IMPORT_JSON_FILLER_KEY),
		    slice_of_string(""), out);
	buffer_printf(out, "%s\n",
	    is_whole_store              ? IMPORT_JSON_LAST_OF_STORE
		: json->has_closed_line ? IMPORT_JSON_LAST
					: "}");
}
