/*
 * element_json - strings and arrays of strings, for the modules that implement
 * type_json.h.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_ELEMENT_JSON_H
#define COMMON_ENGINE_TYPES_JSON_ELEMENT_JSON_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/packed.h"

/* The printf precision of a name in an error message. */
#define JSON_NAME_COLUMNS "40"

/* Many JSON parsers refuse a zero byte in the name of a member. */
bool element_json_is_name(struct slice bytes);
bool element_json_is_string(struct slice bytes);
void element_json_append_string(
    struct buffer *out, struct slice bytes, bool is_text);

struct slice element_json_string(const json_t *string);

/*
 * Converts a string or a boolean to bytes. Returns false for other JSON values,
 * also for a number, whose text is lost: see elements_json_quote_numbers().
 */
bool element_json_scalar(const json_t *json, struct slice *out);

/* Converts a number, or a string that has a number, "inf" or "-inf". */
bool element_json_score(const json_t *json, double *out);

/* Appends an element to a mutation. Returns false if base64 is invalid. */
bool element_json_add(struct buffer *mutation, struct slice member,
    struct slice value, bool is_b64);

/* Operations for types whose elements are members without values. */
bool element_json_member_is_text(const struct element *element);
void element_json_append_member(
    struct buffer *out, const struct element *element, bool is_text);

/* The words of error messages, such as "set" and "member". */
struct array_words {
	const char *whole;
	const char *one;
};

enum status
element_json_read_array(const json_t *array, const struct array_words *words,
    bool is_b64, struct buffer *mutation, struct error *err) MUST_CHECK;

#endif
