#include "common/protocols/search/redisearch_rdb.h"

#include "common/base/text.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/definition.h"
#include "common/protocols/search/index_script.h"

/* The encodings in which the layout changed. */
#define ENCODING_FIRST 21
#define ENCODING_COORDINATES 23 /* of a GEOSHAPE */
#define ENCODING_INDEXALL 24
#define ENCODING_SVS 25 /* vectors lost their capacity, and gained EPSILON */
#define ENCODING_RERANK 27 /* of HNSW, like the next one */
#define ENCODING_QUANTIZATION 28
#define ENCODING_LAST 29

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* The numbers below are RediSearch's. */
enum saved_index_flag {
	SAVED_OFFSETS = 0x1,
	SAVED_FIELD_MASKS = 0x2,
	SAVED_STOP_WORDS = 0x8,
	SAVED_FREQUENCIES = 0x10,
	SAVED_BYTE_OFFSETS = 0x40,
	SAVED_WIDE_SCHEMA = 0x80,
	SAVED_SYNONYMS = 0x100,
	SAVED_TEMPORARY = 0x200,
};

enum saved_type {
	SAVED_TEXT = 0x1,
	SAVED_NUMERIC = 0x2,
	SAVED_GEO = 0x4,
	SAVED_TAG = 0x8,
	SAVED_VECTOR = 0x10,
	SAVED_GEOSHAPE = 0x20,
};

enum saved_algorithm {
	SAVED_FLAT,
	SAVED_HNSW,
	SAVED_TIERED,
	SAVED_SVS
};

#define SAVED_CASESENSITIVE 0x1
#define SAVED_SVS_INTEGERS 9 /* between its threshold and its EPSILON */

/* By bit. The two without a word are not options of FT.CREATE. */
static const char *const field_options[] = {"SORTABLE", "NOSTEM", "NOINDEX",
    "PHONETIC", NULL, "UNF", "WITHSUFFIXTRIE", NULL, "INDEXEMPTY",
    "INDEXMISSING"};
static const char *const vector_types[] = {
    "FLOAT32", "FLOAT64", "BFLOAT16", "FLOAT16", "INT8", "UINT8"};
static const char *const metrics[] = {"L2", "IP", "COSINE"};
static const char *const languages[] = {"english", "arabic", "basque",
    "catalan", "chinese", "danish", "dutch", "finnish", "french", "german",
    "greek", "hindi", "hungarian", "italian", "indonesian", "irish",
    "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "russian",
    "spanish", "swedish", "tamil", "turkish", "armenian", "serbian", "yiddish",
    "tagalog", "malay"};

struct decoder {
	struct rdb_module_reader *parts;
	struct buffer text; /* the last string */
	/* Of the current index. */
	struct buffer name;
	struct command_words create;
	struct command_words schema;
	struct buffer script;
};

static uint64_t
take_integer(struct decoder *decoder)
{
	return rdb_module_take_integer(decoder->parts);
}

static void
skip_integers(struct decoder *decoder, unsigned count)
{
	while (count-- > 0)
		(void)take_integer(decoder);
}

/* Counts down, and ends a loop whose count is corrupt. */
static bool
has_next(const struct decoder *decoder, uint64_t *count)
{
	return !decoder->parts->has_failed && (*count)-- > 0;
}

/* The result is borrowed until the next string. */
static struct slice
take_bytes(struct decoder *decoder)
{
	rdb_module_take_string(
	    decoder->parts, DEFINITION_BYTES_MAX, &decoder->text);
	return buffer_slice(&decoder->text);
}

/* The same, without the NUL with which most strings are saved. */
static struct slice
take_string(struct decoder *decoder)
{
	struct slice text = take_bytes(decoder);

	text.size -= text.size > 0 && text.data[text.size - 1] == '\0';
	return text;
}

/* An unknown number stays a number, which FT.CREATE refuses. */
static void
copy_choice(struct decoder *decoder, const char *option,
    const char *const *names, size_t count, struct command_words *out)
{
	uint64_t number = take_integer(decoder);

	command_words_add_string(out, option);
	if (number < count)
		command_words_add_string(out, names[number]);
	else
		command_words_add_number(out, (double)number);
}

static void
copy_integer(
    struct decoder *decoder, const char *option, struct command_words *out)
{
	command_words_add_string(out, option);
	command_words_add_number(out, (double)take_integer(decoder));
}

static void
copy_list(struct decoder *decoder, const char *option,
    struct slice (*take)(struct decoder *decoder))
{
	uint64_t count = take_integer(decoder);

	command_words_add_string(&decoder->create, option);
	command_words_add_number(&decoder->create, (double)count);
	while (has_next(decoder, &count))
		command_words_add(&decoder->create, take(decoder));
}

static void
read_vector_options(struct decoder *decoder, bool is_hnsw)
{
	bool has_capacity = decoder->parts->encoding < ENCODING_SVS;
	struct command_words options = {0};

	copy_choice(
	    decoder, "TYPE", vector_types, COUNT_OF(vector_types), &options);
	copy_integer(decoder, "DIM", &options);
	copy_choice(
	    decoder, "DISTANCE_METRIC", metrics, COUNT_OF(metrics), &options);
	/* Whether a path yields several vectors; the capacity; FLAT's block. */
	skip_integers(decoder, !has_capacity ? 1 : is_hnsw ? 2 : 3);
	if (is_hnsw) {
		copy_integer(decoder, "M", &options);
		copy_integer(decoder, "EF_CONSTRUCTION", &options);
		copy_integer(decoder, "EF_RUNTIME", &options);
	}
	if (is_hnsw && !has_capacity)
		(void)rdb_module_take_double(decoder->parts);
	/* These only trade the accuracy of a search for memory or speed. */
	if (is_hnsw && decoder->parts->encoding >= ENCODING_QUANTIZATION)
		skip_integers(decoder, 2);
	if (is_hnsw && decoder->parts->encoding >= ENCODING_RERANK)
		skip_integers(decoder, 1);
	command_words_add_string(&decoder->schema, is_hnsw ? "HNSW" : "FLAT");
	command_words_add_number(&decoder->schema, (double)options.count);
	command_words_join(&decoder->schema, &options);
}

static void
read_vector(struct decoder *decoder)
{
	uint64_t algorithm;

	skip_integers(decoder, 1); /* the size of a vector */
	algorithm = take_integer(decoder);
	if (algorithm == SAVED_TIERED) {
		algorithm = take_integer(decoder);
		skip_integers(decoder, 1); /* a threshold */
	}
	if (algorithm == SAVED_SVS) {
		skip_integers(decoder, SAVED_SVS_INTEGERS);
		(void)rdb_module_take_double(decoder->parts);
		command_words_add_string(&decoder->schema, "SVS-VAMANA");
	} else if (algorithm == SAVED_FLAT || algorithm == SAVED_HNSW) {
		read_vector_options(decoder, algorithm == SAVED_HNSW);
	} else {
		decoder->parts->has_failed = true;
	}
}

static void
read_field_type(struct decoder *decoder, uint64_t type)
{
	struct command_words *out = &decoder->schema;

	if (type == SAVED_TEXT) {
		skip_integers(decoder, 1); /* its bit in a field mask */
		command_words_add_string(out, "TEXT");
		command_words_add_string(out, "WEIGHT");
		command_words_add_number(
		    out, rdb_module_take_double(decoder->parts));
	} else if (type == SAVED_TAG) {
		uint64_t flags = take_integer(decoder);

		command_words_add_string(out, "TAG");
		command_words_add_string(out, "SEPARATOR");
		command_words_add(out, take_string(decoder));
		if ((flags & SAVED_CASESENSITIVE) != 0)
			command_words_add_string(out, "CASESENSITIVE");
	} else if (type == SAVED_VECTOR) {
		command_words_add_string(out, "VECTOR");
		read_vector(decoder);
	} else if (type == SAVED_GEOSHAPE) {
		if (decoder->parts->encoding >= ENCODING_COORDINATES)
			skip_integers(decoder, 1);
		command_words_add_string(out, "GEOSHAPE");
	} else if (type == SAVED_NUMERIC || type == SAVED_GEO) {
		command_words_add_string(
		    out, type == SAVED_GEO ? "GEO" : "NUMERIC");
	} else {
		decoder->parts->has_failed = true;
	}
}

static void
read_field(struct decoder *decoder)
{
	struct command_words name = {0};
	uint64_t options;
	uint64_t type;

	command_words_add(&name, take_string(decoder));
	if (take_integer(decoder) != 0) {
		command_words_add(&decoder->schema, take_string(decoder));
		command_words_add_string(&decoder->schema, "AS");
	}
	command_words_join(&decoder->schema, &name);
	type = take_integer(decoder);
	options = take_integer(decoder);
	skip_integers(decoder, 1); /* its position among the sortable fields */
	read_field_type(decoder, type);
	for (unsigned bit = 0; bit < COUNT_OF(field_options); bit++)
		if ((options >> bit & 1) != 0 && field_options[bit] != NULL)
			command_words_add_string(
			    &decoder->schema, field_options[bit]);
}

static void
read_rule(struct decoder *decoder)
{
	static const char *const optional[] = {
	    "FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD"};
	struct command_words *out = &decoder->create;

	command_words_add_string(out, "ON");
	command_words_add(out, take_string(decoder));
	copy_list(decoder, "PREFIX", take_string);
	for (size_t i = 0; i < COUNT_OF(optional); i++) {
		if (take_integer(decoder) == 0)
			continue;
		command_words_add_string(out, optional[i]);
		command_words_add(out, take_string(decoder));
	}
	command_words_add_string(out, "SCORE");
	command_words_add_number(out, rdb_module_take_double(decoder->parts));
	copy_choice(decoder, "LANGUAGE", languages, COUNT_OF(languages), out);
	/* INDEXALL changes no result. */
	if (decoder->parts->encoding >= ENCODING_INDEXALL)
		skip_integers(decoder, 1);
}

static void
add_index_options(uint64_t flags, struct command_words *out)
{
	if ((flags & SAVED_FREQUENCIES) == 0)
		command_words_add_string(out, "NOFREQS");
	if ((flags & SAVED_FIELD_MASKS) == 0)
		command_words_add_string(out, "NOFIELDS");
	if ((flags & SAVED_OFFSETS) == 0)
		command_words_add_string(out, "NOOFFSETS");
	if ((flags & SAVED_BYTE_OFFSETS) == 0)
		command_words_add_string(out, "NOHL");
	if ((flags & SAVED_WIDE_SCHEMA) != 0)
		command_words_add_string(out, "MAXTEXTFIELDS");
	if ((flags & SAVED_TEMPORARY) != 0)
		command_words_add_string(out, "TEMPORARY");
}

/* Returns true if there are any. */
static bool
skip_synonyms(struct decoder *decoder)
{
	uint64_t terms = take_integer(decoder);
	bool has_terms = terms > 0;

	while (has_next(decoder, &terms)) {
		uint64_t groups;

		(void)take_bytes(decoder);
		groups = take_integer(decoder);
		while (has_next(decoder, &groups))
			(void)take_bytes(decoder);
	}
	return has_terms;
}

static enum status
check_script(struct slice bytes, struct error *err)
{
	struct index_script script;
	struct buffer stored = {0};
	struct arena memory = {0};
	enum status status = index_script_parse(bytes, &memory, &script, err);

	if (status == STATUS_OK)
		status = index_command_define(script.commands, &stored, err);
	buffer_deinit(&stored);
	arena_deinit(&memory);
	return status;
}

/* Fills decoder->script. Returns an error if a node would not accept it. */
static enum status
read_index(struct decoder *decoder, struct error *err)
{
	bool has_synonyms;
	uint64_t flags;
	uint64_t count;

	buffer_replace(&decoder->name, take_string(decoder));
	command_words_add_string(&decoder->create, "FT.CREATE");
	command_words_add(&decoder->create, buffer_slice(&decoder->name));
	flags = take_integer(decoder);
	count = take_integer(decoder);
	while (has_next(decoder, &count))
		read_field(decoder);
	read_rule(decoder);
	add_index_options(flags, &decoder->create);
	if ((flags & SAVED_STOP_WORDS) != 0)
		copy_list(decoder, "STOPWORDS", take_bytes);
	has_synonyms = (flags & SAVED_SYNONYMS) != 0 && skip_synonyms(decoder);
	skip_integers(decoder, 1); /* the timeout of TEMPORARY */
	command_words_add_string(&decoder->create, "SCHEMA");
	command_words_join(&decoder->create, &decoder->schema);
	buffer_clear(&decoder->script, SIZE_MAX);
	command_words_finish(&decoder->create, &decoder->script);
	count = take_integer(decoder);
	while (has_next(decoder, &count))
		index_script_add_alias(&decoder->script, take_string(decoder),
		    buffer_slice(&decoder->name));
	if (has_synonyms)
		return error_set(
		    err, STATUS_INVALID, "synonyms are not supported");
	return check_script(buffer_slice(&decoder->script), err);
}

static void
count_loss(struct redisearch_losses *losses, const struct error *err)
{
	if (losses->count++ == 0)
		losses->first = *err;
}

void
redisearch_rdb_read(struct rdb_module_reader *parts, struct index_list *out,
    struct redisearch_losses *losses)
{
	struct decoder decoder = {.parts = parts};
	uint64_t count = take_integer(&decoder);
	struct error err;

	/* RediSearch 2 saves its count of indexes even if it is zero. */
	parts->has_failed |= count > 0 &&
	    (parts->encoding < ENCODING_FIRST ||
		parts->encoding > ENCODING_LAST);
	while (has_next(&decoder, &count)) {
		enum status status = read_index(&decoder, &err);
		struct slice name = buffer_slice(&decoder.name);

		if (parts->has_failed)
			break;
		if (status == STATUS_OK) {
			index_list_add(out,
			    &(struct listed_index){.is_module_data = true,
				.name = name,
				.script = buffer_slice(&decoder.script)});
			continue;
		}
		error_wrap(&err, "the search index %.*s",
		    TEXT_SHOWN(name, ARGUMENT_SHOWN_BYTES));
		count_loss(losses, &err);
	}
	if (!rdb_module_is_complete(parts)) {
		error_set(&err, STATUS_INVALID,
		    "search indexes in RediSearch's encoding %u cannot be read",
		    parts->encoding);
		count_loss(losses, &err);
	}
	buffer_deinit(&decoder.text);
	buffer_deinit(&decoder.name);
	buffer_deinit(&decoder.script);
}
