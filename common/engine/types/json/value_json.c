#include "common/engine/types/json/value_json.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/json_text.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/type_json.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/type_encoding.h"
#include "common/engine/types/value_module.h"

void
value_json_append_text(struct buffer *out, const char *name, struct slice bytes)
{
	size_t name_size = strlen(name);
	size_t size;
	uint8_t *start;
	uint8_t *to;

	if (!json_text_measure(bytes, &size)) {
		buffer_printf(out, "\"%s_b64\":", name);
		element_json_append_string(out, bytes, false);
		return;
	}
	start = buffer_reserve(out, name_size + size + strlen("\"\":\"\""));
	*start = '"';
	to = mempcpy(mempcpy(start + 1, name, name_size), "\":\"", 3);
	to = json_text_write(to, bytes, size);
	*to++ = '"';
	buffer_commit(out, (size_t)(to - start));
}

bool
value_json_is_text(struct packed packed)
{
	const struct type_json *json = type_json(packed.type);
	struct element element;

	packed.elements.size -= value_json_hidden(packed).size;
	while (packed_next(&packed, &element))
		if (!json->is_text(&element))
			return false;
	return true;
}

/* `rest` has the elements after `element`. */
static bool
is_hidden(const struct packed *rest, const struct element *element)
{
	return element_is_record(rest->type, element) ||
	    (rest->elements.size == 0 && type_layout(rest->type)->has_trailer &&
		type_encoding(rest->type)->is_trailer(element));
}

struct slice
value_json_hidden(struct packed packed)
{
	struct slice rest = packed.elements;
	struct element element;

	if (!type_layout(packed.type)->has_trailer)
		return SLICE_EMPTY;
	for (; packed_next(&packed, &element); rest = packed.elements)
		if (is_hidden(&packed, &element))
			return rest;
	return SLICE_EMPTY;
}

struct value_json_writer
value_json_begin(struct buffer *out, enum value_type type, bool is_text)
{
	buffer_printf(out, "\"%s%s\":%c", value_type_name(type),
	    is_text ? "" : "_b64", type_json(type)->brackets[0]);
	return (struct value_json_writer){.type = type, .is_text = is_text};
}

void
value_json_add(
    struct value_json_writer *writer, struct buffer *out, struct packed part)
{
	const struct type_json *json = type_json(part.type);
	struct element element;

	if (json->collect_extra != NULL)
		json->collect_extra(&writer->extra, part, writer->is_text);
	while (packed_next(&part, &element) && !is_hidden(&part, &element)) {
		if (writer->has_elements)
			buffer_append_byte(out, ',');
		json->append_element(out, &element, writer->is_text);
		writer->has_elements = true;
	}
}

void
value_json_finish(struct value_json_writer *writer, struct buffer *out)
{
	const struct type_json *json = type_json(writer->type);

	buffer_append_byte(out, (uint8_t)json->brackets[1]);
	if (buffer_size(&writer->extra) > 0 && json->append_extra != NULL)
		json->append_extra(out, buffer_slice(&writer->extra));
	buffer_deinit(&writer->extra);
}

void
type_json_append_collection(struct buffer *out, struct slice value)
{
	struct value_json_writer writer;
	struct packed packed;

	CHECK(packed_open(value, &packed));
	writer = value_json_begin(
	    out, value_type_stored(packed.type), value_json_is_text(packed));
	value_json_add(&writer, out, packed);
	value_json_finish(&writer, out);
}

static void
append_string(struct buffer *out, struct slice value)
{
	value_json_append_text(out, "value", value);
}

static void
append_opaque(struct buffer *out, struct slice value)
{
	enum value_type type;
	struct slice payload;

	CHECK(opaque_open(value, &type, &payload));
	buffer_printf(out, "\"%s\":", value_module(type)->json_member);
	value_module(type)->append_json(out, payload);
}

const struct type_json *
type_json(enum value_type type)
{
	static const struct type_json string = {.append = append_string};
	static const struct type_json opaque = {.append = append_opaque};
	static const struct type_json *const tables[VALUE_TYPE_MAX + 1] = {
	    [VALUE_STRING] = &string,
#define TYPE(type, number, module, name) [type] = &module##_json,
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	if (value_module(type) != NULL)
		return &opaque;
	return type <= VALUE_TYPE_MAX ? tables[type] : NULL;
}

void
value_json_append(struct buffer *out, enum value_type type, struct slice value)
{
	if (value_is_known(type, value))
		type_json(type)->append(out, value);
	else
		buffer_printf(out, "\"type\":\"unknown\"");
}
