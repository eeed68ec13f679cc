#include "workers/indexer/search/match/scoring.h"

#include <math.h>

#include "common/base/array.h"
#include "workers/indexer/search/match/term_lists.h"

#define BM25_K1 1.2F
#define BM25_B 0.75F
/* Nested weights must not overflow a float: infinity times 0 has no order. */
#define WEIGHT_MAX 1e30

struct scored_term {
	const struct query_node *node;
	const struct query_term *term;
	double weight; /* of its node and of all nodes above */
	/* The documents that have it, and those that have it as typed: */
	uint64_t frequency;
	uint64_t typed_frequency;
};

enum term_role {
	ROLE_VARYING,
	ROLE_BASE,
};

static bool
is_tfidf(const struct scoring *scoring)
{
	return scoring->query->scorer == SCORER_TFIDF ||
	    scoring->query->scorer == SCORER_TFIDF_DOCNORM;
}

static void
add_terms(struct scoring *scoring, const struct query_node *node, double weight)
{
	scoring->snapshot->needs_lengths |=
	    node->kind != NODE_TAGS || is_tfidf(scoring);
	for (const struct query_term *term = node->terms; term != NULL &&
	     budget_charge(scoring->query->budget, sizeof(*scoring->terms));
	     term = term_next(node, term)) {
		scoring->terms = array_grow(scoring->terms, scoring->term_count,
		    sizeof(*scoring->terms));
		scoring->terms[scoring->term_count++] = (struct scored_term){
		    .node = node, .term = term, .weight = weight};
	}
}

/* Lists the terms of one role, and marks the nodes above the varying ones. */
static void
list_terms(struct scoring *scoring, struct query_node *node, bool is_required,
    double weight, enum term_role role)
{
	uint32_t first = scoring->term_count;

	weight = fmin(weight * node->weight, WEIGHT_MAX);
	if (weight == 0 || node->kind == NODE_NOT)
		return;
	if (node->kind == NODE_WORD || node->kind == NODE_PHRASE ||
	    (node->kind == NODE_TAGS && scoring->scope != SCORE_WORDS)) {
		bool is_base = is_required && node->kind == NODE_TAGS &&
		    node->terms->next == NULL;

		if (is_base == (role == ROLE_BASE))
			add_terms(scoring, node, weight);
	}
	for (struct query_node *child = node->children; child != NULL;
	     child = child->next)
		list_terms(scoring, child,
		    is_required && node->kind == NODE_AND, weight, role);
	if (role == ROLE_VARYING) {
		node->first_term = first;
		node->is_scored = scoring->term_count > first;
	}
}

void
scoring_init(struct scoring *scoring, const struct query *query,
    struct snapshot *snapshot, enum scoring_scope scope)
{
	*scoring = (struct scoring){
	    .query = query, .snapshot = snapshot, .scope = scope};
	if (query->scorer == SCORER_DOCSCORE || !budget_is_ok(query->budget))
		return;
	list_terms(scoring, query->root, true, 1, ROLE_VARYING);
	scoring->varying_count = scoring->term_count;
	if (scope == SCORE_ALL)
		list_terms(scoring, query->root, true, 1, ROLE_BASE);
}

void
scoring_deinit(struct scoring *scoring)
{
	for (uint32_t i = 0;
	     scoring->kept != NULL && i < scoring->snapshot->part_count; i++)
		scoring_leave(scoring, i);
	mem_free(scoring->terms);
}

void
scoring_count(struct scoring *scoring, uint32_t part)
{
	for (uint32_t i = 0;
	     i < scoring->term_count && budget_is_ok(scoring->query->budget);
	     i++) {
		struct query_budget *budget = scoring->query->budget;
		struct scored_term *term = &scoring->terms[i];
		struct term_counts *counts = term_counts_create(scoring->query,
		    scoring->snapshot, part, term->node, term->term);

		if (counts != NULL) {
			term->frequency += counts->doc_count;
			term->typed_frequency += counts->typed_count;
		}
		if (i >= scoring->varying_count) {
			mem_free(counts);
			continue;
		}
		if (scoring->kept == NULL)
			scoring->kept = budget_new(budget,
			    scoring->snapshot->part_count *
				sizeof(*scoring->kept));
		kept_counts_offer(&scoring->kept[part], budget, i, counts);
	}
}

const struct kept_counts *
scoring_kept(const struct scoring *scoring, uint32_t part)
{
	return scoring->kept != NULL ? &scoring->kept[part] : NULL;
}

void
scoring_leave(struct scoring *scoring, uint32_t part)
{
	if (scoring->kept != NULL)
		kept_counts_clear(&scoring->kept[part], scoring->query->budget);
}

static double
find_rarity(const struct scoring *scoring, uint64_t frequency)
{
	double all = (double)scoring->snapshot->document_count;
	double some = (double)frequency;

	if (frequency == 0)
		return 0;
	return is_tfidf(scoring)
	    ? log2(1 + all / some)
	    : (BM25_K1 + 1) * log(1 + (all - some + 0.5) / (some + 0.5));
}

/* A tag scores like a word that a document of average length has once. */
static double
find_tag_score(const struct scoring *scoring, const struct scored_term *tag)
{
	const struct snapshot *snapshot = scoring->snapshot;
	double length =
	    (double)snapshot->word_count / (double)snapshot->document_count;

	if (scoring->query->scorer == SCORER_DISMAX)
		return tag->weight;
	return tag->weight * find_rarity(scoring, tag->frequency) /
	    (is_tfidf(scoring) ? fmax(length, 1) : 1 + BM25_K1);
}

double
scoring_base(const struct scoring *scoring)
{
	double base = 0;

	if (scoring->query != NULL && scoring->query->scorer == SCORER_DOCSCORE)
		return scoring->query->definition->score;
	for (uint32_t i = scoring->varying_count; i < scoring->term_count; i++)
		base += find_tag_score(scoring, &scoring->terms[i]);
	return base;
}

static void
add_tag_scores(const struct scoring *scoring, const struct scored_term *tag,
    const struct term_counts *counts, const struct doc_set *within, float *out)
{
	bool takes_best = scoring->query->scorer == SCORER_DISMAX;
	float score = (float)find_tag_score(scoring, tag);

	for (uint32_t i = 0; i < counts->doc_count; i++) {
		uint32_t doc = counts->docs[i];

		if (doc_set_has(within, doc))
			out[doc] = takes_best ? score : out[doc] + score;
	}
}

/* A word's share is times / (a * times + b + c * the document's length). */
struct saturation {
	float a;
	float b;
	float c;
};

static struct saturation
choose_saturation(const struct scoring *scoring)
{
	const struct snapshot *snapshot = scoring->snapshot;

	if (scoring->query->scorer == SCORER_DISMAX)
		return (struct saturation){0, 1, 0};
	if (is_tfidf(scoring))
		return (struct saturation){0, 0, 1};
	return (struct saturation){1, BM25_K1 * (1 - BM25_B),
	    BM25_K1 * BM25_B * (float)snapshot->document_count /
		(float)snapshot->word_count};
}

/*
 * Half of a word's score is for its stem, and half for the word as typed. So a
 * document with that word outranks one that only shares the stem.
 */
static void
add_word_scores(const struct scoring *scoring, const struct scored_term *word,
    const struct term_counts *counts, const struct doc_set *within, float *out)
{
	const uint16_t *lengths = scoring->snapshot->scratch->lengths;
	const struct saturation s = choose_saturation(scoring);
	bool is_dismax = scoring->query->scorer == SCORER_DISMAX;
	const float factor = (float)(word->weight *
	    (is_dismax ? 1 : find_rarity(scoring, word->frequency) / 2));
	const float typed_factor = (float)(word->weight *
	    (is_dismax ? 0 : find_rarity(scoring, word->typed_frequency) / 2));

	for (uint32_t i = 0; i < counts->doc_count; i++) {
		uint32_t doc = counts->docs[i];
		float times = counts->times[i];
		float typed;
		float rest;

		if (!doc_set_has(within, doc))
			continue;
		typed = i < counts->typed_count ? counts->typed_times[i] : 0;
		rest = s.b + s.c * (float)lengths[doc];
		out[doc] += factor * times / (s.a * times + rest) +
		    typed_factor * typed / (s.a * typed + rest);
	}
}

static void
score_terms(const struct scoring *scoring, const struct match *match,
    const struct query_node *node, const struct doc_set *within, float *out)
{
	for (uint32_t i = node->first_term;
	     i < scoring->varying_count && scoring->terms[i].node == node &&
	     budget_is_ok(match->query->budget);
	     i++) {
		const struct scored_term *term = &scoring->terms[i];
		struct term_counts *fresh = NULL;
		const struct term_counts *counts;

		if (!kept_counts_find(match->kept, i, &counts))
			counts = fresh = term_counts_create(match->query,
			    match->snapshot, match->part, node, term->term);
		if (counts != NULL &&
		    budget_yield(match->query->budget, counts->doc_count))
			(node->kind == NODE_TAGS ? add_tag_scores
						 : add_word_scores)(
			    scoring, term, counts, within, out);
		mem_free(fresh);
	}
}

static void score_node(const struct scoring *scoring, const struct match *match,
    const struct query_node *node, const struct doc_set *within,
    bool is_matched, float *out);

/* DISMAX gives a union, also one of tags, the best score of its operands. */
static void
add_best_scores(const struct scoring *scoring, const struct match *match,
    const struct query_node *node, const struct doc_set *within, float *out)
{
	struct query_budget *budget = match->query->budget;
	size_t count = (size_t)64 * within->word_count;
	float *best = mem_new_array(2 * count, sizeof(float));
	float *own = best + count;

	(void)budget_charge(budget, 2 * count * sizeof(float));
	if (node->kind == NODE_TAGS)
		score_terms(scoring, match, node, within, best);
	for (node = node->children;
	     node != NULL && budget_yield(budget, count / 4);
	     node = node->next) {
		score_node(scoring, match, node, within, false, own);
		for (size_t i = 0; i < count; i++) {
			best[i] = own[i] > best[i] ? own[i] : best[i];
			own[i] = 0;
		}
	}
	for (uint32_t doc = 0; doc_set_find(within, &doc); doc++)
		out[doc] += best[doc];
	budget_refund(budget, 2 * count * sizeof(float));
	mem_free(best);
}

/* Unless `is_matched`, the node may not hold for all documents of the set. */
static void
score_node(const struct scoring *scoring, const struct match *match,
    const struct query_node *node, const struct doc_set *within,
    bool is_matched, float *out)
{
	struct doc_set *narrowed = NULL;

	if (!node->is_scored ||
	    !budget_yield(match->query->budget, within->word_count))
		return;
	if (match->query->scorer == SCORER_DISMAX &&
	    (node->kind == NODE_OR || node->kind == NODE_TAGS)) {
		add_best_scores(scoring, match, node, within, out);
		return;
	}
	if (node->children == NULL)
		score_terms(scoring, match, node, within, out);
	if (node->kind == NODE_AND && !is_matched)
		within = narrowed = match_find(match, node, within);
	for (const struct query_node *child = node->children; child != NULL;
	     child = child->next)
		score_node(
		    scoring, match, child, within, node->kind == NODE_AND, out);
	doc_set_release(narrowed);
}

const float *
scoring_score(const struct scoring *scoring, const struct match *match,
    const struct doc_set *found)
{
	struct match_scratch *scratch = match->snapshot->scratch;
	uint32_t first = 0;

	if (scoring->varying_count == 0 || !doc_set_find(found, &first))
		return NULL;
	for (size_t i = 0; i < found->word_count; i++)
		if (found->words[i] != 0)
			memset(&scratch->scores[64 * i], 0, 64 * sizeof(float));
	column_read_lengths(match_segment(match), found, scratch->lengths,
	    &match->query->budget->error);
	score_node(
	    scoring, match, match->query->root, found, true, scratch->scores);
	return scratch->scores;
}
