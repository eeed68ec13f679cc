#include "frontend/http/writes/http_edit_body.h"

#include "common/codec/append.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/stream_groups_json.h"
#include "common/engine/types/stream_groups.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/message/http_page.h"

/* Bounds the memory of a document. A stream entry can have 10,000 fields. */
#define JSON_VALUES_MAX 60000u

#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

struct parser {
	struct arena *memory;
	struct http_problem *problem;
};

static bool
has_bytes(const json_t *object, const char *name, const char *name_b64)
{
	return json_object_get(object, name) != NULL ||
	    json_object_get(object, name_b64) != NULL;
}

/* Copies the member `name`, or decodes the member with the suffix _b64. */
static bool
parse_bytes(struct parser *parser, const json_t *object, const char *name,
    const char *name_b64, struct slice *out)
{
	if (!http_json_bytes(
		object, name, name_b64, parser->memory, out, parser->problem))
		return false;
	if (json_object_get(object, name) != NULL)
		*out = arena_dup(parser->memory, *out);
	return true;
}

/* Parses the name of a consumer group or of a consumer. */
static bool
parse_name(struct parser *parser, const json_t *object, const char *name,
    const char *name_b64, struct slice *out)
{
	return parse_bytes(parser, object, name, name_b64, out) &&
	    (out->size <= GROUP_NAME_BYTES_MAX ||
		http_problem_set_limit(
		    parser->problem, 413, name, name, GROUP_NAME_BYTES_MAX));
}

static bool
parse_id(struct parser *parser, const json_t *object, struct stream_id *out)
{
	return (stream_json_read_id(json_object_get(object, "id"), out) &&
		   !stream_id_is_zero(*out)) ||
	    http_problem_set_field(parser->problem, 400, "id",
		"id must be the id of a stream entry, such as 1700000000000-0");
}

static bool
parse_field(struct parser *parser, const json_t *json, bool needs_value,
    struct edited_element *out)
{
	out->has_value = needs_value || has_bytes(json, "value", "value_b64");
	return http_json_check_names(json,
		   NAMES("field", "field_b64", "value", "value_b64"),
		   parser->problem) &&
	    parse_bytes(parser, json, "field", "field_b64", &out->member) &&
	    (!out->has_value ||
		parse_bytes(parser, json, "value", "value_b64", &out->value));
}

static bool
parse_scored_member(struct parser *parser, const json_t *json, bool needs_score,
    struct edited_element *out)
{
	const json_t *score = json_object_get(json, "score");
	double number = 0;
	uint8_t bytes[SCORE_BYTES];

	if (!http_json_check_names(json, NAMES("member", "member_b64", "score"),
		parser->problem) ||
	    !parse_bytes(parser, json, "member", "member_b64", &out->member))
		return false;
	out->has_value = needs_score || score != NULL;
	if (out->has_value && !element_json_score(score, &number))
		return http_problem_set_field(parser->problem, 400, "score",
		    "score must be a number, inf or -inf");
	score_store(bytes, number);
	out->value = arena_dup(parser->memory, slice_of(bytes, sizeof(bytes)));
	return true;
}

static bool
parse_list_ref(struct parser *parser, const json_t *json, struct list_ref *out)
{
	const json_t *ref = json_object_get(json, "ref");
	struct buffer bytes = {0};
	bool is_valid = json_is_string(ref) &&
	    http_page_decode_cursor(http_json_text(ref), &bytes) &&
	    list_ref_decode(buffer_slice(&bytes), out);

	buffer_deinit(&bytes);
	if (!is_valid)
		return http_problem_set_field(parser->problem, 400, "ref",
		    "ref must be one of the refs of GET /-/elements?refs=true");
	return http_json_check_names(json, NAMES("ref"), parser->problem);
}

static bool
parse_new_entry(
    struct parser *parser, const json_t *json, struct edited_element *out)
{
	const json_t *fields = json_object_get(json, "fields");
	struct buffer encoded = {0};
	bool is_valid = true;

	if (!http_json_check_names(
		json, NAMES("id", "fields"), parser->problem) ||
	    (json_object_get(json, "id") != NULL &&
		!parse_id(parser, json, &out->id)))
		return false;
	if (json_array_size(fields) == 0)
		return http_problem_set_field(parser->problem, 400, "fields",
		    "fields must be a non-empty array of objects with a field "
		    "and a value");
	for (size_t i = 0; is_valid && i < json_array_size(fields); i++) {
		struct edited_element field = {0};

		is_valid = parse_field(
		    parser, json_array_get(fields, i), true, &field);
		varint_sized_append(&encoded, field.member);
		varint_sized_append(&encoded, field.value);
	}
	out->value = arena_dup(parser->memory, buffer_slice(&encoded));
	buffer_deinit(&encoded);
	return is_valid;
}

static bool
parse_pending_entry(
    struct parser *parser, const json_t *json, struct edited_element *out)
{
	const json_t *deliveries = json_object_get(json, "deliveries");

	out->deliveries = (uint64_t)json_integer_value(deliveries);
	return http_json_check_names(json,
		   NAMES("id", "consumer", "consumer_b64", "deliveries"),
		   parser->problem) &&
	    parse_id(parser, json, &out->id) &&
	    parse_name(
		parser, json, "consumer", "consumer_b64", &out->consumer) &&
	    (json_is_integer(deliveries) ||
		http_problem_set_field(parser->problem, 400, "deliveries",
		    "deliveries must be the number from GET /-/pending"));
}

static bool
parse_member(struct parser *parser, const json_t *json, const char *name,
    const char *name_b64, struct slice *out)
{
	return http_json_check_names(
		   json, NAMES(name, name_b64), parser->problem) &&
	    parse_bytes(parser, json, name, name_b64, out);
}

static bool
parse_old(struct parser *parser, const json_t *json, struct element_edit *edit)
{
	struct edited_element *old = &edit->old;

	switch (edit->type) {
	case VALUE_HASH:
		return parse_field(parser, json, false, old);
	case VALUE_SET:
		return parse_member(
		    parser, json, "member", "member_b64", &old->member);
	case VALUE_SORTED_SET:
		return parse_scored_member(parser, json, false, old);
	case VALUE_LIST:
		return parse_list_ref(parser, json, &old->ref);
	default:
		if (edit->action != EDIT_REMOVE)
			return parse_pending_entry(parser, json, old);
		return http_json_check_names(
			   json, NAMES("id"), parser->problem) &&
		    parse_id(parser, json, &old->id);
	}
}

static bool
parse_new(struct parser *parser, const json_t *json, struct element_edit *edit)
{
	struct edited_element *new = &edit->new;

	switch (edit->type) {
	case VALUE_HASH:
		return parse_field(parser, json, true, new);
	case VALUE_SET:
		return parse_member(
		    parser, json, "member", "member_b64", &new->member);
	case VALUE_SORTED_SET:
		return parse_scored_member(parser, json, true, new);
	case VALUE_LIST:
		return parse_member(
		    parser, json, "value", "value_b64", &new->member);
	default:
		if (edit->action == EDIT_ADD)
			return parse_new_entry(parser, json, new);
		return http_json_check_names(json,
			   NAMES("consumer", "consumer_b64"),
			   parser->problem) &&
		    parse_name(parser, json, "consumer", "consumer_b64",
			&new->consumer);
	}
}

static bool
is_text(const json_t *json, const char *text)
{
	return json_is_string(json) &&
	    slice_equal(http_json_text(json), slice_of_string(text));
}

static bool
parse_action(struct parser *parser, const json_t *body, enum edit_action *out)
{
	static const char *const names[] = {[EDIT_ADD] = "add",
	    [EDIT_REPLACE] = "replace",
	    [EDIT_REMOVE] = "remove",
	    [EDIT_ACK] = "ack",
	    [EDIT_CLAIM] = "claim"};

	for (*out = EDIT_ADD; *out <= EDIT_CLAIM; ++*out)
		if (is_text(json_object_get(body, "op"), names[*out]))
			return true;
	return http_problem_set_field(parser->problem, 400, "op",
	    "op must be one of add, replace, remove, ack, claim");
}

static bool
parse_type(struct parser *parser, const json_t *body, enum value_type *out)
{
	static const enum value_type types[] = {
	    VALUE_HASH, VALUE_SET, VALUE_LIST, VALUE_SORTED_SET, VALUE_STREAM};

	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		*out = types[i];
		if (is_text(
			json_object_get(body, "type"), value_type_name(*out)))
			return true;
	}
	return http_problem_set_field(parser->problem, 400, "type",
	    "type must be one of hash, set, list, zset, stream");
}

/* Checks that the operation suits the type, and parses its consumer group. */
static bool
parse_group(
    struct parser *parser, const json_t *body, struct element_edit *edit)
{
	if (edit->action == EDIT_REPLACE && edit->type == VALUE_STREAM)
		return http_problem_set_field(parser->problem, 400, "op",
		    "a stream entry cannot be replaced: add a new one, and "
		    "remove the old one");
	if (edit->action != EDIT_ACK && edit->action != EDIT_CLAIM)
		return !has_bytes(body, "group", "group_b64") ||
		    http_problem_set_field(parser->problem, 400, "group",
			"group applies only to ack and claim");
	if (edit->type != VALUE_STREAM)
		return http_problem_set_field(parser->problem, 400, "type",
		    "ack and claim apply only to a stream");
	return parse_name(parser, body, "group", "group_b64", &edit->group);
}

/* Sets *out to the object `name`, or to NULL if the operation takes none. */
static bool
find_element(struct parser *parser, const json_t *body, const char *name,
    bool is_needed, const json_t **out)
{
	*out = json_object_get(body, name);
	if (is_needed)
		return json_is_object(*out) ||
		    http_problem_set_field(parser->problem, 400, name,
			"this operation needs the object %s", name);
	return *out == NULL ||
	    http_problem_set_field(parser->problem, 400, name,
		"this operation does not take %s", name);
}

static bool
parse_key(struct parser *parser, const json_t *body, size_t key_bytes_max,
    struct slice *out)
{
	return parse_bytes(parser, body, "key", "key_b64", out) &&
	    http_problem_check_key(*out, key_bytes_max, parser->problem);
}

bool
http_edit_body_parse(struct slice body, size_t key_bytes_max,
    struct arena *memory, struct element_edit *out,
    struct http_problem *problem)
{
	struct parser parser = {memory, problem};
	json_t *json = http_json_load(body, JSON_VALUES_MAX, problem);
	const json_t *old = NULL;
	const json_t *new = NULL;
	bool is_valid = json != NULL &&
	    http_json_check_names(json,
		NAMES("op", "key", "key_b64", "type", "group", "group_b64",
		    "old", "new"),
		problem) &&
	    parse_action(&parser, json, &out->action) &&
	    parse_key(&parser, json, key_bytes_max, &out->key) &&
	    parse_type(&parser, json, &out->type) &&
	    parse_group(&parser, json, out) &&
	    find_element(&parser, json, "old", out->action != EDIT_ADD, &old) &&
	    find_element(&parser, json, "new",
		out->action != EDIT_REMOVE && out->action != EDIT_ACK, &new) &&
	    (old == NULL || parse_old(&parser, old, out)) &&
	    (new == NULL || parse_new(&parser, new, out));

	json_decref(json);
	return is_valid;
}
