/* term_fit - compares a word or tag with a pattern or a fuzzy term. */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_TERM_FIT_H
#define WORKERS_INDEXER_SEARCH_QUERY_TERM_FIT_H

#include "workers/indexer/search/query/query.h"
#include "workers/indexer/search/text/term_pattern.h"

/* A fuzzy comparison tries about this many alignments. */
#define FUZZY_STEPS 16U

/* Returns false for an empty text, and after a failure. */
static inline bool
term_fits(const struct query_term *term, struct slice text,
    struct query_budget *budget)
{
	bool is_fuzzy = term->kind == TERM_FUZZY;

	return text.size > 0 &&
	    budget_spend(budget,
		text.size * (is_fuzzy ? FUZZY_STEPS : term->text.size)) &&
	    (is_fuzzy ? term_is_within_edits(term->text, text, term->edits)
		      : term_pattern_matches(term->text, text));
}

#endif
