/* match - finds the documents of one segment that satisfy a condition. */
#ifndef FRONTEND_SEARCH_MATCH_MATCH_H
#define FRONTEND_SEARCH_MATCH_MATCH_H

#include "frontend/search/match/term_counts.h"
#include "frontend/search/match/vector_ranges.h"

struct match {
	const struct query *query;
	struct snapshot *snapshot;
	uint32_t part;
	const struct kept_counts *kept; /* NULL unless the query has scores */
	struct vector_ranges *ranges;
};

static inline struct segment *
match_segment(const struct match *match)
{
	return match->snapshot->parts[match->part].segment;
}

/*
 * Returns the documents of `within` that match, for the caller to release.
 * This never reads the store: the result is void while `ranges` has candidates.
 */
struct doc_set *match_find(const struct match *match,
    const struct query_node *node, const struct doc_set *within);

#endif
