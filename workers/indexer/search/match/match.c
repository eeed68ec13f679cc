#include "workers/indexer/search/match/match.h"

#include <stdlib.h>

#include "workers/indexer/search/match/proximity.h"
#include "workers/indexer/search/match/term_lists.h"
#include "workers/indexer/search/segment/segment_records.h"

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
