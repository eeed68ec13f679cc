/*
 * match_find() walks the query's tree. Each node gets the set of documents that
 * are still candidates, and adds those that satisfy it. An intersection narrows
 * that set by one operand after the other, and last by the positions of their
 * words.
 */
#include "workers/indexer/search/match/match.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "workers/indexer/search/match/term_lists.h"
#include "workers/indexer/search/segment/segment_records.h"

/* Sorting takes about this many steps for each occurrence. */
#define SORT_STEPS 8U
/* Sorting more at once would keep other queries waiting. */
#define OCCURRENCES_MAX (128U << 10)

/* The occurrences of one operand, as occurrence_load() returns them. */
struct operand {
	uint64_t *sorted;
	size_t count;
	size_t capacity;
	bool is_unsorted;
	uint32_t length; /* the words of each occurrence */
	/* Those of the current document that have not been passed: */
	size_t next;
	size_t end;
};

struct operand_list {
	struct operand *items;
	size_t count;
	size_t room; /* for further occurrences */
};

struct gathering {
	struct term_lists lists;
	const struct doc_set *within;
	uint32_t positions; /* to add for each occurrence */
	struct operand_list *list; /* its last operand gets them */
};

/*
 * SLOP and INORDER: conditions on the positions of the words of an
 * intersection.
 *
 * Each operand that has words contributes one occurrence. The slop is the
 * number of other words between the first and the last of these. A negated or
 * optional operand contributes none.
 */

static bool
has_words(const struct query_node *node)
{
	if (node->kind == NODE_WORD || node->kind == NODE_PHRASE)
		return true;
	if (node->kind != NODE_AND && node->kind != NODE_OR)
		return false;
	for (node = node->children; node != NULL; node = node->next)
		if (has_words(node))
			return true;
	return false;
}

static uint32_t
count_words(const struct query_node *node)
{
	uint32_t count = 0;

	for (const struct query_term *term = node->terms; term != NULL;
	     term = term->next)
		count++;
	return count;
}

static bool
add_occurrence(
    struct operand *operand, struct query_budget *budget, uint64_t occurrence)
{
	size_t capacity = operand->capacity;

	operand->sorted = array_reserve(operand->sorted, operand->count,
	    &operand->capacity, 16, sizeof(occurrence));
	operand->is_unsorted |= operand->count > 0 &&
	    operand->sorted[operand->count - 1] > occurrence;
	operand->sorted[operand->count++] = occurrence;
	return operand->capacity == capacity ||
	    budget_charge(
		budget, (operand->capacity - capacity) * sizeof(occurrence));
}

static void
gather_list(struct term_lists *lists, const struct index_field *field,
    struct slice list)
{
	const struct gathering *state = (struct gathering *)lists;
	struct operand_list *operands = state->list;
	struct slice item;

	while (
	    operands->room > 0 && bytes_take(&list, OCCURRENCE_BYTES, &item)) {
		if (!doc_set_has(state->within, u16_load(item.data)))
			continue;
		operands->room = u64_excess(operands->room, state->positions);
		for (uint32_t i = 0; i < state->positions; i++)
			if (!add_occurrence(
				&operands->items[operands->count - 1],
				lists->query->budget,
				occurrence_load(item.data) + i))
				return;
	}
}

/* In a union, or a group with its own limits, any one word will do. */
static void
gather(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct operand_list *list)
{
	struct gathering state = {
	    {match->query, match_segment(match), gather_list, match->window},
	    within, 1, list};
	struct doc_set *narrowed = NULL;

	if (node->kind == NODE_WORD || node->kind == NODE_PHRASE) {
		state.positions =
		    count_words(node) - list->items[list->count - 1].length + 1;
		term_lists_visit(&state.lists, node);
		return;
	}
	if (!has_words(node))
		return;
	if (node->kind == NODE_AND)
		within = narrowed = match_find(match, node, within);
	for (node = node->children; node != NULL; node = node->next)
		gather(match, node, within, list);
	doc_set_release(narrowed);
}

static int
compare_occurrences(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a;
	uint64_t y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static size_t
count_operands(const struct query_node *node)
{
	size_t count = 0;

	for (node = node->children; node != NULL; node = node->next)
		count += node->is_plain_group ? count_operands(node)
					      : has_words(node);
	return count;
}

static void
add_operands(const struct match *match, const struct query_node *node,
    const struct doc_set *docs, struct operand_list *list)
{
	struct query_budget *budget = match->query->budget;

	for (node = node->children;
	     node != NULL && list->room > 0 && budget_is_ok(budget);
	     node = node->next) {
		struct operand *operand = &list->items[list->count];

		if (node->is_plain_group)
			add_operands(match, node, docs, list);
		if (node->is_plain_group || !has_words(node))
			continue;
		list->count++;
		operand->length =
		    node->kind == NODE_PHRASE ? count_words(node) : 1;
		gather(match, node, docs, list);
		if (operand->is_unsorted && list->room > 0 &&
		    budget_yield(budget, SORT_STEPS * operand->count))
			qsort(operand->sorted, operand->count, sizeof(uint64_t),
			    compare_occurrences);
	}
}

/*
 * Moves to a later document, and returns the length of its operands. An operand
 * lacks occurrences if the document has matched `word | @tag:{x}` by its tag.
 */
static uint64_t
enter_document(const struct operand_list *list, uint32_t doc)
{
	uint64_t length = 0;

	for (size_t i = 0; i < list->count; i++) {
		struct operand *operand = &list->items[i];

		operand->next = operand->end;
		while (operand->end < operand->count &&
		    operand->sorted[operand->end] >> 32 == doc)
			operand->end++;
		if (operand->next < operand->end)
			length += operand->length;
	}
	return length;
}

/*
 * Finds the earliest window that has an occurrence of each operand, and passes
 * its first occurrence. Returns its width, and whether it is the last one.
 */
static uint64_t
pass_window(const struct operand_list *list, bool is_ordered, bool *is_last)
{
	struct operand *first = NULL;
	uint64_t end = 0;
	uint64_t width;

	for (size_t i = 0; i < list->count; i++) {
		struct operand *operand = &list->items[i];

		if (operand->next == operand->end)
			continue;
		while (is_ordered && operand->sorted[operand->next] < end)
			if (++operand->next == operand->end) {
				*is_last = true;
				return UINT64_MAX;
			}
		end = u64_max(
		    end, operand->sorted[operand->next] + operand->length);
		if (first == NULL ||
		    operand->sorted[operand->next] < first->sorted[first->next])
			first = operand;
	}
	if (first == NULL)
		return 0;
	width = end - first->sorted[first->next++];
	*is_last = first->next == first->end;
	return width;
}

static bool
is_near(const struct operand_list *list, struct nearness limits, uint32_t doc,
    struct query_budget *budget)
{
	uint64_t width_max = enter_document(list, doc) +
	    (limits.has_slop ? limits.slop : UINT32_MAX);
	bool is_last = false;

	while (!is_last && budget_yield(budget, list->count))
		if (pass_window(list, limits.is_ordered, &is_last) <= width_max)
			return true;
	return false;
}

/* Removes the matches of an intersection whose words are not placed right. */
static void
proximity_narrow(const struct match *match, const struct query_node *node,
    struct doc_set *docs)
{
	struct query_budget *budget = match->query->budget;
	struct nearness limits = match->query->nearness;
	struct operand_list list = {
	    .room = match->is_too_large != NULL ? OCCURRENCES_MAX : SIZE_MAX};
	uint32_t doc = 0;
	size_t count;

	limits.is_ordered |= node->nearness.is_ordered;
	if (node->nearness.has_slop) {
		limits.has_slop = true;
		limits.slop = node->nearness.slop;
	}
	if ((!limits.has_slop && !limits.is_ordered) || node->is_plain_group ||
	    !doc_set_find(docs, &doc) || (count = count_operands(node)) < 2)
		return;
	list.items = mem_new_array(count + 1, sizeof(*list.items));
	if (budget_charge(budget, count * sizeof(*list.items)))
		add_operands(match, node, docs, &list);
	if (list.room == 0 && match->is_too_large != NULL)
		*match->is_too_large = true;
	for (;
	     list.room > 0 && budget_is_ok(budget) && doc_set_find(docs, &doc);
	     doc++)
		if (!is_near(&list, limits, doc, budget))
			doc_set_put(&docs, doc, false);
	for (size_t i = 0; i < list.count; i++) {
		budget_refund(
		    budget, list.items[i].capacity * sizeof(uint64_t));
		mem_free(list.items[i].sorted);
	}
	budget_refund(budget, count * sizeof(*list.items));
	mem_free(list.items);
}

/* Conditions */

static void
add_matches(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out);

struct doc_set *
match_find(const struct match *match, const struct query_node *node,
    const struct doc_set *within)
{
	struct doc_set *found = doc_set_create_like(within);

	add_matches(match, node, within, found);
	return found;
}

/* The costly conditions come last, and get the fewest documents. */
static void
add_intersection(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct doc_set *left = doc_set_copy(within);

	for (enum node_cost cost = COST_OF_TERMS; cost <= node->cost; cost++)
		for (const struct query_node *child = node->children;
		     child != NULL && budget_is_ok(match->query->budget);
		     child = child->next) {
			struct doc_set *before = left;

			if (child->cost != cost)
				continue;
			left = match_find(match, child, before);
			doc_set_release(before);
		}
	proximity_narrow(match, node, left);
	doc_set_unite(out, left);
	doc_set_release(left);
}

static void
add_complement(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct doc_set *found = match_find(match, node, within);

	doc_set_invert(found, within);
	doc_set_unite(out, found);
	doc_set_release(found);
}

struct list_match {
	struct term_lists lists;
	const struct doc_set *within;
	struct doc_set *out;
};

static void
add_items(struct slice list, size_t item_bytes, const struct doc_set *within,
    struct doc_set *out)
{
	struct slice item;

	while (bytes_take(&list, item_bytes, &item))
		doc_set_add_within(out, u16_load(item.data), within);
}

static void
add_list(struct term_lists *lists, const struct index_field *field,
    struct slice list)
{
	const struct list_match *state = (struct list_match *)lists;

	add_items(list, term_item_bytes(field), state->within, state->out);
}

/* Returns false unless the counts of all terms of the node were kept. */
static bool
add_kept_terms(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	uint32_t number = node->first_term;
	const struct term_counts *counts;

	if (match->kept == NULL || !node->is_scored)
		return false;
	for (const struct query_term *term = node->terms; term != NULL;
	     term = term_next(node, term)) {
		if (!kept_counts_find(match->kept, number++, &counts))
			return false;
		if (counts == NULL ||
		    !budget_yield(match->query->budget, counts->doc_count))
			continue;
		for (uint32_t i = 0; i < counts->doc_count; i++)
			doc_set_add_within(out, counts->docs[i], within);
	}
	return true;
}

static void
add_terms(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct list_match state = {
	    {match->query, match_segment(match), add_list, match->window},
	    within, out};

	if (!add_kept_terms(match, node, within, out))
		term_lists_visit(&state.lists, node);
}

static void
add_missing(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct query_budget *budget = match->query->budget;
	struct entry_name name = {
	    .kind = SEGMENT_MISSING, .field = node->field->number};
	struct slice list =
	    segment_get(match_segment(match), &name, &budget->error);

	if (budget_spend(budget, list.size / POSTING_BYTES))
		add_items(list, POSTING_BYTES, within, out);
}

/* A record may be newer than the snapshot; then the keys themselves decide. */
static void
add_keys(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct query_budget *budget = match->query->budget;
	struct segment *segment = match_segment(match);
	const struct doc_set *live = match->snapshot->parts[match->part].live;
	struct doc_ref ref = {.part = match->part};
	struct segment_record record;
	size_t found_end = 0;

	while (found_end < node->keys.count &&
	    budget_yield(budget, BUDGET_LOOKUP_STEPS) &&
	    segment->indexed == live)
		if (segment_find_live(segment, node->keys.sorted[found_end++],
			&record, &budget->error))
			doc_set_add_within(out, record.doc, within);
	for (; found_end < node->keys.count && doc_set_find(within, &ref.doc) &&
	     budget_yield(budget, BUDGET_LOOKUP_STEPS);
	     ref.doc++) {
		struct slice key = snapshot_key(match->snapshot, ref);

		if (bsearch(&key, node->keys.sorted, node->keys.count,
			sizeof(key), query_compare_keys) != NULL)
			doc_set_add_within(out, ref.doc, within);
	}
}

/* A range or a circle may test each document of the segment. */
static size_t
count_steps(const struct query_node *node, const struct doc_set *within)
{
	bool scans = node->kind == NODE_NUMBERS || node->kind == NODE_CIRCLE;

	return BUDGET_LOOKUP_STEPS +
	    (size_t)within->word_count * (scans ? 16 : 1);
}

static void
add_matches(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct error *err = &match->query->budget->error;
	struct segment *segment = match_segment(match);
	uint32_t first = 0;

	if (!budget_yield(match->query->budget, count_steps(node, within)) ||
	    !doc_set_find(within, &first))
		return;
	switch (node->kind) {
	case NODE_ALL:
	case NODE_OPTIONAL:
		doc_set_unite(out, within);
		break;
	case NODE_AND:
		add_intersection(match, node, within, out);
		break;
	case NODE_OR:
		for (node = node->children; node != NULL; node = node->next)
			add_matches(match, node, within, out);
		break;
	case NODE_NOT:
		add_complement(match, node->children, within, out);
		break;
	case NODE_WORD:
	case NODE_PHRASE:
	case NODE_TAGS:
		add_terms(match, node, within, out);
		break;
	case NODE_MISSING:
		add_missing(match, node, within, out);
		break;
	case NODE_KEYS:
		add_keys(match, node, within, out);
		break;
	case NODE_NUMBERS:
		segment_match_field_numbers(
		    segment, node->field, node->range, within, out, err);
		break;
	case NODE_CIRCLE:
		segment_match_points(segment, node->field->number, node->circle,
		    within, out, err);
		break;
	case NODE_VECTOR_RANGE:
		vector_ranges_add(
		    match->ranges, match->part, node->vector, within, out);
		break;
	}
}
