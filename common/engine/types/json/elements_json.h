/*
 * elements_json - reads a collection from the JSON form of value_json.h.
 *
 * A number or a boolean is accepted as a string, because many programs write
 * field values that way. A number keeps its text. jansson would not, so its
 * input must pass through elements_json_quote_numbers().
 */
#ifndef COMMON_ENGINE_TYPES_JSON_ELEMENTS_JSON_H
#define COMMON_ENGINE_TYPES_JSON_ELEMENTS_JSON_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/value_type.h"

#define HASH_JSON_DEADLINES "field_deadlines_ms"
#define STREAM_JSON_STATE "stream_state"

/* The members that follow the elements of a type: read_extra in type_json.h. */
#define ELEMENTS_JSON_EXTRAS(EXTRA)            \
	EXTRA(VALUE_STREAM, STREAM_JSON_STATE) \
	EXTRA(VALUE_HASH, HASH_JSON_DEADLINES)

/* The names of all members, each after a comma. */
#define ELEMENTS_JSON_PAIR(type, number, module, name) , name, (name "_b64")
#define ELEMENTS_JSON_EXTRA(type, name) , name
#define ELEMENTS_JSON_NAMES                  \
	COLLECTION_TYPES(ELEMENTS_JSON_PAIR) \
	ELEMENTS_JSON_EXTRAS(ELEMENTS_JSON_EXTRA)

/* A member of a JSON object that holds a collection, or belongs to one. */
struct json_member {
	const char *name;
	enum value_type type;
	bool is_b64;
	bool is_extra;
};

/* The extra members come last. A member without a name ends the array. */
extern const struct json_member elements_json_members[];

/* Finds a member by its name, in any case. Returns NULL if there is none. */
const struct json_member *elements_json_find(struct slice name);

/*
 * Puts quotes around the numbers that collections store as strings. `text` is
 * the value of `member`, or with NULL any JSON that has such members. Returns
 * `text` if nothing changes, and otherwise the content of `memory`, which must
 * be empty. Invalid JSON stays invalid.
 */
struct slice elements_json_quote_numbers(
    struct slice text, const struct json_member *member, struct buffer *memory);

/*
 * Parses the value of `member` for one of the next two functions. The caller
 * frees the result with json_decref(). Returns NULL for invalid JSON.
 */
json_t *elements_json_parse(
    struct slice text, const struct json_member *member, struct error *err);

/*
 * Appends the mutation that replaces a value by these elements. With `is_b64`
 * all strings are base64. INVALID explains the expected form.
 */
enum status elements_json_read(const json_t *json, enum value_type type,
    bool is_b64, struct buffer *mutation, struct error *err) MUST_CHECK;

/* Adds an extra member of `type` to the mutation that has the elements. */
enum status elements_json_read_extra(const json_t *json, enum value_type type,
    bool is_b64, struct buffer *mutation, struct error *err) MUST_CHECK;

#endif
