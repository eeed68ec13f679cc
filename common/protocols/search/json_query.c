#include "common/protocols/search/json_query.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/codec/real.h"
#include "common/protocols/search/json_hits.h"
#include "common/protocols/search/vector_blob.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/search_message.h"

/* As in FT.SEARCH. */
#define LIMIT_DEFAULT 10

/* The other words of a command, at most. */
#define FIXED_WORDS 16

/* Each vector costs a scan of the text, and each field one of the names. */
#define VECTORS_MAX 16U
#define ADDED_NAMES_BYTES_MAX 4096U

const char *const json_query_members[] = {
    "index", "q", "params", "sort", "fields", "position", "limit", NULL};

struct builder {
	const json_t *object;
	const struct index_definition *index;
	struct slice text; /* the member q */
	struct json_query *query;
	struct buffer scratch;
	struct error *err;
};

static struct slice
text_of(const json_t *string)
{
	return slice_of(json_string_value(string), json_string_length(string));
}

/* Returns NULL for null too, which clients send for an absent value. */
static const json_t *
find_member(const struct builder *builder, const char *name)
{
	const json_t *member = json_object_get(builder->object, name);

	return json_is_null(member) ? NULL : member;
}

static bool
refuse_member(struct builder *builder, const char *name, const char *expected)
{
	(void)error_set(
	    builder->err, STATUS_INVALID, "\"%s\" must be %s", name, expected);
	return false;
}

static void
add_word(struct builder *builder, struct slice word)
{
	builder->query->words[builder->query->count++] = word;
}

static void
add_keyword(struct builder *builder, const char *keyword)
{
	add_word(builder, slice_of_string(keyword));
}

/* Adds the scratch buffer as a word, and empties it. */
static void
add_scratch(struct builder *builder)
{
	add_word(builder,
	    arena_dup(
		&builder->query->memory, buffer_slice(&builder->scratch)));
	buffer_clear(&builder->scratch, SIZE_MAX);
}

static void
add_integer(struct builder *builder, int64_t number)
{
	buffer_printf(&builder->scratch, "%" PRId64, number);
	add_scratch(builder);
}

static bool
is_name_byte(uint8_t byte)
{
	return isalnum(byte) || byte == '_' || byte >= 0x80;
}

/*
 * Consumes the next name of a query into the scratch buffer, without its
 * escapes. Returns the byte before it, such as '@' or '$'; 0 at the end.
 */
static uint8_t
consume_name(struct slice *text, struct buffer *name)
{
	uint8_t before = ' ';

	buffer_clear(name, SIZE_MAX);
	for (; text->size > 0; *text = text_behind(*text, 1)) {
		bool is_escape = text->data[0] == '\\' && text->size > 1;

		if (is_escape)
			*text = text_behind(*text, 1);
		if (is_escape || is_name_byte(text->data[0]))
			buffer_append_byte(name, text->data[0]);
		else if (buffer_size(name) > 0)
			break;
		else
			before = text->data[0] != 0 ? text->data[0] : ' ';
	}
	return buffer_size(name) > 0 ? before : 0;
}

/* In KNN and in VECTOR_RANGE, the last field before a vector is its field. */
static enum vector_type
find_vector_type(struct builder *builder, struct slice parameter)
{
	struct buffer *name = &builder->scratch;
	struct slice text = builder->text;
	const struct index_field *field;
	struct buffer field_name = {0};
	uint8_t sign;

	while ((sign = consume_name(&text, name)) != 0 &&
	    (sign != '$' || !slice_equal(buffer_slice(name), parameter)))
		if (sign == '@')
			buffer_replace(&field_name, buffer_slice(name));
	field =
	    definition_find_field(builder->index, buffer_slice(&field_name));
	buffer_deinit(&field_name);
	buffer_clear(name, SIZE_MAX);
	return sign != 0 && field != NULL && field->type == FIELD_VECTOR
	    ? field->vector.type
	    : VECTOR_FLOAT32;
}

static bool
add_vector(struct builder *builder, struct slice name, const json_t *numbers)
{
	enum vector_type type = find_vector_type(builder, name);

	if (vector_blob_append(&builder->scratch, numbers, type)) {
		add_scratch(builder);
		return true;
	}
	(void)error_set(builder->err, STATUS_INVALID,
	    "the parameter \"%.*s\" must be an array of numbers that %s can "
	    "hold",
	    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES), vector_type_names[type]);
	return false;
}

static bool
add_parameter(struct builder *builder, struct slice name, const json_t *value)
{
	add_word(builder, name);
	if (json_is_array(value))
		return add_vector(builder, name, value);
	if (json_is_string(value)) {
		add_word(builder, text_of(value));
	} else if (json_is_boolean(value)) {
		add_keyword(builder, json_is_true(value) ? "true" : "false");
	} else if (json_is_integer(value)) {
		add_integer(builder, json_integer_value(value));
	} else if (json_is_real(value)) {
		char text[REAL_BYTES_MAX];

		buffer_append(&builder->scratch, text,
		    real_format(json_real_value(value), text));
		add_scratch(builder);
	} else {
		return refuse_member(builder, "params",
		    "an object of strings, numbers, booleans and vectors");
	}
	return true;
}

static bool
add_parameters(struct builder *builder)
{
	json_t *parameters = (json_t *)find_member(builder, "params");
	unsigned vector_count = 0;
	const char *name;
	json_t *value;

	if (parameters != NULL && !json_is_object(parameters))
		return refuse_member(builder, "params", "an object");
	if (json_object_size(parameters) == 0)
		return true;
	add_keyword(builder, "PARAMS");
	add_integer(builder, 2 * (int64_t)json_object_size(parameters));
	json_object_foreach(parameters, name, value)
	{
		if (json_is_array(value) && ++vector_count > VECTORS_MAX)
			return refuse_member(builder, "params",
			    "an object with at most 16 vectors");
		if (!add_parameter(builder, slice_of_string(name), value))
			return false;
	}
	return true;
}

static void
note_added_name(struct builder *builder, struct slice name)
{
	varint_sized_append(&builder->query->format, name);
}

static bool
add_order(struct builder *builder)
{
	const json_t *sort = find_member(builder, "sort");
	const struct index_field *field;
	bool is_descending;
	struct slice name;

	if (sort == NULL)
		return true;
	if (json_string_length(sort) == 0)
		return refuse_member(builder, "sort",
		    "a field's name, after a minus for descending order");
	name = text_of(sort);
	is_descending = text_take(&name, "-");
	add_keyword(builder, "SORTBY");
	add_word(builder, name);
	add_keyword(builder, is_descending ? "DESC" : "ASC");
	/* FT.SEARCH adds the value under the field's alias. */
	field = definition_find_field(builder->index, name);
	if (field != NULL && !slice_equal(field->identifier, name))
		note_added_name(builder, name);
	return true;
}

/* FT.SEARCH returns a distance like a field of the hash. */
static void
note_distances(struct builder *builder)
{
	struct buffer *name = &builder->scratch;
	struct slice text = builder->text;
	bool has_knn = false;
	bool is_alias = false;
	uint8_t sign;

	while (buffer_size(&builder->query->format) < ADDED_NAMES_BYTES_MAX &&
	    (sign = consume_name(&text, name)) != 0) {
		struct slice word = buffer_slice(name);

		if (is_alias) {
			note_added_name(builder, word);
		} else if (has_knn && sign == '@') {
			struct buffer *format = &builder->query->format;

			varint_append(format, word.size + strlen("___score"));
			buffer_printf(format, "__");
			buffer_append_slice(format, word);
			buffer_printf(format, "_score");
		}
		has_knn |= sign == '[' && slice_is_word(word, "knn");
		is_alias = sign == '$'
		    ? slice_is_word(word, "yield_distance_as")
		    : has_knn && slice_is_word(word, "as");
	}
}

static bool
add_fields(struct builder *builder)
{
	const json_t *fields = find_member(builder, "fields");
	size_t count = json_array_size(fields);
	enum hits_kind kind = count > 0 ? HITS_OF_FIELDS : HITS_OF_KEYS;

	if (fields == NULL)
		kind = builder->index->is_json ? HITS_OF_DOCUMENTS
					       : HITS_OF_HASHES;
	else if (!json_is_array(fields))
		return refuse_member(builder, "fields", "an array of names");
	buffer_append_byte(&builder->query->format, (uint8_t)kind);
	if (kind == HITS_OF_KEYS)
		add_keyword(builder, "NOCONTENT");
	if (kind != HITS_OF_FIELDS)
		return true;
	add_keyword(builder, "RETURN");
	add_integer(builder, (int64_t)count);
	for (size_t i = 0; i < count; i++) {
		if (!json_is_string(json_array_get(fields, i)))
			return refuse_member(
			    builder, "fields", "an array of names");
		add_word(builder, text_of(json_array_get(fields, i)));
	}
	return true;
}

static bool
add_bound(struct builder *builder, const char *name, int64_t standard)
{
	const json_t *bound = find_member(builder, name);

	if (bound != NULL &&
	    (!json_is_integer(bound) || json_integer_value(bound) < 0))
		return refuse_member(builder, name, "an integer of 0 or more");
	add_integer(
	    builder, bound != NULL ? json_integer_value(bound) : standard);
	return true;
}

static bool
add_all(struct builder *builder)
{
	const json_t *index = find_member(builder, "index");
	const json_t *text = find_member(builder, "q");

	if (!json_is_string(index))
		return refuse_member(builder, "index", "the name of an index");
	if (text != NULL && !json_is_string(text))
		return refuse_member(builder, "q", "a string");
	builder->text =
	    json_string_length(text) > 0 ? text_of(text) : slice_of_string("*");
	if (builder->text.size > SEARCH_QUERY_BYTES_MAX)
		return refuse_member(builder, "q", "at most 1 MiB");
	add_keyword(builder, "FT.SEARCH");
	add_word(builder, text_of(index));
	add_word(builder, builder->text);
	add_keyword(builder, "WITHSCORES");
	add_keyword(builder, "DIALECT");
	add_keyword(builder, "2");
	add_keyword(builder, "LIMIT");
	if (!add_bound(builder, "position", 0) ||
	    !add_bound(builder, "limit", LIMIT_DEFAULT) ||
	    !add_fields(builder) || !add_order(builder) ||
	    !add_parameters(builder))
		return false;
	note_distances(builder);
	return true;
}

enum status
json_query_build(const json_t *object, const struct index_definition *index,
    struct json_query *out, struct error *err)
{
	struct builder builder = {
	    .object = object, .index = index, .query = out, .err = err};
	bool is_valid;

	out->words = mem_new_array(FIXED_WORDS +
		json_array_size(json_object_get(object, "fields")) +
		2 * json_object_size(json_object_get(object, "params")),
	    sizeof(*out->words));
	is_valid = add_all(&builder);
	buffer_deinit(&builder.scratch);
	return is_valid ? STATUS_OK : err->code;
}

void
json_query_deinit(struct json_query *query)
{
	mem_free(query->words);
	buffer_deinit(&query->format);
	arena_deinit(&query->memory);
}
