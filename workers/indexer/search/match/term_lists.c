#include "workers/indexer/search/match/term_lists.h"

#include "common/base/text.h"
#include "workers/indexer/search/query/term_fit.h"

struct expansion {
	struct term_lists *lists;
	struct query_budget *budget;
	const struct index_field *field;
	const struct query_term *term;
	struct buffer copy;
};

/* Returns the size of the items whose documents come before `doc`. */
static size_t
measure_before(struct slice list, size_t item_bytes, uint32_t doc)
{
	size_t low = 0;
	size_t high = list.size / item_bytes;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (u16_load(list.data + middle * item_bytes) < doc)
			low = middle + 1;
		else
			high = middle;
	}
	return low * item_bytes;
}

static void
yield_list(void *context, struct slice list)
{
	struct expansion *state = context;
	const struct doc_window window = state->lists->window;
	const size_t item_bytes = term_item_bytes(state->field);

	if (window.end > 0 && list.size > 0) {
		list.size = measure_before(list, item_bytes, window.end);
		list = text_behind(
		    list, measure_before(list, item_bytes, window.start));
	}
	if (list.size > 0 &&
	    budget_spend(state->budget, list.size / item_bytes))
		state->lists->visit(state->lists, state->field, list);
}

static struct slice
get_list(
    struct expansion *state, enum segment_entry_kind kind, struct slice suffix)
{
	struct entry_name name = {kind, state->field->number, suffix};

	(void)budget_yield(
	    state->budget, BUDGET_LOOKUP_STEPS + suffix.size / 16);
	return segment_get(state->lists->segment, &name, &state->budget->error);
}

static void
yield_other_word(struct expansion *state, struct slice word)
{
	if (!slice_equal(word, state->term->text))
		yield_list(state, get_list(state, SEGMENT_TERM, word));
}

static void
expand_stem(struct expansion *state)
{
	struct slice words;
	struct slice word;

	if ((state->field->flags & FIELD_NOSTEM) != 0)
		return;
	if (state->term->is_stem_a_word)
		yield_other_word(state, state->term->stem);
	buffer_replace(
	    &state->copy, get_list(state, SEGMENT_STEM, state->term->stem));
	words = buffer_slice(&state->copy);
	while (varint_sized_take(&words, &word))
		yield_other_word(state, word);
}

static bool
fits_term(void *context, struct slice text)
{
	struct expansion *state = context;

	return term_fits(state->term, text, state->budget);
}

static void
pause_scan(void *context)
{
	(void)budget_yield(((struct expansion *)context)->budget, 0);
}

static void
scan_terms(struct expansion *state)
{
	struct segment *segment = state->lists->segment;
	struct segment_selection selection = {
	    {.kind = SEGMENT_TERM, .field = state->field->number}, fits_term,
	    yield_list, state, &state->budget->must_pause, pause_scan};

	buffer_clear(&state->copy, SIZE_MAX);
	if (state->term->kind == TERM_PATTERN)
		(void)term_pattern_append_prefix(
		    &state->copy, state->term->text);
	selection.prefix.suffix = buffer_slice(&state->copy);
	(void)budget_yield(
	    state->budget, BUDGET_LOOKUP_STEPS + segment->entries.count / 8);
	segment_select(segment, &selection, &state->budget->error);
}

static void
expand_term(struct expansion *state)
{
	const struct query_term *term = state->term;

	if (term->kind == TERM_PATTERN || term->kind == TERM_FUZZY)
		scan_terms(state);
	else
		yield_list(state, get_list(state, SEGMENT_TERM, term->text));
}

/* Keeps the occurrences that `list` follows at the given distance. */
static void
keep_followed(struct buffer *starts, struct slice list, uint64_t distance)
{
	size_t kept = starts->start;
	size_t at = kept;

	while (at + OCCURRENCE_BYTES <= starts->end &&
	    list.size >= OCCURRENCE_BYTES) {
		uint64_t wanted = occurrence_load(starts->data + at) + distance;
		uint64_t found = occurrence_load(list.data);

		if (found == wanted) {
			memmove(starts->data + kept, starts->data + at,
			    OCCURRENCE_BYTES);
			kept += OCCURRENCE_BYTES;
		}
		if (found >= wanted)
			at += OCCURRENCE_BYTES;
		else
			list = slice_of(list.data + OCCURRENCE_BYTES,
			    list.size - OCCURRENCE_BYTES);
	}
	starts->end = kept;
}

static void
expand_phrase(struct expansion *state)
{
	const struct query_term *term = state->term;
	struct buffer *starts = &state->copy;
	uint64_t distance = 0;

	buffer_replace(starts, get_list(state, SEGMENT_TERM, term->text));
	for (term = term->next; term != NULL && buffer_size(starts) > 0;
	     term = term->next) {
		struct slice list = get_list(state, SEGMENT_TERM, term->text);

		(void)budget_spend(state->budget,
		    (buffer_size(starts) + list.size) / OCCURRENCE_BYTES);
		keep_followed(starts, list, ++distance);
	}
	yield_list(state, buffer_slice(starts));
}

static void
expand_in_fields(struct term_lists *lists, const struct query_node *node,
    const struct query_term *term, void (*expand)(struct expansion *state))
{
	const struct index_definition *definition = lists->query->definition;
	struct expansion state = {.lists = lists,
	    .budget = lists->query->budget,
	    .field = node->field,
	    .term = term};

	if (node->kind == NODE_TAGS)
		expand(&state);
	for (unsigned i = 0;
	     node->kind != NODE_TAGS && i < definition->field_count; i++) {
		state.field = &definition->fields[i];
		if (state.field->type == FIELD_TEXT &&
		    field_mask_has(node->mask, i))
			expand(&state);
	}
	buffer_deinit(&state.copy);
}

void
term_lists_visit_typed(struct term_lists *lists, const struct query_node *node,
    const struct query_term *term)
{
	expand_in_fields(lists, node, term,
	    node->kind == NODE_PHRASE ? expand_phrase : expand_term);
}

void
term_lists_visit_stem(struct term_lists *lists, const struct query_node *node,
    const struct query_term *term)
{
	if (term->kind == TERM_STEMMED)
		expand_in_fields(lists, node, term, expand_stem);
}

void
term_lists_visit(struct term_lists *lists, const struct query_node *node)
{
	for (const struct query_term *term = node->terms;
	     term != NULL && budget_is_ok(lists->query->budget);
	     term = term_next(node, term)) {
		term_lists_visit_typed(lists, node, term);
		term_lists_visit_stem(lists, node, term);
	}
}
