/*
 * type_json - the table of operations of each type for JSON.
 *
 * HTTP, `kvctl export`, `kvctl import` and `kvctl db dump` share one JSON form
 * (value_json.h). A collection is written element by element, so that a large
 * one can be streamed. It is read into a mutation that replaces the value.
 * With `is_b64`, or without `is_text`, all strings are in base64.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_TYPE_JSON_H
#define COMMON_ENGINE_TYPES_JSON_TYPE_JSON_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"

struct type_json {
	/* Appends the member for an inline value that value_is_known(). */
	void (*append)(struct buffer *out, struct slice value);

	/* The rest is for collections. */
	const char *brackets; /* "{}" or "[]" */
	/* Returns true if the element can be written without base64. */
	bool (*is_text)(const struct element *element);
	void (*append_element)(
	    struct buffer *out, const struct element *element, bool is_text);
	/* Validates the JSON, and appends its elements to the mutation. */
	enum status (*read)(json_t *json, bool is_b64, struct buffer *mutation,
	    struct error *err);

	/*
	 * Types with an extra member after the elements (elements_json.h).
	 * collect_extra() is called for each part of a value. If it has
	 * collected anything, append_extra() appends a comma and the member.
	 */
	void (*collect_extra)(
	    struct buffer *collected, struct packed part, bool is_text);
	void (*append_extra)(struct buffer *out, struct slice collected);
	/* Adds the member to the mutation that has the elements. */
	enum status (*read_extra)(const json_t *json, bool is_b64,
	    struct buffer *mutation, struct error *err);

	/* For error messages about a value that is too large for a request. */
	const char *noun;
	const char *read_hint;
	const char *write_hint;
};

#define TYPE(type, number, module, name) \
	extern const struct type_json module##_json;
ELEMENT_ENCODINGS(TYPE)
#undef TYPE

/* Returns NULL if this release does not know the type. */
const struct type_json *type_json(enum value_type type);

/* The append() of all collections. */
void type_json_append_collection(struct buffer *out, struct slice value);

#endif
