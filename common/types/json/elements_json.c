#include "common/types/json/elements_json.h"

#include "common/base/word.h"
#include "common/types/elements.h"
#include "common/types/json/type_json.h"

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
