/* json_field - the members of a parsed object; "", 0 or false if missing. */
#ifndef COMMON_CODEC_JSON_FIELD_H
#define COMMON_CODEC_JSON_FIELD_H

#include <stdbool.h>
#include <string.h>

#include <jansson.h>

static inline const char *
field_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != NULL ? text : "";
}

static inline long long
field_number(const json_t *object, const char *name)
{
	return (long long)json_integer_value(json_object_get(object, name));
}

static inline bool
field_is_true(const json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

static inline bool
field_is(const json_t *object, const char *name, const char *text)
{
	return strcmp(field_text(object, name), text) == 0;
}

#endif
