#include "kvctl/migrate/indexes/index_info.h"

#include "common/base/word.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/definition.h"
#include "common/protocols/search/index_script.h"

/* A member of the reply, and the option of FT.CREATE that sets it. */
struct member {
	const char *name;
	const char *option;
};

static const struct member rule_members[] = {{"key_type", "ON"},
    {"prefixes", "PREFIX"}, {"filter", "FILTER"},
    {"default_language", "LANGUAGE"}, {"language_field", "LANGUAGE_FIELD"},
    {"default_score", "SCORE"}, {"score_field", "SCORE_FIELD"},
    {"payload_field", "PAYLOAD_FIELD"}, {0}};
static const struct member info_members[] = {
    {"stopwords_list", "STOPWORDS"}, {0}};
static const struct member field_members[] = {
    {"WEIGHT", "WEIGHT"}, {"SEPARATOR", "SEPARATOR"}, {0}};
static const struct member vector_members[] = {{"data_type", "TYPE"},
    {"dim", "DIM"}, {"distance_metric", "DISTANCE_METRIC"}, {"M", "M"},
    {"ef_construction", "EF_CONSTRUCTION"}, {0}};

static void
add_scalar(const struct redis_reply *value, struct command_words *out)
{
	if (value->type == REDIS_REPLY_INTEGER)
		command_words_add_number(out, (double)value->integer);
	else
		command_words_add(out, value->text);
}

static void
add_elements(const struct redis_reply *array, struct command_words *out)
{
	const struct redis_reply *item = redis_reply_first(array);

	for (uint32_t i = 0; i < array->count; i++) {
		add_scalar(item, out);
		item = redis_reply_next(item);
	}
}

static void
add_members(const struct redis_reply *map, const struct member *members,
    struct command_words *out)
{
	for (; members->name != NULL; members++) {
		const struct redis_reply *value =
		    redis_reply_find(map, members->name);

		if (value->type == REDIS_REPLY_NIL)
			continue;
		command_words_add_string(out, members->option);
		if (value->type != REDIS_REPLY_ARRAY) {
			add_scalar(value, out);
			continue;
		}
		command_words_add_number(out, value->count);
		add_elements(value, out);
	}
}

/* Flags follow the pairs of names and values. Valkey gives them 0 or 1. */
static void
add_flags(const struct redis_reply *field, struct command_words *out)
{
	const struct redis_reply *item = redis_reply_first(field);
	bool is_value = false;

	for (uint32_t i = 0; i < field->count; i++) {
		const struct redis_reply *next = redis_reply_next(item);
		bool is_flag = !is_value &&
		    arguments_find_word(item->text, field_flag_names) >= 0;
		bool is_last = i + 1 == field->count;
		bool is_off = !is_last && redis_reply_is(next, "0");

		if (is_flag && !is_off)
			command_words_add(out, item->text);
		is_value = is_flag
		    ? is_off || (!is_last && redis_reply_is(next, "1"))
		    : !is_value;
		item = next;
	}
}

static void
add_field(const struct redis_reply *field, struct command_words *out)
{
	struct slice identifier = redis_reply_find(field, "identifier")->text;
	struct slice name = redis_reply_find(field, "attribute")->text;
	struct slice type = redis_reply_find(field, "type")->text;
	struct command_words vector = {0};

	command_words_add(out, identifier);
	if (!slice_equal(name, identifier)) {
		command_words_add_string(out, "AS");
		command_words_add(out, name);
	}
	command_words_add(out, type);
	if (slice_is_word(type, "VECTOR")) {
		add_members(field, vector_members, &vector);
		add_scalar(redis_reply_find(field, "algorithm"), out);
		command_words_add_number(out, (double)vector.count);
		command_words_join(out, &vector);
	}
	add_members(field, field_members, out);
	add_flags(field, out);
}

enum status
index_info_read(struct redis_client *client, struct slice name,
    struct buffer *script, struct error *err)
{
	const struct redis_reply *fields;
	const struct redis_reply *field;
	const struct redis_reply *info;
	struct command_words create = {0};
	struct slice index;

	redis_client_send_on(client, name, "FT.INFO @");
	if (redis_server_receive(client, &info, err) != STATUS_OK)
		return err->code;
	command_words_add_string(&create, "FT.CREATE");
	index = redis_reply_find(info, "index_name")->text;
	command_words_add(&create, index);
	add_members(
	    redis_reply_find(info, "index_definition"), rule_members, &create);
	add_elements(redis_reply_find(info, "index_options"), &create);
	add_members(info, info_members, &create);
	command_words_add_string(&create, "SCHEMA");
	fields = redis_reply_find(info, "attributes");
	field = redis_reply_first(fields);
	for (uint32_t i = 0; i < fields->count; i++) {
		/* Only a command's first field may be named like a flag. */
		if (i > 0 &&
		    arguments_find_word(
			redis_reply_find(field, "identifier")->text,
			field_flag_names) >= 0) {
			command_words_finish(&create, script);
			command_words_begin_alter(&create, index);
		}
		add_field(field, &create);
		field = redis_reply_next(field);
	}
	command_words_finish(&create, script);
	return STATUS_OK;
}
