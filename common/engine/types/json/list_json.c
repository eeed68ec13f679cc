/* A list in JSON: ["element"]. */
#include "common/engine/types/json/element_json.h"
#include "common/engine/types/json/type_json.h"

static enum status
read_list(json_t *json, bool is_b64, struct buffer *mutation, struct error *err)
{
	static const struct array_words words = {"list", "element"};

	return element_json_read_array(json, &words, is_b64, mutation, err);
}

const struct type_json list_json = {
    .append = type_json_append_collection,
    .brackets = "[]",
    .is_text = element_json_member_is_text,
    .append_element = element_json_append_member,
    .read = read_list,
    .noun = "the list",
    .read_hint = "ranges with the Redis command LRANGE",
    .write_hint = "the Redis command RPUSH",
};
