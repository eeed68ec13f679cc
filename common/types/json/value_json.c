#include "common/types/json/value_json.h"

#include <string.h>

#include "common/types/json/element_json.h"
#include "common/types/json/hash_json.h"
#include "common/types/json/type_json.h"
#include "common/types/packed.h"
#include "common/types/tree_record.h"
#include "common/types/type_encoding.h"

void
value_json_append_text(struct buffer *out, const char *name, struct slice bytes)
{
	bool is_text = element_json_is_string(bytes);

	buffer_append_byte(out, '"');
	buffer_append(out, name, strlen(name));
	if (is_text)
		buffer_append(out, "\":", 2);
	else
		buffer_append(out, "_b64\":", 6);
	element_json_append_string(out, bytes, is_text);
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
is_trailer(const struct packed *rest, const struct element *element)
{
	return rest->elements.size == 0 &&
	    type_layout(rest->type)->has_trailer &&
	    type_encoding(rest->type)->is_trailer(element);
}

static bool
is_hidden(const struct packed *rest, const struct element *element)
{
	return element_is_record(rest->type, element) ||
	    is_trailer(rest, element);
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

void
value_json_append_rest(struct buffer *out, struct packed packed)
{
	struct slice hidden = value_json_hidden(packed);
	struct element element;

	packed = (struct packed){packed.type, UINT32_MAX, hidden};
	while (packed_next(&packed, &element)) {
		if (!is_trailer(&packed, &element))
			continue;
		buffer_append_byte(out, ',');
		type_json(packed.type)->append_trailer(out, hidden, &element);
	}
}

void
value_json_append_elements(
    struct buffer *out, struct packed packed, bool is_text, bool is_first)
{
	const struct type_json *json = type_json(packed.type);
	struct element element;

	for (; packed_next(&packed, &element) && !is_hidden(&packed, &element);
	     is_first = false) {
		if (!is_first)
			buffer_append_byte(out, ',');
		json->append_element(out, &element, is_text);
	}
}

void
value_json_append(struct buffer *out, enum value_type type, struct slice value)
{
	const char *brackets = type_json(type)->brackets;
	struct buffer deadlines = {0};
	struct packed packed;
	bool is_text;

	if (type == VALUE_STRING) {
		value_json_append_text(out, "value", value);
		return;
	}
	if (!packed_open(value, &packed) ||
	    value_type_stored(packed.type) != type) {
		buffer_printf(out, "\"type\":\"unknown\"");
		return;
	}
	is_text = value_json_is_text(packed);
	buffer_printf(out, "\"%s%s\":%c", value_type_name(type),
	    is_text ? "" : "_b64", brackets[0]);
	value_json_append_elements(out, packed, is_text, true);
	buffer_append_byte(out, (uint8_t)brackets[1]);
	value_json_append_rest(out, packed);
	hash_json_append_deadlines(&deadlines, packed, is_text);
	hash_json_finish_deadlines(out, buffer_slice(&deadlines));
	buffer_deinit(&deadlines);
}
