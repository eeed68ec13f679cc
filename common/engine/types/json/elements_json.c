#include "common/engine/types/json/elements_json.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/json/json_token.h"
#include "common/engine/types/json/type_json.h"

#define PAIR(type, number, module, name) \
	{name, type, false, false}, {name "_b64", type, true, false},
#define EXTRA(type, name) {name, type, false, true},
const struct json_member elements_json_members[] = {
    COLLECTION_TYPES(PAIR) ELEMENTS_JSON_EXTRAS(EXTRA){0}};

const struct json_member *
elements_json_find(struct slice name)
{
	const struct json_member *member = elements_json_members;

	for (; member->name != NULL; member++)
		if (slice_is_word(name, member->name))
			return member;
	return NULL;
}

/* A number could pass for base64, or for the id of a stream entry. */
static bool
accepts_numbers(const struct json_member *member)
{
	return member != NULL && !member->is_b64 && !member->is_extra &&
	    member->type != VALUE_STREAM;
}

static const struct json_member *
find_quoted(struct slice name)
{
	return text_take(&name, "\"") && text_take_suffix(&name, "\"")
	    ? elements_json_find(name)
	    : NULL;
}

/* `rest` follows the token. In quotes, a number would be a valid name. */
static bool
is_number_value(struct slice token, struct slice rest)
{
	return token.data[0] != '"' && json_token_consume_number(&token) &&
	    token.size == 0 &&
	    !slice_equal(json_token_next(&rest), slice_of_string(":"));
}

struct slice
elements_json_quote_numbers(
    struct slice text, const struct json_member *member, struct buffer *memory)
{
	const uint8_t *copied = text.data;
	struct slice name = SLICE_EMPTY;
	struct slice rest = text;
	struct slice token;
	size_t depth = 0; /* inside a collection that accepts numbers */

	if (member != NULL && !accepts_numbers(member))
		return text;
	while ((token = json_token_next(&rest)).size > 0) {
		uint8_t byte = token.data[0];

		if (byte == '{' || byte == '[') {
			depth += depth > 0 || member != NULL ||
			    accepts_numbers(find_quoted(name));
		} else if (byte == '}' || byte == ']') {
			depth -= depth > 0;
		} else if (depth > 0 && is_number_value(token, rest)) {
			buffer_append(
			    memory, copied, (size_t)(token.data - copied));
			buffer_append_byte(memory, '"');
			buffer_append_slice(memory, token);
			buffer_append_byte(memory, '"');
			copied = token.data + token.size;
		}
		if (byte != ':')
			name = token;
	}
	if (copied == text.data)
		return text;
	buffer_append(memory, copied, (size_t)(text.data + text.size - copied));
	return buffer_slice(memory);
}

json_t *
elements_json_parse(
    struct slice text, const struct json_member *member, struct error *err)
{
	struct buffer quoted = {0};
	json_error_t error;
	json_t *json;

	text = elements_json_quote_numbers(text, member, &quoted);
	json = json_loadb((const char *)text.data, text.size,
	    JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
	buffer_deinit(&quoted);
	if (json == NULL)
		(void)error_set(err, STATUS_INVALID,
		    "the %s is not valid JSON: %s",
		    value_type_name(member->type), error.text);
	return json;
}

enum status
elements_json_read(const json_t *json, enum value_type type, bool is_b64,
    struct buffer *mutation, struct error *err)
{
	/* jansson cannot iterate over a const object. */
	json_t *elements = (json_t *)(uintptr_t)json;

	elements_begin_value(mutation, type, false);
	return type_json(type)->read(elements, is_b64, mutation, err);
}

enum status
elements_json_read_extra(const json_t *json, enum value_type type, bool is_b64,
    struct buffer *mutation, struct error *err)
{
	return type_json(type)->read_extra(json, is_b64, mutation, err);
}
