#include "workers/indexer/search/highlight/word_marker.h"

#include "common/base/array.h"
#include "workers/indexer/search/query/term_fit.h"
#include "workers/indexer/search/text/word_reader.h"

#define MARKS_CAPACITY_MIN 64
#define STEM_STEPS 128U

/* A phrase, a pattern or a fuzzy word. */
struct sought_terms {
	const struct query_term *terms;
	uint32_t condition;
	struct sought_terms *next;
};

/* A word or a stem that the query has. */
struct sought_word {
	struct named named;
	uint32_t condition; /* 0: only a phrase has it */
	struct sought_terms *phrases; /* that begin with it */
};

static struct sought_word *
add_word(
    struct word_marker *marker, struct name_table *table, struct slice text)
{
	struct sought_word *word = name_table_find(table, 0, text);

	if (word != NULL)
		return word;
	(void)budget_charge(marker->query->budget,
	    sizeof(*word) + 4 * sizeof(void *) + text.size);
	return name_table_add(table, 0, text, sizeof(*word));
}

static void
add_terms(struct word_marker *marker, struct sought_terms **list,
    const struct query_term *terms)
{
	struct sought_terms *added =
	    budget_new(marker->query->budget, sizeof(*added));

	*added = (struct sought_terms){terms, marker->condition_count, *list};
	*list = added;
}

static void
add_condition(struct word_marker *marker, const struct query_term *first)
{
	uint32_t condition = ++marker->condition_count;
	struct sought_word *word;

	if (first->kind == TERM_PATTERN || first->kind == TERM_FUZZY) {
		add_terms(marker, &marker->patterns, first);
		return;
	}
	word = add_word(marker, &marker->words, first->text);
	if (first->next == NULL)
		word->condition = condition;
	else
		add_terms(marker, &word->phrases, first);
	for (const struct query_term *term = first->next; term != NULL;
	     term = term->next)
		(void)add_word(marker, &marker->words, term->text);
	if (first->kind == TERM_STEMMED)
		add_word(marker, &marker->stems, first->stem)->condition =
		    condition;
}

static void
add_conditions(struct word_marker *marker, const struct query_node *node)
{
	for (; node != NULL &&
	     budget_yield(marker->query->budget, BUDGET_LOOKUP_STEPS);
	     node = node->next)
		if (node->kind == NODE_WORD || node->kind == NODE_PHRASE)
			add_condition(marker, node->terms);
		else if (node->kind != NODE_NOT)
			add_conditions(marker, node->children);
}

void
word_marker_init(struct word_marker *marker, const struct query *query)
{
	*marker = (struct word_marker){.query = query};
	add_conditions(marker, query->root);
}

void
word_marker_deinit(struct word_marker *marker)
{
	mem_free(marker->marks);
	name_table_deinit(&marker->words);
	name_table_deinit(&marker->stems);
	buffer_deinit(&marker->folded);
}

/* These two return the number of the condition that matches, or 0. */
static uint32_t
match_stem(const struct word_marker *marker, struct slice word)
{
	const struct query *query = marker->query;
	const struct sought_word *stem;

	if (marker->stems.count == 0 ||
	    !budget_yield(query->budget, STEM_STEPS))
		return 0;
	stem = name_table_find(&marker->stems, 0,
	    analyzer_stem(query->analyzer, query->definition->language, word));
	return stem != NULL ? stem->condition : 0;
}

static uint32_t
match_pattern(const struct word_marker *marker, struct slice word)
{
	struct query_budget *budget = marker->query->budget;

	for (const struct sought_terms *pattern = marker->patterns;
	     pattern != NULL && budget_yield(budget, 0);
	     pattern = pattern->next)
		if (term_fits(pattern->terms, word, budget))
			return pattern->condition;
	return 0;
}

/* Keeps the word in `folded` if it matches, or if a phrase may need it. */
static void
consider_word(struct word_marker *marker, const struct index_field *field,
    struct word_mark *mark)
{
	struct slice word = buffer_slice(&marker->folded);
	size_t capacity = marker->mark_capacity;

	mark->word = name_table_find(&marker->words, 0, word);
	if (mark->word != NULL)
		mark->condition = mark->word->condition;
	if (mark->condition == 0 && (field->flags & FIELD_NOSTEM) == 0)
		mark->condition = match_stem(marker, word);
	if (mark->condition == 0)
		mark->condition = match_pattern(marker, word);
	if (mark->condition == 0 && mark->word == NULL)
		return;
	marker->marks = array_reserve(marker->marks, marker->mark_count,
	    &marker->mark_capacity, MARKS_CAPACITY_MIN, sizeof(*mark));
	marker->marks[marker->mark_count++] = *mark;
	(void)budget_charge(marker->query->budget,
	    (marker->mark_capacity - capacity) * sizeof(*mark));
}

static void
match_phrase(
    struct word_marker *marker, size_t first, const struct sought_terms *phrase)
{
	struct word_mark *marks = marker->marks;
	const struct query_term *term = phrase->terms->next;
	size_t end = first + 1;

	while (term != NULL && end < marker->mark_count &&
	    marks[end].position == marks[end - 1].position + 1 &&
	    marks[end].word != NULL &&
	    slice_equal(marks[end].word->named.name, term->text) &&
	    budget_yield(marker->query->budget, 1 + term->text.size / 16)) {
		term = term->next;
		end++;
	}
	for (size_t i = first; term == NULL && i < end; i++) {
		marks[i].condition = phrase->condition;
		marks[i].continues_phrase |= i > first;
	}
}

/* Afterwards only the written words that match are left. */
static void
match_phrases(struct word_marker *marker)
{
	size_t kept = 0;

	for (size_t i = 0; i < marker->mark_count; i++) {
		const struct sought_word *word = marker->marks[i].word;
		const struct sought_terms *phrase =
		    word != NULL ? word->phrases : NULL;

		for (; phrase != NULL && budget_yield(marker->query->budget, 1);
		     phrase = phrase->next)
			match_phrase(marker, i, phrase);
		if (marker->marks[i].condition != 0 &&
		    marker->marks[i].end > marker->marks[i].start)
			marker->marks[kept++] = marker->marks[i];
	}
	marker->mark_count = kept;
}

void
word_marker_scan(struct word_marker *marker, const struct index_field *field,
    struct slice text)
{
	struct word_reader reader = {
	    .analyzer = marker->query->analyzer, .rest = text};
	uint32_t position = 0;
	struct word word;

	marker->mark_count = marker->word_count = 0;
	while (word_reader_next(&reader, &marker->folded, &word) &&
	    budget_yield(marker->query->budget,
		BUDGET_LOOKUP_STEPS + word.written.size)) {
		uint32_t start = (uint32_t)(word.written.data - text.data);

		position += !word.is_stop_word;
		if (!word.is_stop_word && (field->flags & FIELD_NOINDEX) == 0)
			consider_word(marker, field,
			    &(struct word_mark){.start = start,
				.end = start + (uint32_t)word.written.size,
				.ordinal = marker->word_count,
				.position = position});
		marker->word_count += word.written.size > 0;
		buffer_clear(&marker->folded, SIZE_MAX);
	}
	match_phrases(marker);
}
