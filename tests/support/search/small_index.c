#include "tests/support/search/small_index.h"

#include "common/base/check.h"
#include "common/base/text.h"
#include "workers/indexer/search/segment/segment_add.h"

struct document {
	struct named named;
	struct slice json;
	uint64_t sequence;
};

static bool
open_document(struct source *source, struct slice key, struct error *err)
{
	const struct document *document =
	    name_table_find(&((struct small_index *)source)->documents, 0, key);

	source->json = document->json;
	source->version.sequence = document->sequence;
	return true;
}

static size_t
split(struct small_index *index, struct slice text, char separator)
{
	size_t count = 0;

	while (text.size > 0 && count < SMALL_INDEX_WORDS_MAX)
		(void)text_cut(&text, separator, &index->words[count++]);
	return count;
}

bool
small_index_init(struct small_index *index, struct slice words, char separator)
{
	return small_index_init_words(
	    index, index->words, split(index, words, separator));
}

bool
small_index_init_words(
    struct small_index *index, const struct slice *words, size_t count)
{
	struct buffer stored = {0};
	struct error err;
	bool is_valid =
	    definition_append(&stored, words, count, &err) == STATUS_OK;

	if (is_valid) {
		CHECK(
		    definition_decode(
			arena_dup(&index->memory, buffer_slice(&stored)),
			&index->memory, &index->definition, &err) == STATUS_OK);
		index->source =
		    (struct source){.open = open_document, .is_json = true};
		index->query_memory.bytes_max = index->cursors.bytes_max = 1
		    << 20;
		analyzer_init(
		    &index->analyzer, languages_create(), &index->definition);
		segment_pool_init(&index->pool, "");
		index->segment = segment_create(
		    &index->pool, &(struct segment_identity){.number = 1});
	}
	buffer_deinit(&stored);
	return is_valid;
}

void
small_index_deinit(struct small_index *index)
{
	segment_release(index->segment);
	CHECK(index->pool.memory_bytes == 0);
	languages_close(index->analyzer.languages);
	analyzer_deinit(&index->analyzer);
	name_table_deinit(&index->documents);
	arena_deinit(&index->memory);
}

void
small_index_put(struct small_index *index, struct slice key, struct slice json)
{
	struct document *document = name_table_find(&index->documents, 0, key);
	struct segment_record old;
	struct error err = {0};

	if (document == NULL)
		document = name_table_add(
		    &index->documents, 0, key, sizeof(*document));
	document->json = json;
	document->sequence = index->segment->document_count + 1;
	if (segment_find_live(index->segment, key, &old, &err))
		segment_set_live(index->segment, &old, false);
	(void)open_document(&index->source, key, &err);
	segment_add(index->segment, &index->definition, &index->analyzer,
	    &index->source, key, &err);
	CHECK(err.code == STATUS_OK);
}

static uint64_t
stand_still(const struct clock *clock)
{
	return 0;
}

void
small_index_begin(struct small_index *index, const struct command_type *type,
    struct slice lines, unsigned protocol, struct search_command *out)
{
	small_index_begin_words(index, type, index->words,
	    split(index, lines, '\n'), protocol, out);
}

void
small_index_begin_words(struct small_index *index,
    const struct command_type *type, const struct slice *words, size_t count,
    unsigned protocol, struct search_command *out)
{
	static const struct clock clock = {stand_still, stand_still};

	index->request = (struct search_request){
	    .protocol = (uint8_t)protocol, .words = words, .word_count = count};
	search_command_init(out,
	    &(struct command_setup){.type = type,
		.request = &index->request,
		.definition = &index->definition,
		.analyzer = &index->analyzer,
		.source = &index->source,
		.clock = index->clock != NULL ? index->clock : &clock,
		.memory = &index->query_memory,
		.turn = index->turn,
		.scratch = &index->scratch,
		.cursors = &index->cursors});
	snapshot_take(&out->snapshot, &index->segment, 1);
}
