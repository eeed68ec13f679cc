/*
 * term_counts - how often each live document of a segment has a word or a tag.
 *
 * Scores need a word's frequency in all segments first. The counts of that pass
 * are kept, so that finding and scoring expand no word again. Queries keep them
 * only while three quarters of their shared memory are free.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_TERM_COUNTS_H
#define WORKERS_INDEXER_SEARCH_MATCH_TERM_COUNTS_H

#include "workers/indexer/search/match/snapshot.h"

struct term_counts {
	uint32_t number; /* of the term in its query */
	uint32_t doc_count;
	/* The first documents have the typed word, and not only its stem. */
	uint32_t typed_count;
	size_t bytes;
	uint16_t *docs; /* in any order */
	/* Each occurrence adds the weight of its field. NULL for a tag. */
	float *times;
	float *typed_times; /* may be the same array */
};

/* The counts of one segment. Zeroed, it has none. */
struct kept_counts {
	uint32_t term_count; /* the terms with lower numbers are known */
	uint32_t count;
	struct term_counts *
	    *sorted; /* by number; omits those without a match */
};

/* Returns NULL if no document has the term. The caller frees the result. */
struct term_counts *term_counts_create(const struct query *query,
    struct snapshot *snapshot, uint32_t part, const struct query_node *node,
    const struct query_term *term);

/* Takes the result for the term with that number, and keeps or frees it. */
void kept_counts_offer(struct kept_counts *kept, struct query_budget *budget,
    uint32_t number, struct term_counts *counts);

/* Returns false if the term is not known. *out is NULL if nothing matches. */
bool kept_counts_find(const struct kept_counts *kept, uint32_t number,
    const struct term_counts **out);

void kept_counts_clear(struct kept_counts *kept, struct query_budget *budget);

#endif
