#include "common/protocols/search/definition.h"

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/expression.h"
#include "common/protocols/search/search_message.h"

#define INDEX_DEFINITION_V1 1

const char *const field_type_names[] = {
    "TEXT", "TAG", "NUMERIC", "GEO", "VECTOR", NULL};
const char *const field_flag_names[] = {"CASESENSITIVE", "SORTABLE", "UNF",
    "NOSTEM", "NOINDEX", "WITHSUFFIXTRIE", "INDEXEMPTY", "INDEXMISSING", NULL};
const char *const index_option_names[] = {"NOFREQS", "NOFIELDS", "NOOFFSETS",
    "NOHL", "MAXTEXTFIELDS", "SKIPINITIALSCAN", NULL};
const char *const vector_type_names[] = {
    "FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8", NULL};
const char *const vector_metric_names[] = {"L2", "IP", "COSINE", NULL};
const char *const language_names[] = {"english", "chinese", "arabic",
    "armenian", "basque", "catalan", "danish", "dutch", "finnish", "french",
    "german", "greek", "hindi", "hungarian", "indonesian", "irish", "italian",
    "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "russian",
    "serbian", "spanish", "swedish", "tamil", "turkish", "yiddish", NULL};

static void
parse_prefixes(struct arguments *args, struct index_definition *out)
{
	struct arguments list = arguments_take_list(args, "PREFIX");

	if (list.count > SEARCH_PREFIXES_MAX)
		arguments_fail(args, "ERR an index has at most %u prefixes",
		    SEARCH_PREFIXES_MAX);
	for (size_t i = 0; i < list.count; i++)
		if (list.next[i].size > DATABASE_KEY_BYTES_MAX)
			arguments_fail(args,
			    "ERR a prefix has at most %u bytes",
			    DATABASE_KEY_BYTES_MAX);
	if (list.count > 0) {
		out->prefixes = list.next;
		out->prefix_count = list.count;
	}
}

static void
parse_option(struct arguments *args, struct index_definition *out)
{
	static const char *const key_types[] = {"HASH", "JSON", NULL};
	static const char *const unsupported[] = {"TEMPORARY", "LANGUAGE_FIELD",
	    "SCORE_FIELD", "PAYLOAD_FIELD", NULL};
	static const char *const switches[] = {"ENABLE", "DISABLE", NULL};
	int option = arguments_accept_any(args, index_option_names);

	if (option >= 0) {
		out->options |= 1U << option;
	} else if (arguments_accept(args, "ON")) {
		out->is_json =
		    arguments_take_choice(args, "ON", key_types) == 1;
	} else if (arguments_accept(args, "PREFIX")) {
		parse_prefixes(args, out);
	} else if (arguments_accept(args, "FILTER")) {
		out->filter.text = arguments_take(args, "FILTER");
		out->filter.is_given = out->needs_v2 = true;
	} else if (arguments_accept(args, "STOPWORDS")) {
		struct arguments list = arguments_take_list(args, "STOPWORDS");

		out->has_own_stop_words = true;
		out->stop_words = list.next;
		out->stop_word_count = list.count;
	} else if (arguments_accept(args, "LANGUAGE")) {
		out->language =
		    arguments_take_choice(args, "LANGUAGE", language_names);
		out->needs_v2 |= out->language == LANGUAGE_CHINESE;
	} else if (arguments_accept(args, "SCORE")) {
		out->score = arguments_take_number(args, "SCORE");
	} else if (arguments_accept(args, "INDEXALL")) {
		/* This speeds up `*` in Redis, and changes no result. */
		(void)arguments_take_choice(args, "INDEXALL", switches);
		out->needs_v2 = true;
	} else {
		arguments_refuse(args, unsupported);
	}
}

static void
parse_vector_hint(struct arguments *args, struct index_field *field)
{
	static const char *const hints[] = {"M", "EF_CONSTRUCTION",
	    "EF_RUNTIME", "INITIAL_CAP", "BLOCK_SIZE", "EPSILON", NULL};
	uint32_t *const reported[] = {&field->hnsw_m,
	    &field->hnsw_ef_construction, &field->hnsw_ef_runtime};
	int hint = arguments_accept_any(args, hints);

	if (hint < 0)
		arguments_refuse(args, NULL);
	else if ((size_t)hint < sizeof(reported) / sizeof(reported[0]))
		*reported[hint] = (uint32_t)arguments_take_count(
		    args, hints[hint], 0, UINT32_MAX);
	else
		(void)arguments_take_number(args, hints[hint]);
}

static void
parse_vector(struct arguments *args, struct index_field *field)
{
	static const char *const algorithms[] = {"FLAT", "HNSW", NULL};
	struct vector_shape *shape = &field->vector;
	bool has_type = false;
	bool has_metric = false;
	struct arguments list;

	shape->is_hnsw = arguments_take_choice(args, "VECTOR", algorithms) == 1;
	field->hnsw_m = 16;
	field->hnsw_ef_construction = 200;
	field->hnsw_ef_runtime = 10;
	list = arguments_take_list(args, "VECTOR");
	while (arguments_remain(&list)) {
		if (arguments_accept(&list, "TYPE")) {
			has_type = true;
			shape->type = arguments_take_choice(
			    &list, "TYPE", vector_type_names);
		} else if (arguments_accept(&list, "DIM")) {
			shape->dimensions = (unsigned)arguments_take_count(
			    &list, "DIM", 1, SEARCH_DIMENSIONS_MAX);
		} else if (arguments_accept(&list, "DISTANCE_METRIC")) {
			has_metric = true;
			shape->metric = arguments_take_choice(
			    &list, "DISTANCE_METRIC", vector_metric_names);
		} else {
			parse_vector_hint(&list, field);
		}
	}
	if (!has_type || !has_metric || shape->dimensions == 0)
		arguments_fail(args,
		    "Missing mandatory parameter: a vector needs TYPE, DIM and "
		    "DISTANCE_METRIC");
}

/* Returns true if the next argument names a field, as in `weight NUMERIC`. */
static bool
is_at_field(const struct arguments *args)
{
	const struct slice *next = args->next;

	if (args->count < 2 ||
	    (!slice_is_word(next[1], "AS") &&
		arguments_find_word(next[1], field_type_names) < 0))
		return false;
	/* In `SORTABLE text TEXT`, the field is `text`. */
	return arguments_find_word(next[0], field_flag_names) < 0 ||
	    args->count == 2;
}

/* Returns false if the field has no further option. */
static bool
parse_field_option(struct arguments *args, struct index_field *field)
{
	int flag;

	if (is_at_field(args))
		return false;
	flag = arguments_accept_any(args, field_flag_names);
	if (flag >= 0) {
		field->flags |= 1U << flag;
	} else if (field->type == FIELD_TEXT &&
	    arguments_accept(args, "WEIGHT")) {
		field->weight = arguments_take_number(args, "WEIGHT");
	} else if (field->type == FIELD_TAG &&
	    arguments_accept(args, "SEPARATOR")) {
		struct slice word = arguments_take(args, "SEPARATOR");

		if (word.size > 1)
			arguments_fail(args,
			    "Tag separator must be a single character. Got "
			    "`%.*s`",
			    TEXT_SHOWN(word, ARGUMENT_SHOWN_BYTES));
		field->separator = word.size > 0 ? word.data[0] : 0;
	} else if (arguments_accept(args, "PHONETIC")) {
		arguments_fail(args, "ERR PHONETIC is not supported");
	} else {
		return false;
	}
	return true;
}

static void
parse_field_type(struct arguments *args, struct index_field *field)
{
	int type = arguments_accept_any(args, field_type_names);

	if (type >= 0)
		field->type = (enum field_type)type;
	else if (arguments_accept(args, "GEOSHAPE"))
		arguments_fail(args, "ERR GEOSHAPE is not supported");
	else
		arguments_fail(args, "Invalid field type for field `%.*s`",
		    TEXT_SHOWN(field->name, ARGUMENT_SHOWN_BYTES));
	if (field->type == FIELD_VECTOR)
		parse_vector(args, field);
}

static void
parse_path(
    struct arguments *args, struct arena *memory, struct index_field *field)
{
	struct error cause;

	if (definition_parse_path(field, memory, &cause) != STATUS_OK)
		arguments_fail(args, "Invalid JSONPath `%.*s`: %s",
		    TEXT_SHOWN(field->identifier, ARGUMENT_SHOWN_BYTES),
		    cause.text);
	/* A member that runs 0.7.0 could not read such a definition. */
	else if (field->path.has_regex)
		arguments_fail(args,
		    "Invalid JSONPath `%.*s`: an index cannot use '=~'",
		    TEXT_SHOWN(field->identifier, ARGUMENT_SHOWN_BYTES));
}

static void
parse_field(
    struct arguments *args, struct arena *memory, struct index_definition *out)
{
	struct index_field field = {.number = (unsigned)out->field_count,
	    .separator = out->is_json ? 0 : ',',
	    .weight = 1};

	field.name = field.identifier = arguments_take(args, "SCHEMA");
	if (arguments_accept(args, "AS"))
		field.name = arguments_take(args, "AS");
	parse_field_type(args, &field);
	while (parse_field_option(args, &field))
		continue;
	if (out->is_json)
		parse_path(args, memory, &field);
	if (field.name.size > SEARCH_NAME_BYTES_MAX)
		arguments_fail(args, "ERR a field's name has at most %u bytes",
		    SEARCH_NAME_BYTES_MAX);
	if (definition_find_field(out, field.name) != NULL)
		arguments_fail(args, "Duplicate field in schema - %.*s",
		    TEXT_SHOWN(field.name, ARGUMENT_SHOWN_BYTES));
	if (out->field_count == SEARCH_FIELDS_MAX)
		arguments_fail(args, "ERR an index has at most %u fields",
		    SEARCH_FIELDS_MAX);
	out->fields = array_grow(out->fields, out->field_count, sizeof(field));
	out->fields[out->field_count++] = field;
}

static unsigned
add_filter_property(void *context, struct slice name)
{
	struct index_filter *filter = context;

	for (unsigned i = 0; i < filter->property_count; i++)
		if (slice_equal(filter->properties[i].name, name))
			return i;
	filter->properties = array_grow(filter->properties,
	    filter->property_count, sizeof(*filter->properties));
	filter->properties[filter->property_count] =
	    (struct filter_property){.name = name};
	return filter->property_count++;
}

/* A name is the schema's, or else that of a hash's field or a JSON member. */
static void
bind_filter_property(struct arguments *args, struct arena *memory,
    const struct index_definition *definition, struct filter_property *property)
{
	const struct index_field *known =
	    definition_find_field(definition, property->name);
	struct buffer path = {0};

	for (size_t i = 0; known == NULL && i < definition->field_count; i++)
		if (slice_equal(
			definition->fields[i].identifier, property->name))
			known = &definition->fields[i];
	property->is_key =
	    slice_equal(property->name, slice_of_string("__key"));
	property->field = known != NULL
	    ? *known
	    : (struct index_field){.identifier = property->name};
	if (known != NULL || property->is_key || !definition->is_json)
		return;
	if (!slice_starts_with(property->name, slice_of_string("$")))
		buffer_append_slice(&path, slice_of_string("$."));
	buffer_append_slice(&path, property->name);
	property->field.identifier = arena_dup(memory, buffer_slice(&path));
	buffer_deinit(&path);
	parse_path(args, memory, &property->field);
}

static void
parse_filter(
    struct arguments *args, struct arena *memory, struct index_definition *out)
{
	struct index_filter *filter = &out->filter;
	struct filter_property *grown;
	size_t size;

	filter->root = expression_parse(
	    filter->text, memory, add_filter_property, filter, args->err);
	grown = filter->properties;
	if (grown == NULL)
		return;
	size = filter->property_count * sizeof(*grown);
	filter->properties = memcpy(arena_new(memory, size), grown, size);
	mem_free(grown);
	for (unsigned i = 0; i < filter->property_count; i++)
		bind_filter_property(args, memory, out, &filter->properties[i]);
}

static enum status
parse_command(struct slice *stored, struct arena *memory,
    struct index_definition *out, struct error *err)
{
	const struct slice *words;
	size_t first = out->field_count;
	struct arguments args;
	size_t count;

	if (!search_words_take(stored, memory, &words, &count))
		return error_set(err, STATUS_CORRUPT,
		    "ERR the index's definition is corrupt");
	args = arguments_of(words, count, err);
	while (out->field_count == 0 && arguments_remain(&args) &&
	    !arguments_accept(&args, "SCHEMA"))
		parse_option(&args, out);
	if (args.count == 0)
		arguments_fail(
		    &args, "Fields arguments are missing after SCHEMA");
	while (arguments_remain(&args))
		parse_field(&args, memory, out);
	if (out->filter.is_given && out->filter.root == NULL)
		parse_filter(&args, memory, out);
	for (size_t i = first; first > 0 && i < out->field_count; i++)
		out->fields[i].is_added = true;
	return err->code;
}

enum status
definition_append(struct buffer *stored, const struct slice *words,
    size_t count, struct error *err)
{
	struct index_definition definition;
	struct arena memory = {0};
	size_t size = buffer_size(stored);
	enum status status;

	for (size_t i = 0; i < count; i++)
		size += 1 + words[i].size;
	if (size > DEFINITION_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "ERR the definition of an index has at most %u KiB",
		    DEFINITION_BYTES_MAX >> 10);
	if (buffer_size(stored) == 0)
		buffer_append_byte(stored, INDEX_DEFINITION_V1);
	search_words_append(stored, words, count);
	status =
	    definition_decode(buffer_slice(stored), &memory, &definition, err);
	if (status == STATUS_OK && definition.needs_v2)
		stored->data[stored->start] = INDEX_DEFINITION_V2;
	arena_deinit(&memory);
	return status;
}

enum status
definition_decode(struct slice stored, struct arena *memory,
    struct index_definition *out, struct error *err)
{
	static const struct slice all_keys = {(const uint8_t *)"", 0};
	struct index_field *grown;
	enum status status;
	uint8_t version;

	*out = (struct index_definition){
	    .prefixes = &all_keys, .prefix_count = 1, .score = 1};
	if (!u8_take(&stored, &version) ||
	    (version != INDEX_DEFINITION_V1 && version != INDEX_DEFINITION_V2))
		return error_set(err, STATUS_VERSION,
		    "ERR the index was defined by a later release");
	do
		status = parse_command(&stored, memory, out, err);
	while (status == STATUS_OK && stored.size > 0);
	grown = out->fields;
	if (grown != NULL) {
		size_t size = out->field_count * sizeof(*grown);

		out->fields = memcpy(arena_new(memory, size), grown, size);
	}
	mem_free(grown);
	return status;
}

enum status
definition_parse_path(
    struct index_field *field, struct arena *memory, struct error *err)
{
	struct slice name = field->identifier;
	struct document_path dotted;
	struct buffer text = {0};
	struct error ignored;

	if (document_path_parse(name, memory, &field->path, err) != STATUS_OK)
		return err->code;
	if (!field->path.is_legacy || !text_take(&name, "$"))
		return STATUS_OK;
	buffer_append_slice(&text, slice_of_string("$."));
	buffer_append_slice(&text, name);
	if (document_path_parse(
		buffer_slice(&text), memory, &dotted, &ignored) == STATUS_OK)
		field->path = dotted;
	buffer_deinit(&text);
	return STATUS_OK;
}

/* FT.ALTER may raise the version, which is the first byte. */
bool
definition_extends(struct slice stored, struct slice earlier)
{
	uint8_t version;

	return u8_take(&stored, &version) && u8_take(&earlier, &version) &&
	    slice_starts_with(stored, earlier);
}

void
definition_visit_earlier(struct slice stored,
    void (*visit)(void *context, struct slice earlier), void *context)
{
	struct slice rest = slice_of(stored.data + 1, stored.size - 1);
	struct buffer earlier = {0};
	struct arena memory = {0};
	const struct slice *words;
	size_t count;

	while (search_words_take(&rest, &memory, &words, &count) &&
	    rest.size > 0) {
		buffer_replace(
		    &earlier, slice_of(stored.data, stored.size - rest.size));
		for (uint8_t version = INDEX_DEFINITION_V1;
		     version <= stored.data[0]; version++) {
			earlier.data[earlier.start] = version;
			visit(context, buffer_slice(&earlier));
		}
	}
	arena_deinit(&memory);
	buffer_deinit(&earlier);
}

const struct index_field *
definition_find_field(
    const struct index_definition *definition, struct slice name)
{
	unsigned *end = definition->field_end;

	for (unsigned i = 0; i < definition->field_count; i++) {
		if (!slice_equal(definition->fields[i].name, name))
			continue;
		if (end != NULL && *end <= i)
			*end = i + 1;
		return &definition->fields[i];
	}
	return NULL;
}
