#include "frontend/search/match/match.h"

#include <math.h>
#include <stdlib.h>

#include "frontend/search/match/match_terms.h"
#include "frontend/search/segment/segment_records.h"
#include "frontend/search/segment/segment_vectors.h"

#define BM25_K1 1.2F
#define BM25_B 0.75F
#define COMMON_WORD_DIVISOR 1024U

static void
add_matches(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out);

static struct segment *
segment_of(const struct match *match)
{
	return match->snapshot->parts[match->part].segment;
}

static struct doc_set *
find_within(const struct match *match, const struct query_node *node,
    const struct doc_set *within)
{
	struct doc_set *found = doc_set_create_like(within);

	add_matches(match, node, within, found);
	return found;
}

/*
 * The conditions that read the store come last, and get the fewest documents.
 */
static void
add_intersection(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct doc_set *left = doc_set_copy(within);

	for (int reads_store = 0; reads_store <= 1; reads_store++)
		for (const struct query_node *child = node->children;
		     child != NULL && budget_is_ok(match->query->budget);
		     child = child->next) {
			struct doc_set *before = left;

			if (child->reads_store != reads_store)
				continue;
			left = find_within(match, child, before);
			doc_set_release(before);
		}
	doc_set_unite(out, left);
	doc_set_release(left);
}

static void
add_complement(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct doc_set *found = find_within(match, node, within);

	doc_set_invert(found, within);
	doc_set_unite(out, found);
	doc_set_release(found);
}

struct range_scan {
	struct vector_scan scan;
	uint16_t *docs;
	size_t count;
};

static void
note_candidate(struct vector_scan *scan, uint32_t doc, float least, float most)
{
	struct range_scan *range = (struct range_scan *)scan;

	range->docs[range->count++] = (uint16_t)doc;
}

static void
add_vector_range(const struct match *match, const struct query_vector *vector,
    const struct doc_set *within, struct doc_set *out)
{
	struct range_scan range = {
	    .scan = {vector->field, vector->prepared,
		nextafterf((float)vector->radius, INFINITY), note_candidate},
	    .docs = match->snapshot->scratch->docs};
	double distance;

	segment_scan_vectors(segment_of(match), within, &range.scan,
	    &match->query->budget->error);
	for (size_t i = 0; i < range.count; i++)
		if (snapshot_measure(match->snapshot,
			(struct doc_ref){match->part, range.docs[i]}, vector,
			&distance))
			doc_set_add_within(out, range.docs[i], within);
}

/* A record may be newer than the snapshot; then the keys themselves decide. */
static void
add_keys(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct query_budget *budget = match->query->budget;
	struct segment *segment = segment_of(match);
	struct doc_ref ref = {.part = match->part};
	struct segment_record record;

	if (segment->indexed == match->snapshot->parts[match->part].live) {
		for (size_t i = 0; i < node->keys.count; i++)
			if (budget_spend(budget, BUDGET_LOOKUP_STEPS) &&
			    segment_find_live(segment, node->keys.sorted[i],
				&record, &budget->error))
				doc_set_add_within(out, record.doc, within);
		return;
	}
	for (; doc_set_find(within, &ref.doc); ref.doc++) {
		struct slice key = snapshot_key(match->snapshot, ref);

		if (bsearch(&key, node->keys.sorted, node->keys.count,
			sizeof(key), query_compare_keys) != NULL)
			doc_set_add_within(out, ref.doc, within);
	}
}

static void
add_matches(const struct match *match, const struct query_node *node,
    const struct doc_set *within, struct doc_set *out)
{
	struct error *err = &match->query->budget->error;
	struct segment *segment = segment_of(match);
	uint32_t first = 0;

	if (!budget_spend(match->query->budget,
		BUDGET_LOOKUP_STEPS + within->word_count) ||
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
	case NODE_MISSING:
		match_terms(&(struct term_match){.query = match->query,
				.segment = segment,
				.within = within,
				.found = out},
		    node);
		break;
	case NODE_KEYS:
		add_keys(match, node, within, out);
		break;
	case NODE_NUMBERS:
		(void)segment_match_numbers(segment, node->field->number,
		    node->range, within, out, err);
		break;
	case NODE_CIRCLE:
		segment_match_points(segment, node->field->number, node->circle,
		    within, out, err);
		break;
	case NODE_VECTOR_RANGE:
		add_vector_range(match, node->vector, within, out);
		break;
	}
}

struct doc_set *
match_find(const struct match *match)
{
	return find_within(match, match->query->root,
	    match->snapshot->parts[match->part].live);
}

static void
count_words(const struct match *match, struct query_node *node)
{
	struct doc_set *found;

	if (!node->has_words || !budget_is_ok(match->query->budget))
		return;
	if (node->children != NULL) {
		for (node = node->children; node != NULL; node = node->next)
			count_words(match, node);
		return;
	}
	found =
	    find_within(match, node, match->snapshot->parts[match->part].live);
	node->frequency += doc_set_count(found);
	doc_set_release(found);
}

void
match_count_words(const struct match *match)
{
	count_words(match, match->query->root);
}

static double
find_rarity(const struct match *match, const struct query_node *node)
{
	double all = (double)match->snapshot->document_count;
	double some = (double)node->frequency;

	return match->query->scorer == SCORER_TFIDF
	    ? log2(1 + all / some)
	    : (BM25_K1 + 1) * log(1 + (all - some + 0.5) / (some + 0.5));
}

/* Returns the documents that have the word. */
static struct doc_set *
score_word(const struct match *match, const struct query_node *node,
    const struct doc_set *within, double weight)
{
	struct snapshot *snapshot = match->snapshot;
	struct match_scratch *scratch = snapshot->scratch;
	struct term_match terms = {match->query, segment_of(match), within,
	    doc_set_create_like(within), scratch->counts, scratch->docs, 0};
	bool is_tfidf = match->query->scorer == SCORER_TFIDF;
	float factor = (float)(weight * find_rarity(match, node));
	float per_word = BM25_K1 * BM25_B * (float)snapshot->document_count /
	    (float)snapshot->word_count;

	match_terms(&terms, node);
	for (size_t i = 0; i < terms.doc_count; i++) {
		uint32_t doc = scratch->docs[i];
		float length = scratch->lengths[doc];
		float times = scratch->counts[doc];

		scratch->counts[doc] = 0;
		scratch->scores[doc] += factor * times /
		    (is_tfidf ? length
			      : times + BM25_K1 * (1 - BM25_B) +
				per_word * length);
	}
	return terms.found;
}

/* Unless `is_matched`, the node may not hold for all documents of the set. */
static void
score_node(const struct match *match, const struct query_node *node,
    const struct doc_set *within, bool is_matched, double weight)
{
	struct doc_set *narrowed = NULL;

	if (!node->has_words ||
	    !budget_spend(match->query->budget, within->word_count))
		return;
	weight *= node->weight;
	if (node->children == NULL && node->frequency > 0)
		doc_set_release(score_word(match, node, within, weight));
	if (node->kind == NODE_AND && !is_matched)
		within = narrowed = find_within(match, node, within);
	for (const struct query_node *child = node->children; child != NULL;
	     child = child->next)
		score_node(
		    match, child, within, node->kind == NODE_AND, weight);
	doc_set_release(narrowed);
}

static void
clear_scores(const struct match *match, const struct doc_set *docs)
{
	struct match_scratch *scratch = match->snapshot->scratch;

	memset(scratch->scores, 0, sizeof(float) * 64 * docs->word_count);
	column_read_lengths(segment_of(match), docs, scratch->lengths,
	    &match->query->budget->error);
}

/* Scoring such a union finds its documents, and needs most lengths anyway. */
static bool
is_union_of_common_words(
    const struct match *match, const struct query_node *node)
{
	uint64_t frequency = 0;

	if (node->kind != NODE_OR)
		return false;
	for (node = node->children; node != NULL; node = node->next) {
		if (node->kind != NODE_WORD)
			return false;
		frequency += node->frequency;
	}
	return frequency >
	    match->snapshot->document_count / COMMON_WORD_DIVISOR;
}

static struct doc_set *
score_union(const struct match *match, const struct query_node *root)
{
	const struct doc_set *live = match->snapshot->parts[match->part].live;
	struct doc_set *all = doc_set_create_like(live);

	clear_scores(match, live);
	for (const struct query_node *word = root->children; word != NULL &&
	     budget_spend(match->query->budget, live->word_count);
	     word = word->next) {
		struct doc_set *found =
		    score_word(match, word, live, root->weight * word->weight);

		doc_set_unite(all, found);
		doc_set_release(found);
	}
	return all;
}

struct doc_set *
match_score(const struct match *match)
{
	const struct query_node *root = match->query->root;
	struct doc_set *found;
	uint32_t first = 0;

	if (is_union_of_common_words(match, root))
		return score_union(match, root);
	found = match_find(match);
	if (doc_set_find(found, &first)) {
		clear_scores(match, found);
		score_node(match, root, found, true, 1);
	}
	return found;
}
