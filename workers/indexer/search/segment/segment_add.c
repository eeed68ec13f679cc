#include "workers/indexer/search/segment/segment_add.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/os/progress.h"
#include "workers/indexer/search/evaluate/document_filter.h"
#include "workers/indexer/search/segment/segment_columns.h"
#include "workers/indexer/search/segment/segment_numbers.h"
#include "workers/indexer/search/segment/segment_vectors.h"
#include "workers/indexer/search/source/field_values.h"
#include "workers/indexer/search/text/word_reader.h"
#include "workers/indexer/search/text/words.h"

/* Holds a UUID or a timestamp. Longer values are compared from the store. */
#define SORT_PREFIX_BYTES 48U
/* The distance between two values of an array, in words, as in Redis. */
#define ARRAY_GAP_WORDS 100U
/* Later gaps are of one word, so that every position fits in 24 bits. */
#define GAPS_POSITION_MAX \
	((1U << 24) - 2 * DOCUMENT_VALUES_MAX - ARRAY_GAP_WORDS)

struct addition {
	struct segment *segment; /* NULL: a trial, which only finds problems */
	const struct index_definition *definition;
	const struct analyzer *analyzer;
	struct segment_record record;
	size_t value_count;
	size_t term_bytes;
	bool has_ignored_value;
	struct buffer term;
	uint32_t position; /* continues from field to field, as in Redis */
	/* Of the current field: */
	const struct index_field *field;
	bool has_value;
	bool has_words;
	uint32_t gap; /* before the next word */
};

static const char *
count_value(struct addition *add, size_t bytes)
{
	add->term_bytes += bytes;
	if (bytes > TERM_BYTES_MAX)
		return "a word or tag has more than 65000 bytes";
	if (++add->value_count > DOCUMENT_VALUES_MAX)
		return "the document has more than 250000 words, tags and "
		       "numbers";
	return add->term_bytes > DOCUMENT_TERM_BYTES_MAX
	    ? "the document has more than 8 MiB of words and tags"
	    : NULL;
}

static void
add_posting(
    struct addition *add, enum segment_entry_kind kind, struct slice term)
{
	struct entry_name name = {kind, add->field->number, term};

	u16_store(segment_append(add->segment, &name, POSTING_BYTES),
	    (uint16_t)add->record.doc);
}

/* Lists a new word under its stem, so a segment stems each word once. */
static void
add_to_stem(struct addition *add, struct slice word)
{
	struct entry_name name = {SEGMENT_STEM, add->field->number,
	    analyzer_stem(add->analyzer, add->definition->language, word)};
	uint8_t *item;

	if (slice_equal(name.suffix, word))
		return;
	item = segment_append(
	    add->segment, &name, varint_size(word.size) + word.size);
	memcpy(item + varint_store(item, word.size), word.data, word.size);
}

static const char *
add_word(struct addition *add, struct slice word)
{
	struct entry_name name = {SEGMENT_TERM, add->field->number, word};
	const char *problem = count_value(add, word.size);
	struct map_entry *entry;
	uint8_t *item;

	if (problem != NULL || add->segment == NULL)
		return problem;
	entry =
	    entry_map_extend(&add->segment->entries, &name, OCCURRENCE_BYTES);
	item = entry->data + entry->size - OCCURRENCE_BYTES;
	add->position += add->gap;
	add->gap = 0;
	add->has_words = true;
	u32_store(item + 1, add->position++ << 8);
	u16_store(item, (uint16_t)add->record.doc);
	add->record.word_count++;
	if (entry->size == OCCURRENCE_BYTES &&
	    (add->field->flags & FIELD_NOSTEM) == 0)
		add_to_stem(add, word);
	return NULL;
}

static const char *
add_some_words(struct addition *add, struct word_reader *reader)
{
	struct entry_name names[ENTRY_PREFETCH_MAX];
	size_t ends[ENTRY_PREFETCH_MAX + 1] = {0};
	struct word words[ENTRY_PREFETCH_MAX];
	const char *problem = NULL;
	size_t count = 0;

	buffer_clear(&add->term, SIZE_MAX);
	while (count < ENTRY_PREFETCH_MAX &&
	    word_reader_next(reader, &add->term, &words[count]))
		ends[++count] = buffer_size(&add->term);
	if (count == 0)
		return NULL;
	for (size_t i = 0; i < count; i++)
		names[i] = (struct entry_name){SEGMENT_TERM, add->field->number,
		    slice_of(buffer_slice(&add->term).data + ends[i],
			ends[i + 1] - ends[i])};
	if (add->segment != NULL)
		entry_map_prefetch(&add->segment->entries, names, count);
	for (size_t i = 0; i < count && problem == NULL; i++)
		if (!words[i].is_stop_word)
			problem = add_word(add, names[i].suffix);
	progress_report();
	return problem;
}

static const char *
add_text(struct addition *add, struct slice text)
{
	struct word_reader reader = {.analyzer = add->analyzer, .rest = text};
	const char *problem = NULL;

	add->gap = add->position < GAPS_POSITION_MAX ? ARRAY_GAP_WORDS : 1;
	if (!add->has_words)
		add->gap = 0;
	if (text.size == 0 && (add->field->flags & FIELD_INDEXEMPTY) != 0)
		return add_word(add, text);
	while (problem == NULL && reader.rest.size > 0)
		problem = add_some_words(add, &reader);
	return problem;
}

static const char *
add_tag(struct addition *add, struct slice tag)
{
	const char *problem;

	if (tag.size == 0 && (add->field->flags & FIELD_INDEXEMPTY) == 0)
		return NULL;
	if ((add->field->flags & FIELD_CASESENSITIVE) == 0 &&
	    tag.size <= TERM_BYTES_MAX) {
		buffer_clear(&add->term, SIZE_MAX);
		words_fold(tag, &add->term);
		tag = buffer_slice(&add->term);
	}
	problem = count_value(add, tag.size);
	if (problem == NULL && add->segment != NULL)
		add_posting(add, SEGMENT_TERM, tag);
	return problem;
}

static const char *
add_tags(struct addition *add, struct slice text)
{
	const char *problem = NULL;
	bool has_more = true;

	if (add->field->separator == 0)
		return add_tag(add, text);
	while (has_more && problem == NULL) {
		struct slice tag;

		has_more = text_cut(&text, (char)add->field->separator, &tag);
		problem = add_tag(add, words_trim(tag));
	}
	return problem;
}

static const char *
add_number(struct addition *add, struct slice text, bool is_first)
{
	unsigned field = add->field->number;
	double number;

	if (!field_parse_number(words_trim(text), &number))
		return "the value is not a number";
	if (add->segment == NULL)
		return count_value(add, 0);
	if (is_first)
		column_add_integer(add->segment, SEGMENT_NUMBER_COLUMN, field,
		    number_to_order(number));
	else
		segment_note_several_numbers(add->segment, field);
	if ((add->field->flags & FIELD_NOINDEX) == 0)
		segment_add_number(
		    add->segment, field, number_to_order(number));
	return count_value(add, 0);
}

static const char *
add_point(struct addition *add, struct slice text)
{
	struct geo_point point;

	if (!field_parse_point(text, &point) || !point_is_valid(point))
		return "the value is not a valid longitude,latitude";
	if (add->segment != NULL)
		segment_add_point(add->segment, add->field->number, point);
	return count_value(add, 0);
}

static void
add_sort_prefix(struct addition *add, const struct field_value *value)
{
	struct column_cell cell = {value->text,
	    value->text.size > SORT_PREFIX_BYTES, value->is_loaded_form};

	if (cell.is_cut) {
		cell.text.size = SORT_PREFIX_BYTES;
		/* Half a character would not fold like the whole one. */
		while (cell.text.size > 0 &&
		    (cell.text.data[cell.text.size] & 0xc0) == 0x80)
			cell.text.size--;
	}
	column_add_cell(
	    add->segment, SEGMENT_TEXT_COLUMN, add->field->number, &cell);
}

static const char *
add_value(void *context, const struct field_value *value)
{
	struct addition *add = context;
	bool is_first = !add->has_value;

	progress_report();
	add->has_value = true;
	if (add->field->type == FIELD_NUMERIC)
		return add_number(add, value->text, is_first);
	if (is_first && add->segment != NULL)
		add_sort_prefix(add, value);
	if ((add->field->flags & FIELD_NOINDEX) != 0)
		return NULL;
	if (add->field->type == FIELD_GEO)
		return add_point(add, value->text);
	return add->field->type == FIELD_TAG ? add_tags(add, value->text)
					     : add_text(add, value->text);
}

static const char *
add_vector(struct addition *add, struct source *source, struct error *err)
{
	double vector[SEARCH_DIMENSIONS_MAX];
	const char *problem =
	    field_read_vector(source, add->field, vector, &add->has_value, err);

	if (problem == NULL && add->has_value &&
	    (add->field->flags & FIELD_NOINDEX) == 0)
		segment_add_vector(add->segment, add->field, vector);
	return problem;
}

static void
add_reason(struct addition *add, struct slice cause, const char *problem)
{
	uint8_t suffix[2];
	struct entry_name name = {.kind = SEGMENT_FAILURE,
	    .suffix = entry_number_suffix(suffix, add->record.doc)};

	buffer_replace(&add->term, cause);
	buffer_printf(&add->term, ": %s", problem);
	memcpy(segment_append(add->segment, &name, buffer_size(&add->term)),
	    buffer_slice(&add->term).data, buffer_size(&add->term));
}

static void
add_failure(struct addition *add, struct slice cause, const char *problem)
{
	add_reason(add, cause, problem);
	add->record.is_failed = true;
	add->record.word_count = 0;
}

/* FT.INFO shows the reason, so that a wrong DIM does not go unnoticed. */
static void
ignore_value(struct addition *add, const char *problem)
{
	struct entry_name name = {.kind = SEGMENT_IGNORED};

	add->has_value = false;
	if (add->has_ignored_value)
		return;
	add->has_ignored_value = true;
	add_reason(add, add->field->name, problem);
	u16_store(segment_append(add->segment, &name, POSTING_BYTES),
	    (uint16_t)add->record.doc);
}

/*
 * A bad value in a field that FT.ALTER has added counts as missing, so that the
 * index has the same documents as its predecessor. Entries cannot be taken back
 * from a segment, so the values get a trial first.
 */
static const char *
add_optional_values(
    struct addition *add, struct source *source, struct error *err)
{
	struct addition trial = *add;
	const char *problem;

	if (add->field->type == FIELD_VECTOR) {
		problem = add_vector(add, source, err);
	} else {
		trial.segment = NULL;
		problem =
		    field_visit(source, add->field, add_value, &trial, err);
		add->term = trial.term;
	}
	if (problem != NULL)
		ignore_value(add, problem);
	return problem == NULL && trial.has_value
	    ? field_visit(source, add->field, add_value, add, err)
	    : NULL;
}

static void
add_field(struct addition *add, const struct index_field *field,
    struct source *source, struct error *err)
{
	const char *problem;

	add->field = field;
	add->has_value = false;
	add->has_words = false;
	if (field->is_added)
		problem = add_optional_values(add, source, err);
	else if (field->type == FIELD_VECTOR)
		problem = add_vector(add, source, err);
	else
		problem = field_visit(source, field, add_value, add, err);
	if (problem != NULL)
		add_failure(add, field->name, problem);
	else if (!add->has_value &&
	    (field->flags & (FIELD_INDEXMISSING | FIELD_NOINDEX)) ==
		FIELD_INDEXMISSING)
		add_posting(add, SEGMENT_MISSING, SLICE_EMPTY);
	/* Many paths into a huge document can take longer than a heartbeat. */
	if (source->json.size > TERM_BYTES_MAX)
		progress_report_now();
}

static void
apply_filter(struct addition *add, struct source *source, struct slice key,
    struct error *err)
{
	bool passes;
	const char *problem = document_filter_test(
	    &add->definition->filter, source, key, &passes, err);

	if (problem != NULL)
		add_failure(add, slice_of_string("FILTER"), problem);
	else
		add->record.is_excluded = !passes;
}

static void
add_identity(struct addition *add, struct slice key)
{
	const struct segment_record *record = &add->record;
	struct segment *segment = add->segment;

	column_add_cell(segment, SEGMENT_DOCUMENT_KEYS, 0,
	    &(struct column_cell){.text = key});
	column_add_sequence(segment, record->version.sequence);
	if (record->word_count > 0)
		column_add_integer(
		    segment, SEGMENT_LENGTHS, 0, record->word_count);
	if (record->version.due_ms != 0)
		segment_add_number(
		    segment, SEGMENT_OWN_FIELD, record->version.due_ms);
	segment_add_record(segment, key, record);
	segment_set_live(segment, record, true);
}

void
segment_add(struct segment *segment, const struct index_definition *definition,
    const struct analyzer *analyzer, struct source *source, struct slice key,
    struct error *err)
{
	struct addition add = {.segment = segment,
	    .definition = definition,
	    .analyzer = analyzer,
	    .record = {
		.doc = segment->document_count, .version = source->version}};

	CHECK(segment->document_count < SEGMENT_DOCUMENTS_MAX);
	segment->document_count++;
	if (definition->filter.is_given)
		apply_filter(&add, source, key, err);
	for (size_t i = 0;
	     i < definition->field_count && !add.record.is_failed &&
	     !add.record.is_excluded && err->code == STATUS_OK;
	     i++)
		add_field(&add, &definition->fields[i], source, err);
	if (err->code == STATUS_OK)
		add_identity(&add, key);
	buffer_deinit(&add.term);
	segment_count_memory(segment);
}

bool
segment_has_long_list(const struct segment *segment)
{
	return u64_max(segment->entries.list_bytes_max,
		   segment->records.list_bytes_max) >
	    VALUE_BYTES_MAX - DOCUMENT_TERM_BYTES_MAX - 4 * DOCUMENT_VALUES_MAX;
}
