/* match_terms - finds the documents of a segment that have a word or a tag. */
#ifndef FRONTEND_SEARCH_MATCH_MATCH_TERMS_H
#define FRONTEND_SEARCH_MATCH_MATCH_TERMS_H

#include "frontend/search/query/query.h"

struct term_match {
	const struct query *query;
	struct segment *segment;
	const struct doc_set *within;
	struct doc_set *found;
	/* Unless NULL: each occurrence adds the weight of its field. */
	float *counts;
	uint16_t *docs; /* with counts: those found, and room for one more */
	size_t doc_count;
};

/* Takes a node of the kind WORD, PHRASE, TAGS or MISSING. */
void match_terms(struct term_match *match, const struct query_node *node);

#endif
