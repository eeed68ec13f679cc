#include "common/engine/types/json/element_json.h"

#include <ctype.h>
#include <math.h>
#include <string.h>

#include "common/codec/base64.h"
#include "common/codec/json_text.h"
#include "common/codec/real.h"
#include "common/engine/types/elements.h"

bool
element_json_is_name(struct slice bytes)
{
	return element_json_is_string(bytes) &&
	    (bytes.size == 0 || memchr(bytes.data, 0, bytes.size) == NULL);
}

bool
element_json_is_string(struct slice bytes)
{
	size_t size;

	return json_text_measure(bytes, &size);
}

void
element_json_append_string(struct buffer *out, struct slice bytes, bool is_text)
{
	if (is_text) {
		json_text_append(out, bytes);
		return;
	}
	buffer_append_byte(out, '"');
	base64_encode(out, bytes);
	buffer_append_byte(out, '"');
}

struct slice
element_json_string(const json_t *string)
{
	return slice_of(json_string_value(string), json_string_length(string));
}

bool
element_json_scalar(const json_t *json, struct slice *out)
{
	switch (json_typeof(json)) {
	case JSON_STRING:
		*out = element_json_string(json);
		return true;
	case JSON_TRUE:
	case JSON_FALSE:
		*out = slice_of_string(json_is_true(json) ? "true" : "false");
		return true;
	default:
		return false;
	}
}

bool
element_json_score(const json_t *json, double *out)
{
	struct slice text = element_json_string(json);

	if (json_is_number(json)) {
		*out = json_number_value(json);
		return true;
	}
	/* A number such as 1e999 must not be stored as infinity. */
	return json_is_string(json) && real_parse(text, out) &&
	    (!isinf(*out) || !isdigit(text.data[text.size - 1]));
}

bool
element_json_add(struct buffer *mutation, struct slice member,
    struct slice value, bool is_b64)
{
	struct buffer name = {0};
	struct buffer bytes = {0};
	bool is_valid;

	if (!is_b64) {
		elements_add(mutation, member, value);
		return true;
	}
	is_valid = base64_decode(&name, member) && base64_decode(&bytes, value);
	if (is_valid)
		elements_add(
		    mutation, buffer_slice(&name), buffer_slice(&bytes));
	buffer_deinit(&name);
	buffer_deinit(&bytes);
	return is_valid;
}

bool
element_json_member_is_text(const struct element *element)
{
	return element_json_is_string(element->member);
}

void
element_json_append_member(
    struct buffer *out, const struct element *element, bool is_text)
{
	element_json_append_string(out, element->member, is_text);
}

enum status
element_json_read_array(const json_t *array, const struct array_words *words,
    bool is_b64, struct buffer *mutation, struct error *err)
{
	struct slice text;

	if (!json_is_array(array))
		return error_set(err, STATUS_INVALID,
		    "the %s must be an array of strings, such as [\"%s\"]",
		    words->whole, words->one);
	if (json_array_size(array) == 0)
		return error_set(err, STATUS_INVALID,
		    "the %s must have at least one %s; to empty it, delete the "
		    "key instead",
		    words->whole, words->one);
	for (size_t i = 0; i < json_array_size(array); i++) {
		const json_t *member = json_array_get(array, i);

		if (!element_json_scalar(member, &text))
			return error_set(err, STATUS_INVALID,
			    "%s %zu of the %s is not a string", words->one, i,
			    words->whole);
		if ((is_b64 && !json_is_string(member)) ||
		    !element_json_add(mutation, text, SLICE_EMPTY, is_b64))
			return error_set(err, STATUS_INVALID,
			    "%s %zu of the %s is not valid padded base64",
			    words->one, i, words->whole);
	}
	return STATUS_OK;
}
