#include "kvctl/migrate/formats/import_json.h"

#include "common/base/text.h"
#include "common/codec/json_text.h"
#include "common/engine/document/document_value.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/engine/types/json/json_token.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

#define BYTES_SEEN_MAX (64u << 10)

#define OF_ETCD                                                         \
	"this is base64 output of etcdctl -w json; import all of that " \
	"output, "                                                      \
	"with --format etcd"

/* The next token that is expected among the members of an object ... */
enum due {
	NAME,
	COLON,
	VALUE,
	COMMA
};

/* ... and what is said if it does not. */
static const char *const missing[] = {
    [NAME] = "invalid JSON: expected a member name in quotes",
    [COLON] = "invalid JSON: expected a colon",
    [VALUE] = "a value must be a quoted string, a number, true or false",
    [COMMA] = "invalid JSON: expected a comma",
};

bool
import_json_is_index(const struct frame_request *item)
{
	return item->ttl_ms == IMPORT_JSON_EXPIRED_MS &&
	    item->opcode == FRAME_OPCODE_PUT &&
	    (item->flags & FRAME_TTL_IS_DEADLINE) != 0 &&
	    slice_starts_with(
		item->key, slice_of_string(IMPORT_JSON_INDEX_PREFIX));
}

void
import_json_deinit(struct import_json *json)
{
	json_decref(json->texts);
	json_parts_deinit(&json->parts);
	import_entry_deinit(&json->entry);
}

static bool
is_due(enum due due, uint8_t byte)
{
	static const uint8_t marks[] = {
	    [NAME] = '"', [COLON] = ':', [COMMA] = ','};

	return due == VALUE ? memchr(",:]}", byte, 4) == NULL
			    : byte == marks[due];
}

/*
 * Takes the object apart that begins the text, or of a map the next member;
 * *size is how much of the text was looked at.
 */
static enum import_found
take_apart(struct import_json *json, struct slice text, size_t *size,
    struct error *err)
{
	size_t depth = json->in_map;
	enum due due = NAME;

	json->count = 0;
	for (*size = 0; *size == 0 || depth > 0;) {
		struct slice rest = text_behind(text, *size);
		struct slice token = json_token_next(&rest);
		struct slice *last = &json->tokens[json->count];
		uint8_t byte = token.size > 0 ? token.data[0] : 0;
		bool is_end = byte == '}' || byte == ']';

		if (token.size == 0 || json->count == IMPORT_JSON_TOKENS_MAX)
			return IMPORT_MORE;
		if (byte == '"' && token.data[token.size - 1] == '\n') {
			error_set(err, STATUS_INVALID,
			    "a string has no closing quote on its line");
			return IMPORT_WRONG;
		}
		/* Accept a trailing comma after the last member. */
		if (depth == 1 &&
		    (byte != '}' || due == COLON || due == VALUE)) {
			if (!is_due(due, byte)) {
				error_set(
				    err, STATUS_INVALID, "%s", missing[due]);
				return IMPORT_WRONG;
			}
			if (due == NAME || due == VALUE)
				json->tokens[json->count++] = token;
			due = (due + 1) % 4;
		}
		*size = text.size - rest.size;
		depth += byte == '{' || byte == '[';
		depth -= is_end;
		/* A value with others in it is one, too. */
		if (depth == 1 && is_end)
			last[-1].size =
			    (size_t)(text.data + *size - last[-1].data);
		if (json->in_map && depth == 1 && json->count == 2)
			break;
	}
	return IMPORT_ITEM;
}

/* The member of an opaque type counts as IMPORT_ELEMENTS. */
static enum import_field
find_field(struct slice name)
{
	enum value_type type;

	return value_module_find(name, &type) ? IMPORT_ELEMENTS
					      : import_field_find(name);
}

/* Explains how to import a value that is not a string but has nested values. */
static enum status
check_values(const struct import_json *json, struct error *err)
{
	for (unsigned i = 1; i < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i - 1]);
		struct slice first = text_behind(json->tokens[i], 1);
		bool is_list = json->tokens[i].data[0] == '[';

		if ((!is_list && json->tokens[i].data[0] != '{') ||
		    (!json->in_map && find_field(name) == IMPORT_ELEMENTS))
			continue;
		first = text_skip_whitespace(first);
		if (slice_equal(name, slice_of_string("kvs")) ||
		    slice_starts_with(first, slice_of_string("\"cluster_id\"")))
			return error_set(err, STATUS_INVALID, OF_ETCD);
		if (is_list && first.size > 0 && first.data[0] == '{')
			return error_set(err, STATUS_INVALID,
			    "%.*s is an array, not a string; if it contains "
			    "the entries, jq -c '.%.*s[]' extracts them",
			    TEXT_SHOWN(name, 40), TEXT_SHOWN(name, 40));
		return error_set(err, STATUS_INVALID,
		    "%.*s is %s, not a string; jq -c '%smap_values(tostring)' "
		    "converts such values to strings",
		    TEXT_SHOWN(name, 40), is_list ? "an array" : "an object",
		    json->in_list ? ".[] | " : "");
	}
	return STATUS_OK;
}

/* A number, true or false is the text that it is written as. */
static bool
is_word(struct slice word)
{
	size_t size = 0;

	while (size < word.size &&
	    memchr("0123456789+-.eE", word.data[size], 15) != NULL)
		size++;
	return size == word.size ||
	    slice_equal(word, slice_of_string("true")) ||
	    slice_equal(word, slice_of_string("false"));
}

/* Has jansson replace the escapes of a string. */
static enum status
decode(json_t **texts, struct slice token, struct slice *out, struct error *err)
{
	struct buffer copy = {0};
	json_error_t error;
	json_t *text;

	/* Tabs and the like have to be escaped, too, which many leave out. */
	for (size_t i = 0; i < token.size; i++)
		if (token.data[i] < ' ')
			buffer_printf(&copy, "\\u%04x", token.data[i]);
		else
			buffer_append_byte(&copy, token.data[i]);
	text = json_loadb((const char *)copy.data, buffer_size(&copy),
	    JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
	buffer_deinit(&copy);
	if (text == NULL)
		return error_set(err, STATUS_INVALID,
		    strstr(error.text, "Unicode") != NULL
			? "a string has an unpaired surrogate; write its bytes "
			  "in key_b64 or value_b64"
			: "a string has an invalid JSON escape; write a "
			  "backslash as \\\\");
	if (*texts == NULL)
		*texts = json_array();
	json_array_append_new(*texts, text);
	*out = slice_of(json_string_value(text), json_string_length(text));
	return STATUS_OK;
}

enum status
import_json_read_text(
    json_t **texts, struct slice token, struct slice *out, struct error *err)
{
	size_t ignored;

	*out = token;
	if (token.data[0] != '"') {
		if (slice_equal(token, slice_of_string("null")))
			*out = SLICE_EMPTY;
		else if (!is_word(token))
			return error_set(
			    err, STATUS_INVALID, "%s", missing[VALUE]);
		return STATUS_OK;
	}
	*out = document_inside(token);
	if (!json_text_measure(*out, &ignored))
		return error_set(err, STATUS_INVALID,
		    "a string" IMPORT_NOT_UTF8
		    ", or write bytes in key_b64 and value_b64");
	return memchr(out->data, '\\', out->size) != NULL
	    ? decode(texts, token, out, err)
	    : STATUS_OK;
}

static unsigned
count_members(const struct import_json *json, enum import_field first,
    enum import_field last)
{
	unsigned count = 0;

	for (unsigned i = 0; i < json->count; i += 2) {
		enum import_field found =
		    find_field(document_inside(json->tokens[i]));

		count += found >= first && found <= last;
	}
	return count;
}

static bool
has(const struct import_json *json, enum import_field first,
    enum import_field last)
{
	return count_members(json, first, last) > 0;
}

/*
 * Distinguishes an entry from a map of keys and values. A map may have a key
 * such as "json", but its values are not nested.
 */
static bool
is_entry(const struct import_json *json)
{
	enum value_type type;

	for (unsigned i = 0; i < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i]);
		enum import_field field = import_field_find(name);

		if (field >= IMPORT_VALUE && field <= IMPORT_ELEMENTS)
			return true;
		if (value_module_find(name, &type) &&
		    (i + 1 == json->count ||
			memchr("{[", json->tokens[i + 1].data[0], 2) != NULL))
			return true;
	}
	return has(json, IMPORT_KEY, IMPORT_KEY_B64);
}

/* Returns true if the object has the elements of this type in base64. */
static bool
has_b64(const struct import_json *json, enum value_type type)
{
	for (unsigned i = 0; i < json->count; i += 2) {
		const struct json_member *member =
		    elements_json_find(document_inside(json->tokens[i]));

		if (member != NULL && member->type == type && member->is_b64)
			return true;
	}
	return false;
}

/* Parses a collection as value_json.h writes it into a mutation. */
static enum status
read_elements(struct import_json *json, const struct json_member *member,
    struct slice token, struct frame_request *out, struct error *err)
{
	struct buffer *mutation = &json->entry.value;
	json_t *value = elements_json_parse(token, member, err);
	enum status status;

	if (value == NULL)
		return err->code;
	if (member->is_extra) {
		status = elements_json_read_extra(value, member->type,
		    has_b64(json, member->type), mutation, err);
	} else {
		buffer_clear(mutation, SIZE_MAX);
		status = elements_json_read(
		    value, member->type, member->is_b64, mutation, err);
	}
	json_decref(value);
	out->opcode = FRAME_OPCODE_ELEMENTS;
	out->value = buffer_slice(mutation);
	return status;
}

static enum status
read_opaque(struct import_json *json, enum value_type type, struct slice token,
    struct frame_request *out, struct error *err)
{
	struct buffer *value = &json->entry.value;

	buffer_clear(value, SIZE_MAX);
	opaque_begin(value, type);
	if (value_module(type)->read_json(token, value, err) != STATUS_OK)
		return err->code;
	out->flags |= FRAME_OPAQUE;
	out->value = buffer_slice(value);
	return STATUS_OK;
}

/* Adds the value of the member whose name is at `index` to the write. */
static enum status
read_member(struct import_json *json, enum import_field field, unsigned index,
    struct frame_request *out, struct error *err)
{
	struct slice name = document_inside(json->tokens[index]);
	struct slice token = json->tokens[index + 1];
	enum value_type type;
	struct slice text;

	if (field == IMPORT_ELEMENTS && value_module_find(name, &type))
		return read_opaque(json, type, token, out, err);
	if (field == IMPORT_ELEMENTS && json->parts.has_more)
		return STATUS_OK;
	if (field == IMPORT_ELEMENTS)
		return read_elements(
		    json, elements_json_find(name), token, out, err);
	return import_json_read_text(&json->texts, token, &text, err) ==
		STATUS_OK
	    ? import_entry_set(&json->entry, field, text, out, err)
	    : err->code;
}

/* Returns true for a member that adds to a collection, as deadlines do. */
static bool
is_extra(struct slice name)
{
	const struct json_member *member = elements_json_find(name);

	return member != NULL && member->is_extra;
}

/*
 * Checks that the entry has only one value, and adds the extra members to it.
 * They may precede it, as they do after jq -S.
 */
static enum status
complete_value(
    struct import_json *json, struct frame_request *out, struct error *err)
{
	struct slice value = SLICE_EMPTY;

	for (unsigned i = 0; i < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i]);
		enum import_field field = find_field(name);

		if (field < IMPORT_VALUE || field > IMPORT_ELEMENTS ||
		    is_extra(name))
			continue;
		if (value.size > 0)
			return error_set(err, STATUS_INVALID,
			    "the entry has another value besides \"%.*s\"",
			    TEXT_SHOWN(value, 40));
		value = name;
	}
	for (unsigned i = 0; i + 1 < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i]);

		if (!is_extra(name))
			continue;
		if (elements_json_find(value) == NULL)
			return error_set(err, STATUS_INVALID,
			    "the entry has \"%.*s\", but no %s",
			    TEXT_SHOWN(name, 40),
			    value_type_name(elements_json_find(name)->type));
		if (read_member(json, IMPORT_ELEMENTS, i, out, err) !=
		    STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
read_entry(
    struct import_json *json, struct frame_request *out, struct error *err)
{
	for (unsigned i = 0; i + 1 < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i]);
		enum import_field field = find_field(name);

		if (slice_equal(name, slice_of_string("create_revision")))
			return error_set(err, STATUS_INVALID, OF_ETCD);
		if (slice_equal(name, slice_of_string(IMPORT_JSON_LIBRARY))) {
			json->is_library = true;
			field = IMPORT_KEY;
		}
		if (field == IMPORT_UNKNOWN)
			return error_set(err, STATUS_INVALID,
			    "unknown member \"%.*s\"; the valid members are "
			    "key, value, ttl, deadline_ms and db",
			    TEXT_SHOWN(name, 40));
		if (!is_extra(name) &&
		    read_member(json, field, i, out, err) != STATUS_OK)
			return err->code;
	}
	if (complete_value(json, out, err) != STATUS_OK)
		return err->code;
	if (json->is_library &&
	    (json->count != 4 || !has(json, IMPORT_VALUE, IMPORT_VALUE_B64)))
		return error_set(err, STATUS_INVALID,
		    "a function library has only the members \"library\" and "
		    "\"value\"");
	if (!json->is_library && !has(json, IMPORT_KEY, IMPORT_KEY_B64))
		return error_set(
		    err, STATUS_INVALID, "the entry has no \"key\" member");
	if (!has(json, IMPORT_VALUE, IMPORT_ELEMENTS))
		return error_set(err, STATUS_INVALID,
		    "the entry has no \"value\" member; kvctl scan --keys does "
		    "not print values");
	return import_check(out, err);
}

/* Returns true if the entry's only value is a collection to read in parts. */
static bool
find_large(const struct import_json *json, struct json_collection *out)
{
	for (unsigned i = 0; i + 1 < json->count; i += 2) {
		struct slice name = document_inside(json->tokens[i]);
		struct slice token = json->tokens[i + 1];
		enum import_field field = find_field(name);
		const struct json_member *member = elements_json_find(name);

		if (field < IMPORT_VALUE || field > IMPORT_ELEMENTS)
			continue;
		if (member == NULL ||
		    (token.data[0] != '{' && token.data[0] != '['))
			return false;
		if (out->member == NULL && !member->is_extra) {
			out->member = member;
			out->elements = token;
		} else if (out->member != NULL && member->is_extra &&
		    member->type == out->member->type && out->extra.size == 0) {
			out->extra = token;
		} else {
			return false;
		}
	}
	return out->elements.size + out->extra.size > json->whole_bytes_max;
}

/* Reads an entry of `size` bytes, or the first part of a large collection. */
static enum status
read_any_entry(struct import_json *json, size_t size, struct frame_request *out,
    struct error *err)
{
	struct json_collection large = {
	    .batch_bytes = json->whole_bytes_max / 10};
	bool is_too_long = size > IMPORT_ENTRY_BYTES_MAX;

	if (json->whole_bytes_max > 0 && find_large(json, &large)) {
		if (json_parts_begin_checked(&json->parts, &large, err) !=
			STATUS_OK &&
		    (err->code != STATUS_CONFLICT || is_too_long))
			return err->code;
	} else if (is_too_long) {
		return error_set(err, STATUS_INVALID,
		    "the entry has over %u MB, which only a collection may "
		    "have, and not with --if-absent",
		    IMPORT_ENTRY_BYTES_MAX >> 20);
	}
	if (read_entry(json, out, err) != STATUS_OK) {
		json->parts.has_more = false;
		return err->code;
	}
	if (!json->parts.has_more)
		return STATUS_OK;
	out->opcode = FRAME_OPCODE_ELEMENTS;
	json->large = *out;
	return json_parts_next(&json->parts, &out->value, err);
}

/* Of a map, a key with its value. */
static enum status
read_pair(
    struct import_json *json, struct frame_request *out, struct error *err)
{
	struct slice value;

	if (import_json_read_text(
		&json->texts, json->tokens[0], &out->key, err) != STATUS_OK ||
	    import_json_read_text(&json->texts, json->tokens[1], &value, err) !=
		STATUS_OK ||
	    import_entry_set(&json->entry, IMPORT_VALUE, value, out, err) !=
		STATUS_OK)
		return err->code;
	return import_check(out, err);
}

/*
 * A parse error ends the import, unless each line is an object: then parsing
 * continues with the next line.
 */
static enum import_found
pass_over_line(
    const struct import_json *json, struct import_text *text, struct error *err)
{
	struct slice next = text->rest;
	struct slice line;

	if (json->in_list || json->in_map)
		return IMPORT_BROKEN;
	(void)text_cut(&next, '\n', &line);
	/* The last line has only the end that the reader gives it. */
	if (next.size == 0 && text->is_whole && !text_take_suffix(&line, "}"))
		return import_cut(text, err);
	next = text_skip_whitespace(next);
	if (next.size == 0 && !text->is_whole)
		return IMPORT_MORE;
	if (next.size > 0 && next.data[0] != '{')
		return IMPORT_BROKEN;
	text->rest = next;
	return IMPORT_WRONG;
}

/* The first name in an object, with its quotes; empty if it is not there. */
static struct slice
first_name(struct slice text)
{
	text = text_skip_whitespace(text);
	if (text.size == 0 || text.data[0] != '{')
		return SLICE_EMPTY;
	text = text_skip_whitespace(text_behind(text, 1));
	return text.size > 0 && text.data[0] == '"' ? json_token_next(&text)
						    : SLICE_EMPTY;
}

/*
 * Finds out whether the object that ends at `size` is one of many with the same
 * members, as of a table, and not a map.
 */
static enum import_found
refuse_row(const struct import_json *json, const struct import_text *text,
    size_t size, struct error *err)
{
	struct slice rest = text_behind(text->rest, size);
	struct slice name = json->tokens[0];
	struct slice next = first_name(rest);

	if (next.size == 0 && !json->in_list && !text->is_whole &&
	    rest.size < BYTES_SEEN_MAX)
		return IMPORT_MORE;
	if (!json->in_list && (next.size == 0 || !slice_equal(name, next)))
		return IMPORT_NOTHING;
	name = document_inside(name);
	error_set(err, STATUS_INVALID,
	    "the entry has no \"key\" member; jq -c '%s{key: \"\\(.%.*s)\", "
	    "value: tojson}' converts rows to entries",
	    json->in_list ? ".[] | " : "", TEXT_SHOWN(name, 40));
	return IMPORT_BROKEN;
}

/* Follows the marks on the first and the last line of an export. */
static void
track_export(struct import_json *json, struct slice entry)
{
	bool is_whole = text_take_suffix(&entry, IMPORT_JSON_LAST_OF_STORE);

	if (is_whole || text_take_suffix(&entry, IMPORT_JSON_LAST)) {
		json->has_whole_store |=
		    is_whole && (json->in_export || !json->has_entries);
		json->in_export = false;
	} else if (text_take_suffix(&entry, IMPORT_JSON_FIRST)) {
		json->has_cut_export |= json->in_export;
		json->in_export = true;
	}
	json->has_entries = true;
}

static bool
is_filler(const struct frame_request *item)
{
	return item->ttl_ms == IMPORT_JSON_EXPIRED_MS &&
	    slice_equal(item->key, slice_of_string(IMPORT_JSON_FILLER_KEY));
}

/* Takes an object, of a map a member, or only the { with which a map begins. */
static enum import_found
take_object(struct import_json *json, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	size_t size;
	enum import_found found = take_apart(json, text->rest, &size, err);
	/* An object this long without any member of an entry is a map. */
	bool is_long = found == IMPORT_MORE && json->count > 2 &&
	    (size > BYTES_SEEN_MAX || json->count == IMPORT_JSON_TOKENS_MAX);

	if (found == IMPORT_MORE && !is_long)
		return import_cut(text, err);
	if (found == IMPORT_WRONG || check_values(json, err) != STATUS_OK)
		return pass_over_line(json, text, err);
	if (!json->in_map && !is_entry(json)) {
		found = is_long || json->count == 0
		    ? IMPORT_NOTHING
		    : refuse_row(json, text, size, err);
		json->in_map = found == IMPORT_NOTHING;
		text->rest = text_behind(text->rest, json->in_map);
		return found;
	}
	if (is_long)
		return import_cut(text, err);
	track_export(json, slice_of(text->rest.data, size));
	text->rest = text_behind(text->rest, size);
	json_decref(json->texts);
	json->texts = NULL;
	*out = (struct frame_request){.opcode = FRAME_OPCODE_PUT};
	return (json->in_map
		       ? read_pair(json, out, err)
		       : read_any_entry(json, size, out, err)) == STATUS_OK
	    ? IMPORT_ITEM
	    : IMPORT_WRONG;
}

/* Skips the blanks and commas between items, up to the end of a line. */
static bool
take_between(struct import_text *text)
{
	size_t size = 0;

	while (size < text->rest.size &&
	    memchr(" \t\r\n,", text->rest.data[size], 5) != NULL)
		if (text->rest.data[size++] == '\n')
			break;
	text->rest = text_behind(text->rest, size);
	return size > 0;
}

enum import_found
import_json_next(struct import_json *json, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	enum import_found found;
	uint8_t byte;

	json->is_library = false;
	json->goes_on = json->parts.has_more;
	if (json->goes_on) {
		*out = json->large;
		return json_parts_next(&json->parts, &out->value, err) ==
			STATUS_OK
		    ? IMPORT_ITEM
		    : IMPORT_BROKEN;
	}
	if (take_between(text))
		return IMPORT_NOTHING;
	if (text->rest.size == 0)
		return IMPORT_MORE;
	byte = text->rest.data[0];
	if (json->in_map ? byte == '}' : byte == (json->in_list ? ']' : '[')) {
		if (json->in_map)
			json->in_map = false;
		else
			json->in_list = !json->in_list;
		text->rest = text_behind(text->rest, 1);
		return IMPORT_NOTHING;
	}
	if (json->in_map || byte == '{') {
		found = take_object(json, text, out, err);
	} else {
		error_set(err, STATUS_INVALID,
		    "expected a JSON entry, such as "
		    "{\"key\":\"a\",\"value\":\"1\"}");
		found = pass_over_line(json, text, err);
	}
	if (found == IMPORT_ITEM)
		(void)take_between(text);
	return found == IMPORT_ITEM && is_filler(out) ? IMPORT_NOTHING : found;
}

enum import_found
import_json_end(const struct import_json *json, struct error *err)
{
	if (json->in_list || json->in_map)
		error_set(err, STATUS_INVALID,
		    "the file ends before the closing %c; it is truncated",
		    json->in_map ? '}' : ']');
	else if ((json->in_export || json->has_cut_export) && !json->is_partial)
		error_set(err, STATUS_CONFLICT,
		    "the export lacks its last line, so it is truncated; "
		    "--partial imports the lines that it has");
	else
		return IMPORT_NOTHING;
	return IMPORT_BROKEN;
}
