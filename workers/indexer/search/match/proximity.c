#include "workers/indexer/search/match/proximity.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "workers/indexer/search/match/term_lists.h"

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

void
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
