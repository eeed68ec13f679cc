/* A set in JSON: ["member"]. */
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/type_json.h"

static enum status
read_set(json_t *json, bool is_b64, struct buffer *mutation, struct error *err)
{
	static const struct array_words words = {"set", "member"};

	return element_json_read_array(json, &words, is_b64, mutation, err);
}

const struct type_json set_json = {
    .append = type_json_append_collection,
    .brackets = "[]",
    .is_text = element_json_member_is_text,
    .append_element = element_json_append_member,
    .read = read_set,
    .noun = "the set",
    .read_hint = "pages with the Redis command SSCAN",
    .write_hint = "the Redis command SADD",
};
