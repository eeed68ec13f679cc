#include "common/worker/settings.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"

struct setting {
	const char *key;
	const char *value;
};

struct settings {
	struct arena arena; /* the strings */
	const char *values[DERIVED_KEY_END]; /* NULL: absent */
	size_t count;
	struct setting list[SETTINGS_COUNT_MAX];
};

static const char *const names[DERIVED_KEY_END] = {
#define CONFIG_KEY(name, type, path, ...) [CONFIG_##name] = path,
#define DERIVED(name, ...) [DERIVED_##name] = #name,
#include "common/worker/schema.def"
#include "common/worker/derived.def"
};

const char *
settings_name(enum config_key key)
{
	CHECK(key < DERIVED_KEY_END && key != CONFIG_KEY_COUNT);
	return names[key];
}

static bool
key_is_valid(struct slice key)
{
	for (size_t i = 0; i < key.size; i++) {
		uint8_t c = key.data[i];

		if (!isalnum(c) && c != '_' && c != '.')
			return false;
	}
	return key.size > 0;
}

void
settings_add_named(
    struct buffer *text, const char *name, const char *format, ...)
{
	char *value;
	va_list arguments;

	CHECK(key_is_valid(slice_of_string(name)));
	va_start(arguments, format);
	CHECK(vasprintf(&value, format, arguments) >= 0);
	va_end(arguments);
	buffer_printf(text, "%s=", name);
	for (const char *c = value; *c != '\0'; c++) {
		if (*c == '\n')
			buffer_append(text, "\\n", 2);
		else if (*c == '\\')
			buffer_append(text, "\\\\", 2);
		else
			buffer_append_byte(text, (uint8_t)*c);
	}
	buffer_append_byte(text, '\n');
	free(value);
}

/* The value without its escapes; NULL if one of them is none of ours. */
static const char *
value_take(struct arena *arena, struct slice escaped)
{
	char *value = arena_new(arena, escaped.size + 1);
	size_t size = 0;

	for (size_t i = 0; i < escaped.size; i++) {
		char c = (char)escaped.data[i];

		if (c == '\0')
			return NULL;
		if (c == '\\') {
			if (++i == escaped.size)
				return NULL;
			c = (char)escaped.data[i];
			if (c != 'n' && c != '\\')
				return NULL;
			if (c == 'n')
				c = '\n';
		}
		value[size++] = c;
	}
	value[size] = '\0';
	return value;
}

static const char *
value_find(const struct settings *settings, const char *key)
{
	for (size_t i = 0; i < settings->count; i++) {
		if (strcmp(settings->list[i].key, key) == 0)
			return settings->list[i].value;
	}
	return NULL;
}

static enum status
line_parse(struct settings *settings, struct slice line, struct error *err)
{
	struct setting *setting = &settings->list[settings->count];
	struct slice value = line;
	struct slice key;

	if (!text_cut(&value, '=', &key) || !key_is_valid(key) ||
	    settings->count == SETTINGS_COUNT_MAX)
		return error_set(err, STATUS_INVALID, "setting %zu: no key",
		    settings->count + 1);
	setting->key = value_take(&settings->arena, key);
	setting->value = value_take(&settings->arena, value);
	if (setting->value == NULL)
		return error_set(
		    err, STATUS_INVALID, "setting %s: bad value", setting->key);
	if (value_find(settings, setting->key) != NULL)
		return error_set(err, STATUS_INVALID, "setting %s: given twice",
		    setting->key);
	settings->count++;
	return STATUS_OK;
}

enum status
settings_parse(struct slice text, struct settings **out, struct error *err)
{
	struct settings *settings = mem_new(sizeof(*settings));

	*out = NULL;
	while (text.size > 0) {
		struct slice line;

		if (!text_cut(&text, '\n', &line)) {
			error_set(err, STATUS_INVALID, "truncated settings");
			goto fail;
		}
		if (line_parse(settings, line, err) != STATUS_OK)
			goto fail;
	}
	for (enum config_key key = 0; key < DERIVED_KEY_END; key++)
		if (key != CONFIG_KEY_COUNT)
			settings->values[key] =
			    value_find(settings, names[key]);
	*out = settings;
	return STATUS_OK;
fail:
	settings_close(settings);
	return err->code;
}

static const char *
require(const char *value, const char *name)
{
	if (value == NULL)
		check_failed(name, "settings: this key is missing", 0);
	return value;
}

static uint64_t
require_u64(const char *value, const char *name)
{
	char *end;
	uint64_t number;

	errno = 0;
	number = strtoull(require(value, name), &end, 10);
	if (!isdigit((unsigned char)*value) || *end != '\0' || errno != 0)
		check_failed(name, "settings: the value is not a number", 0);
	return number;
}

bool
settings_has(const struct settings *settings, enum config_key key)
{
	return settings->values[key] != NULL;
}

const char *
settings_string(const struct settings *settings, enum config_key key)
{
	return require(settings->values[key], names[key]);
}

uint64_t
settings_u64(const struct settings *settings, enum config_key key)
{
	return require_u64(settings->values[key], names[key]);
}

const char *
settings_string_or(
    const struct settings *settings, enum config_key key, const char *absent)
{
	return settings_has(settings, key) ? settings->values[key] : absent;
}

uint64_t
settings_u64_or(
    const struct settings *settings, enum config_key key, uint64_t absent)
{
	if (!settings_has(settings, key))
		return absent;
	return settings_u64(settings, key);
}

bool
settings_is(
    const struct settings *settings, enum config_key key, const char *word)
{
	return settings_has(settings, key) &&
	    strcmp(settings->values[key], word) == 0;
}

bool
settings_has_named(const struct settings *settings, const char *name)
{
	return value_find(settings, name) != NULL;
}

const char *
settings_named_string(const struct settings *settings, const char *name)
{
	return require(value_find(settings, name), name);
}

uint64_t
settings_named_u64(const struct settings *settings, const char *name)
{
	return require_u64(value_find(settings, name), name);
}

void
settings_close(struct settings *settings)
{
	if (settings == NULL)
		return;
	arena_deinit(&settings->arena);
	mem_free(settings);
}
