/*
 * A sorted set in JSON: [{"member":"text","score":1.5}]. The form
 * {"member":1.5} is also read. JSON has no infinite numbers, so such a score is
 * the string "inf" or "-inf".
 */
#include <math.h>

#include "common/codec/base64.h"
#include "common/codec/real.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/type_json.h"

static void
append_score(struct buffer *out, struct slice value)
{
	double score = score_load(value);
	const char *quote = isinf(score) ? "\"" : "";
	char text[REAL_BYTES_MAX];

	(void)real_format(score, text);
	buffer_printf(out, "%s%s%s", quote, text, quote);
}

static void
append_member(struct buffer *out, const struct element *element, bool is_text)
{
	buffer_printf(out, "{\"member\":");
	element_json_append_string(out, element->member, is_text);
	buffer_printf(out, ",\"score\":");
	append_score(out, element->value);
	buffer_append_byte(out, '}');
}

static enum status
add_scored(struct buffer *mutation, struct slice member, const json_t *score,
    bool is_b64, struct error *err)
{
	uint8_t bytes[SCORE_BYTES];
	struct buffer name = {0};
	double number;
	bool is_valid;

	if (!element_json_score(score, &number))
		return error_set(err, STATUS_INVALID,
		    "the score of %." JSON_NAME_COLUMNS
		    "s must be a number, \"inf\" or \"-inf\"",
		    (const char *)member.data);
	score_store(bytes, number);
	is_valid = !is_b64 || base64_decode(&name, member);
	if (is_valid)
		elements_add(mutation, is_b64 ? buffer_slice(&name) : member,
		    slice_of(bytes, sizeof(bytes)));
	buffer_deinit(&name);
	return is_valid ? STATUS_OK
			: error_set(err, STATUS_INVALID,
			      "the member %." JSON_NAME_COLUMNS
			      "s is not valid padded base64",
			      (const char *)member.data);
}

static enum status
read_sorted_set(
    json_t *members, bool is_b64, struct buffer *mutation, struct error *err)
{
	struct slice member;
	const char *name;
	json_t *value;
	size_t i;

	if (!json_is_array(members) && !json_is_object(members))
		return error_set(err, STATUS_INVALID,
		    "the sorted set must be an array of members with scores, "
		    "such as [{\"member\":\"text\",\"score\":1.5}]");
	if (json_array_size(members) == 0 && json_object_size(members) == 0)
		return error_set(err, STATUS_INVALID,
		    "the sorted set must have at least one member; to empty "
		    "it, delete the key instead");
	json_object_foreach(members, name, value)
	{
		if (add_scored(mutation, slice_of_string(name), value, is_b64,
			err) != STATUS_OK)
			return err->code;
	}
	json_array_foreach(members, i, value)
	{
		const json_t *text = json_object_get(value, "member");

		if (text == NULL || json_object_size(value) != 2 ||
		    !element_json_scalar(text, &member))
			return error_set(err, STATUS_INVALID,
			    "member %zu of the sorted set must have the form "
			    "{\"member\":\"text\",\"score\":1.5}",
			    i);
		if (add_scored(mutation, member,
			json_object_get(value, "score"), is_b64,
			err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

const struct type_json sorted_set_json = {
    .append = type_json_append_collection,
    .brackets = "[]",
    .is_text = element_json_member_is_text,
    .append_element = append_member,
    .read = read_sorted_set,
    .noun = "the sorted set",
    .read_hint = "ranges with the Redis command ZRANGE",
    .write_hint = "the Redis command ZADD",
};
