/*
 * A hash in JSON.
 *
 *     "hash":{"a":"1","b":"2"},"field_deadlines_ms":{"a":1798761600000}
 *
 * The second member is present only if a field has a deadline. Its names are in
 * base64 if those of the hash are.
 */
#include <inttypes.h>

#include "common/codec/base64.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/type_json.h"

static bool
field_is_text(const struct element *field)
{
	return element_json_is_name(field->member) &&
	    element_json_is_string(field->value);
}

static void
append_field(struct buffer *out, const struct element *field, bool is_text)
{
	element_json_append_string(out, field->member, is_text);
	buffer_append_byte(out, ':');
	element_json_append_string(out, field->value, is_text);
}

static enum status
read_hash(json_t *hash, bool is_b64, struct buffer *mutation, struct error *err)
{
	struct slice text;
	const char *name;
	json_t *value;

	if (!json_is_object(hash))
		return error_set(err, STATUS_INVALID,
		    "the hash must be an object with string values, such as "
		    "{\"field\":\"text\"}");
	if (json_object_size(hash) == 0)
		return error_set(err, STATUS_INVALID,
		    "the hash must have at least one field; to empty it, "
		    "delete the key instead");
	json_object_foreach(hash, name, value)
	{
		if (json_is_number(value))
			return error_set(err, STATUS_INVALID,
			    "the field %." JSON_NAME_COLUMNS
			    "s is a number, not a string: put it in quotes",
			    name);
		if (!element_json_scalar(value, &text))
			return error_set(err, STATUS_INVALID,
			    "the field %." JSON_NAME_COLUMNS "s is %s", name,
			    json_is_null(value)
				? "null, not a string: omit it, or use \"\""
				: "an object or array, not a string: encode "
				  "its JSON as a string");
		if ((is_b64 && !json_is_string(value)) ||
		    !element_json_add(
			mutation, slice_of_string(name), text, is_b64))
			return error_set(err, STATUS_INVALID,
			    "the field %." JSON_NAME_COLUMNS
			    "s, or its value, is not valid padded base64",
			    name);
	}
	return STATUS_OK;
}

/* Field deadlines */

static struct element
without_deadline(const struct element *element)
{
	struct hash_field field;

	(void)hash_field_decode(VALUE_TIMED_HASH, element, &field);
	return (struct element){field.name, field.value};
}

static bool
timed_field_is_text(const struct element *element)
{
	const struct element field = without_deadline(element);

	return field_is_text(&field);
}

static void
append_timed_field(
    struct buffer *out, const struct element *element, bool is_text)
{
	const struct element field = without_deadline(element);

	append_field(out, &field, is_text);
}

static void
collect_deadlines(struct buffer *members, struct packed fields, bool is_text)
{
	struct hash_field field;

	while (hash_field_next(&fields, &field)) {
		if (field.deadline_ms == 0)
			continue;
		if (buffer_size(members) > 0)
			buffer_append_byte(members, ',');
		element_json_append_string(members, field.name, is_text);
		buffer_printf(members, ":%" PRIu64, field.deadline_ms);
	}
}

static void
append_deadlines(struct buffer *out, struct slice members)
{
	buffer_printf(out, ",\"" HASH_JSON_DEADLINES "\":{");
	buffer_append_slice(out, members);
	buffer_append_byte(out, '}');
}

/* Adds the field with its deadline, and counts that in *count. */
static bool
add_timed_field(const json_t *deadlines, struct hash_field field, bool is_b64,
    size_t *count, struct buffer *mutation)
{
	struct buffer name = {0};
	const json_t *deadline;

	if (is_b64)
		base64_encode(&name, field.name);
	else
		buffer_append_slice(&name, field.name);
	buffer_append_byte(&name, '\0');
	deadline = json_object_get(deadlines, (const char *)name.data);
	buffer_deinit(&name);
	*count += deadline != NULL;
	field.deadline_ms = (uint64_t)json_integer_value(deadline);
	hash_field_append(mutation, VALUE_TIMED_HASH, &field);
	return deadline == NULL ||
	    (field.deadline_ms > 0 &&
		field.deadline_ms <= FIELD_DEADLINE_MS_MAX);
}

static enum status
read_deadlines(const json_t *deadlines, bool is_b64, struct buffer *mutation,
    struct error *err)
{
	struct packed fields = elements_named(buffer_slice(mutation));
	bool is_valid = json_is_object(deadlines) && fields.type == VALUE_HASH;
	struct buffer timed = {0};
	struct hash_field field;
	size_t count = 0;

	elements_begin_value(&timed, VALUE_TIMED_HASH, false);
	while (is_valid && hash_field_next(&fields, &field))
		is_valid =
		    add_timed_field(deadlines, field, is_b64, &count, &timed);
	is_valid = is_valid && count == json_object_size(deadlines);
	if (is_valid && count > 0)
		buffer_replace(mutation, buffer_slice(&timed));
	buffer_deinit(&timed);
	return is_valid
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  HASH_JSON_DEADLINES " must accompany a hash, and map some of "
				      "its fields to milliseconds since 1970");
}

#define READ_HINT                                                              \
	"pages with the Redis command HSCAN, or single fields over HTTP with " \
	"?field="

const struct type_json hash_json = {
    .append = type_json_append_collection,
    .brackets = "{}",
    .is_text = field_is_text,
    .append_element = append_field,
    .read = read_hash,
    .append_extra = append_deadlines,
    .read_extra = read_deadlines,
    .noun = "the hash",
    .read_hint = READ_HINT,
    .write_hint = "?field=",
};

const struct type_json timed_hash_json = {
    .append = type_json_append_collection,
    .brackets = "{}",
    .is_text = timed_field_is_text,
    .append_element = append_timed_field,
    .read = read_hash,
    .collect_extra = collect_deadlines,
    .append_extra = append_deadlines,
    .noun = "the hash",
    .read_hint = READ_HINT,
    .write_hint = "the Redis command HSETEX",
};
