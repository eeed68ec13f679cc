/* FT.INFO. Old clients read by position, so the order is that of Redis. */
#include <math.h>

#include "common/protocols/resp/resp_writer.h"
#include "workers/indexer/search/command/cursors.h"
#include "workers/indexer/search/segment/segment_vectors.h"
#include "workers/indexer/index.h"
#include "workers/indexer/index_commands.h"

#define MEGABYTE 1048576.0
#define LAGGING_PROGRESS 0.99

/* A map, whose header is inserted at its end. */
struct info_map {
	struct buffer *out;
	unsigned protocol;
	size_t offset;
	size_t count;
	size_t flag_count; /* in RESP2, single words follow the pairs */
};

static struct info_map
begin_map(const struct info_map *outer)
{
	return (struct info_map){.out = outer->out,
	    .protocol = outer->protocol,
	    .offset = buffer_size(outer->out)};
}

static void
end_map(const struct info_map *map)
{
	struct buffer header = {0};

	if (map->protocol == 2)
		resp_write_array(&header, 2 * map->count + map->flag_count);
	else
		resp_write_map(&header, map->protocol, map->count);
	reply_insert(map->out, map->offset, &header);
}

/* Returns the buffer, for the value. */
static struct buffer *
add_name(struct info_map *map, const char *name)
{
	map->count++;
	resp_write_simple(map->out, name);
	return map->out;
}

static struct info_map
add_map(struct info_map *map, const char *name)
{
	(void)add_name(map, name);
	return begin_map(map);
}

static void
add_count(struct info_map *map, const char *name, uint64_t count)
{
	resp_write_integer(add_name(map, name), (int64_t)count);
}

static void
add_number(struct info_map *map, const char *name, double number)
{
	resp_write_double(add_name(map, name), map->protocol, number);
}

static void
write_flags(struct buffer *out, unsigned flags, const char *const *names)
{
	for (; flags != 0; flags &= flags - 1)
		resp_write_simple(out, names[__builtin_ctz(flags)]);
}

static void
write_vector(struct info_map *map, const struct index_field *field)
{
	const struct vector_shape *shape = &field->vector;

	resp_write_simple(
	    add_name(map, "algorithm"), shape->is_hnsw ? "HNSW" : "FLAT");
	resp_write_simple(
	    add_name(map, "data_type"), vector_type_names[shape->type]);
	add_count(map, "dim", shape->dimensions);
	resp_write_simple(add_name(map, "distance_metric"),
	    vector_metric_names[shape->metric]);
	if (!shape->is_hnsw)
		return;
	add_count(map, "M", field->hnsw_m);
	add_count(map, "ef_construction", field->hnsw_ef_construction);
	add_count(map, "ef_runtime", field->hnsw_ef_runtime);
}

static void
write_field(struct info_map map, const struct index_field *field)
{
	resp_write_bulk(add_name(&map, "identifier"), field->identifier);
	resp_write_bulk(add_name(&map, "attribute"), field->name);
	resp_write_simple(
	    add_name(&map, "type"), field_type_names[field->type]);
	if (field->type == FIELD_TEXT)
		add_number(&map, "WEIGHT", field->weight);
	else if (field->type == FIELD_TAG)
		resp_write_bulk(add_name(&map, "SEPARATOR"),
		    slice_of(&field->separator, field->separator != 0));
	else if (field->type == FIELD_VECTOR)
		write_vector(&map, field);
	map.flag_count = (size_t)__builtin_popcount(field->flags);
	if (map.protocol == 3)
		resp_write_array(add_name(&map, "flags"), map.flag_count);
	write_flags(map.out, field->flags, field_flag_names);
	end_map(&map);
}

static void
write_definition(
    struct info_map *info, const struct index_definition *definition)
{
	struct info_map map;

	resp_write_array(add_name(info, "index_options"),
	    (size_t)__builtin_popcount(definition->options));
	write_flags(info->out, definition->options, index_option_names);
	map = add_map(info, "index_definition");
	resp_write_simple(
	    add_name(&map, "key_type"), definition->is_json ? "JSON" : "HASH");
	resp_write_command(add_name(&map, "prefixes"), definition->prefixes,
	    definition->prefix_count);
	if (definition->filter.is_given)
		resp_write_bulk(
		    add_name(&map, "filter"), definition->filter.text);
	if (definition->language != 0)
		resp_write_simple(add_name(&map, "default_language"),
		    language_names[definition->language]);
	add_number(&map, "default_score", definition->score);
	end_map(&map);
	resp_write_array(add_name(info, "attributes"), definition->field_count);
	for (size_t i = 0; i < definition->field_count; i++)
		write_field(begin_map(info), &definition->fields[i]);
}

/* Clients require these figures of Redis's structures, which segments lack. */
static void
write_placeholders(struct info_map *info)
{
	static const char *const names[] = {"total_inverted_index_blocks",
	    "offset_vectors_sz_mb", "doc_table_size_mb",
	    "sortable_values_size_mb", "key_table_size_mb",
	    "records_per_doc_avg", "bytes_per_record_avg",
	    "offsets_per_term_avg", "offset_bits_per_record_avg"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		add_number(info, names[i], 0);
}

/* Returns the size of the codes of a document that has all its vectors. */
static double
code_bytes(const struct index_definition *definition)
{
	double bytes = 0;

	for (size_t i = 0; i < definition->field_count; i++)
		if (definition->fields[i].type == FIELD_VECTOR)
			bytes +=
			    segment_vector_bytes(&definition->fields[i].vector);
	return bytes;
}

static void
write_sizes(struct info_map *info, const struct index *index,
    const struct index_figures *figures)
{
	uint64_t document_count = 0;
	uint64_t word_count = 0;

	for (size_t i = 0; i < index->segment_count; i++) {
		document_count += index->segments[i]->document_count;
		word_count += index->segments[i]->word_count;
	}
	add_count(info, "num_docs", figures->documents);
	add_count(info, "max_doc_id", document_count);
	add_count(info, "num_terms", 0);
	add_count(info, "num_records", word_count);
	add_number(
	    info, "inverted_sz_mb", (double)figures->disk_bytes / MEGABYTE);
	add_number(info, "vector_index_sz_mb",
	    (double)figures->documents * code_bytes(&index->definition) /
		MEGABYTE);
	write_placeholders(info);
	add_count(info, "hash_indexing_failures", figures->failures);
	add_count(info, "indexing", figures->lag_ms > 0);
	add_number(info, "percent_indexed",
	    figures->lag_ms > 0 ? fmin(figures->progress, LAGGING_PROGRESS)
				: 1);
}

/* Returns NULL if no document has failed. */
static struct segment *
find_last_failure(const struct index *index, uint32_t *out)
{
	for (size_t i = index->segment_count; i-- > 0;) {
		struct segment *segment = index->segments[i];

		if (segment->failed_count == 0 || segment->is_damaged)
			continue;
		for (uint32_t doc = 0; doc_set_find(segment->failed, &doc);
		     doc++)
			*out = doc;
		return segment;
	}
	return NULL;
}

/* Likewise for a document with a bad value in a field that FT.ALTER added. */
static struct segment *
find_last_ignored(const struct index *index, uint32_t *out, struct error *err)
{
	static const struct entry_name name = {.kind = SEGMENT_IGNORED};
	const struct index_definition *definition = &index->definition;

	if (!definition->fields[definition->field_count - 1].is_added)
		return NULL;
	for (size_t i = index->segment_count; i-- > 0;) {
		struct segment *segment = index->segments[i];
		struct slice docs = segment->is_damaged
		    ? SLICE_EMPTY
		    : segment_get(segment, &name, err);

		while (docs.size >= POSTING_BYTES) {
			docs.size -= POSTING_BYTES;
			*out = u16_load(docs.data + docs.size);
			if (doc_set_has(segment->indexed, *out))
				return segment;
		}
	}
	return NULL;
}

static void
write_errors(struct info_map map, const struct index *index,
    const struct index_figures *figures, struct error *err)
{
	struct column keys = {.kind = SEGMENT_DOCUMENT_KEYS};
	struct slice none = slice_of_string("N/A");
	uint32_t doc = 0;
	struct segment *segment = find_last_failure(index, &doc);

	if (segment == NULL)
		segment = find_last_ignored(index, &doc, err);
	add_count(&map, "indexing failures", figures->failures);
	resp_write_bulk(add_name(&map, "last indexing error"),
	    segment != NULL
		? segment_get_numbered(segment, SEGMENT_FAILURE, 0, doc, err)
		: none);
	resp_write_bulk(add_name(&map, "last indexing error key"),
	    segment != NULL ? column_get_key(&keys, segment, doc, err) : none);
	resp_write_bulk_string(add_name(&map, "background indexing status"),
	    figures->error != NULL ? figures->error : "OK");
	end_map(&map);
	column_deinit(&keys);
}

static void
parse(struct search_command *command, struct arguments *args)
{
	/* FT.INFO answers however long the indexer was away. */
	command->query.timeout_ms = UINT64_MAX;
}

static bool
step(struct search_command *command)
{
	const struct index *index = command->setup.context;
	const struct index_definition *definition = &index->definition;
	struct index_figures figures = index_get_figures(index);
	struct info_map info = {
	    .out = &command->reply.bytes, .protocol = command->reply.protocol};
	struct info_map map;

	resp_write_bulk(add_name(&info, "index_name"), index->name);
	write_definition(&info, definition);
	write_sizes(&info, index, &figures);
	resp_write_map(add_name(&info, "gc_stats"), info.protocol, 0);
	map = add_map(&info, "cursor_stats");
	add_count(&map, "global_idle", command->setup.cursors->table.count);
	add_count(&map, "global_total", command->setup.cursors->table.count);
	end_map(&map);
	if (definition->has_own_stop_words)
		resp_write_command(add_name(&info, "stopwords_list"),
		    definition->stop_words, definition->stop_word_count);
	add_number(&info, "total_index_memory_sz_mb",
	    (double)figures.memory_bytes / MEGABYTE);
	add_count(&info, "segments", figures.segments);
	write_errors(add_map(&info, "Index Errors"), index, &figures,
	    &command->budget.error);
	end_map(&info);
	return true;
}

const struct command_type ft_info = {0, false, parse, step, NULL};
