#include "config/config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/nearest.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "config/place.h"
#include "config/spelling.h"

#define COMMENT_COLUMN 34

static enum status
check_bounds(const struct schema_key *schema, const char *text, uint64_t number,
    struct error *err)
{
	char range[SCHEMA_RANGE_BYTES_MAX];

	if (number >= schema->least && number <= schema->most)
		return STATUS_OK;
	schema_format_range(schema, range);
	return error_set(err, STATUS_INVALID,
	    "%.60s is out of range; it must be %s", text, range);
}

static enum status
check_text(const struct schema_key *schema, const char *text, struct error *err)
{
	size_t size = strlen(text);

	for (size_t i = 0; i < size; i++) {
		if ((unsigned char)text[i] < ' ')
			return error_set(err, STATUS_INVALID,
			    "it has a control character at byte %zu", i + 1);
	}
	if (size == 0)
		return error_set(err, STATUS_INVALID, "it is empty");
	if (size > schema->most)
		return error_set(err, STATUS_INVALID,
		    "it has %zu bytes; the limit is %" PRIu64, size,
		    schema->most);
	return STATUS_OK;
}

static enum status
check_word(const struct schema_key *schema, const char *text, struct error *err)
{
	char copy[SCHEMA_NAME_BYTES_MAX];
	char best[SCHEMA_NAME_BYTES_MAX + 20] = "";
	struct slice words = slice_of_string(schema->words);
	struct nearest nearest = {.wrong = text};
	struct slice word;

	while (words.size > 0) {
		(void)text_cut(&words, ' ', &word);
		if (slice_is_word(word, text))
			return STATUS_OK;
		snprintf(copy, sizeof(copy), "%.*s", (int)word.size,
		    (const char *)word.data);
		nearest.best = NULL;
		nearest_offer(&nearest, copy);
		if (nearest.best != NULL)
			snprintf(
			    best, sizeof(best), "; did you mean \"%s\"?", copy);
	}
	return error_set(err, STATUS_INVALID, "\"%.60s\" is not one of: %s%s",
	    text, schema->words, best);
}

static enum status
parse_text(const struct schema_key *schema, const char *text, uint64_t *number,
    struct error *err)
{
	struct address address;
	const char *advice;
	const char *found = value_find_unseen(text, &advice);

	*number = 0;
	if (found != NULL)
		return error_set(err, STATUS_INVALID, "at byte %zu is %s",
		    (size_t)(found - text) + 1, advice);
	if (schema->type != CONFIG_TYPE_WORD && schema->words[0] != '\0' &&
	    strcasecmp(text, schema->words) == 0)
		return STATUS_OK;
	switch (schema->type) {
	case CONFIG_TYPE_TEXT:
	case CONFIG_TYPE_LIST:
		return check_text(schema, text, err);
	case CONFIG_TYPE_WORD:
		return check_word(schema, text, err);
	case CONFIG_TYPE_ADDRESS:
		return value_parse_address(text, &address, err);
	case CONFIG_TYPE_SIZE:
		if (value_parse_size(text, number, err) != STATUS_OK)
			return err->code;
		break;
	case CONFIG_TYPE_DURATION:
		if (value_parse_duration(text, number, err) != STATUS_OK)
			return err->code;
		break;
	case CONFIG_TYPE_COUNT:
		if (value_parse_count(text, number, err) != STATUS_OK)
			return schema->words[0] == '\0'
			    ? err->code
			    : error_set(err, STATUS_INVALID,
				  "\"%.60s\" is not a number; use only digits, "
				  "or %s",
				  text, schema->words);
		break;
	}
	return check_bounds(schema, text, *number, err);
}

void
config_init(struct config *config)
{
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		enum config_key key = (enum config_key)i;
		struct error err;

		config->values[i] = (struct config_value){0};
		CHECK(config_set(config, key, schema_key(key)->fallback,
			  CONFIG_FROM_DEFAULT, "default", &err) == STATUS_OK);
	}
}

void
config_deinit(struct config *config)
{
	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		mem_free(config->values[i].text);
		config->values[i].text = NULL;
	}
}

/* "ALWAYS" and "None" mean the words that the schema has for them. */
static void
spell_word(const struct schema_key *schema, char *text)
{
	bool is_word = schema->type == CONFIG_TYPE_WORD ||
	    (isalpha((unsigned char)schema->fallback[0]) &&
		strcasecmp(text, schema->fallback) == 0);

	for (; is_word && *text != '\0'; text++)
		*text = (char)tolower((unsigned char)*text);
}

/*
 * A copy without the blanks around it. A path may end in one; in a line's end,
 * which files from Windows leave in variables, nothing does.
 */
static char *
trim(const struct schema_key *schema, const char *text)
{
	const char *blanks =
	    schema->type == CONFIG_TYPE_TEXT ? "\r\n" : " \t\r\n";
	char *copy = mem_dup_string(text + strspn(text, blanks));
	size_t size = strlen(copy);

	while (size > 0 && strchr(blanks, copy[size - 1]) != NULL)
		copy[--size] = '\0';
	return copy;
}

/* Returns a trimmed copy, in the schema's own spelling. */
static char *
copy_normalized(enum config_key key, const char *text)
{
	char memory[VALUE_TEXT_BYTES_MAX];
	char *trimmed = trim(schema_key(key), text);
	char *copy = mem_dup_string(spelling_normalize(key, trimmed, memory));

	mem_free(trimmed);
	return copy;
}

enum status
config_set(struct config *config, enum config_key key, const char *text,
    enum config_origin origin, const char *place, struct error *err)
{
	const struct schema_key *schema = schema_key(key);
	struct config_value *value = &config->values[key];
	char *own = copy_normalized(key, text);
	uint64_t number;

	if (parse_text(schema, own, &number, err) != STATUS_OK) {
		char name[CONFIG_NAME_BYTES_MAX];

		mem_free(own);
		/* A flag and a variable say themselves which setting it is. */
		if (origin != CONFIG_FROM_FILE)
			return place_prepend(err, place);
		snprintf(name, sizeof(name), "%s: %s", place, schema->path);
		return place_prepend(err, name);
	}
	/* The order of the calls need not be that of precedence. */
	if (origin < value->origin) {
		mem_free(own);
		return STATUS_OK;
	}
	spell_word(schema, own);
	mem_free(value->text);
	value->text = own;
	value->number = number;
	value->origin = origin;
	snprintf(value->place, sizeof(value->place), "%s", place);
	return STATUS_OK;
}

void
config_imply_users(struct config *config)
{
	struct config_value *access = &config->values[CONFIG_ACCESS];
	const struct config_value *password = &config->values[CONFIG_PASSWORD];

	if (config_is(config, CONFIG_PASSWORD, "none"))
		password = &config->values[CONFIG_PASSWORD_FILE];
	if (strcmp(password->text, "none") == 0 ||
	    access->origin > password->origin)
		return;
	mem_free(access->text);
	*access = *password;
	access->text = mem_dup_string("users");
}

bool
config_sets_password(const struct config *config)
{
	return !config_is(config, CONFIG_PASSWORD, "none") ||
	    !config_is(config, CONFIG_PASSWORD_FILE, "none");
}

bool
config_has_password(const struct config *config)
{
	return config_is(config, CONFIG_ACCESS, "users") &&
	    config_sets_password(config);
}

void
config_copy(
    struct config *config, const struct config *from, enum config_key key)
{
	struct config_value *value = &config->values[key];

	mem_free(value->text);
	*value = from->values[key];
	value->text = mem_dup_string(value->text);
}

void
config_name(const struct config *config, enum config_key key,
    char out[CONFIG_NAME_BYTES_MAX])
{
	const struct config_value *value = &config->values[key];
	const struct schema_key *schema = schema_key(key);
	size_t size = CONFIG_NAME_BYTES_MAX;

	if (value->origin == CONFIG_FROM_FILE)
		snprintf(out, size, "%s: %s", value->place, schema->path);
	else if (value->origin != CONFIG_FROM_DEFAULT)
		snprintf(out, size, "%s", value->place);
	else if (schema->flag[0] != '\0')
		snprintf(out, size, "-%s", schema->flag);
	else
		snprintf(out, size, "%s", schema->path);
}

const char *
config_text(const struct config *config, enum config_key key)
{
	CHECK(key < CONFIG_KEY_COUNT);
	return config->values[key].text;
}

uint64_t
config_number(const struct config *config, enum config_key key)
{
	enum config_type type = schema_key(key)->type;

	CHECK(type == CONFIG_TYPE_SIZE || type == CONFIG_TYPE_DURATION ||
	    type == CONFIG_TYPE_COUNT);
	return config->values[key].number;
}

struct address
config_address(const struct config *config, enum config_key key)
{
	struct address address;
	struct error err;

	CHECK(schema_key(key)->type == CONFIG_TYPE_ADDRESS ||
	    key == CONFIG_REPLICATION_ADDR);
	CHECK(value_parse_address(config->values[key].text, &address, &err) ==
	    STATUS_OK);
	return address;
}

bool
config_is_same(
    const struct config *a, const struct config *b, enum config_key key)
{
	switch (schema_key(key)->type) {
	case CONFIG_TYPE_SIZE:
	case CONFIG_TYPE_DURATION:
	case CONFIG_TYPE_COUNT:
		return config_number(a, key) == config_number(b, key);
	default:
		return strcmp(config_text(a, key), config_text(b, key)) == 0;
	}
}

bool
config_is(const struct config *config, enum config_key key, const char *word)
{
	return strcmp(config_text(config, key), word) == 0;
}

/* Plain where YAML reads that back as this text, else in quotes. */
static void
print_scalar(struct buffer *out, const char *text)
{
	if (text[strspn(text,
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTU"
		"VWXYZ0123456789./_-")] == '\0' &&
	    text[0] != '-' && strcasecmp(text, "null") != 0) {
		buffer_printf(out, "%s", text);
		return;
	}
	buffer_append_byte(out, '"');
	for (; *text != '\0'; text++) {
		if (*text == '"' || *text == '\\')
			buffer_append_byte(out, '\\');
		buffer_append_byte(out, (uint8_t)*text);
	}
	buffer_append_byte(out, '"');
}

void
config_print(const struct config *config, struct buffer *out)
{
	static const char *const origins[] = {
	    "", "file ", "environment ", "flag "};
	struct slice section = SLICE_EMPTY;

	for (size_t i = 0; i < CONFIG_KEY_COUNT; i++) {
		const struct config_value *value = &config->values[i];
		const char *path = schema_key((enum config_key)i)->path;
		const char *point = strchr(path, '.');
		struct slice mine =
		    slice_of(path, point == NULL ? 0 : (size_t)(point - path));
		bool is_secret =
		    i == CONFIG_PASSWORD || i == CONFIG_SHARDS_PASSWORD;
		size_t start;

		if (mine.size > 0 && !slice_equal(mine, section))
			buffer_printf(out, "%.*s:\n", (int)mine.size, path);
		section = mine;
		start = buffer_size(out);
		buffer_printf(out, "%s%s: ", point == NULL ? "" : "  ",
		    point == NULL ? path : point + 1);
		print_scalar(out, is_secret ? "none" : value->text);
		while (buffer_size(out) < start + COMMENT_COLUMN)
			buffer_append_byte(out, ' ');
		buffer_printf(out, " # %s%s%s\n", origins[value->origin],
		    value->place,
		    is_secret && strcmp(value->text, "none") != 0
			? ", not shown"
			: "");
	}
}
