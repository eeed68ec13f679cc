/* match - finds the documents of one segment that satisfy a condition. */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_MATCH_H
#define WORKERS_INDEXER_SEARCH_MATCH_MATCH_H

#include "workers/indexer/search/match/term_counts.h"
#include "workers/indexer/search/match/term_lists.h"
#include "workers/indexer/search/match/vector_ranges.h"

struct match {
	const struct query *query;
	struct snapshot *snapshot;
	uint32_t part;
	const struct kept_counts *kept; /* NULL unless the query has scores */
	struct vector_ranges *ranges;
	struct doc_window window; /* its end is 0 for the whole part */
	/* Set if fewer documents must be tried. NULL: there is only one. */
	bool *is_too_large;
};

static inline struct segment *
match_segment(const struct match *match)
{
	return match->snapshot->parts[match->part].segment;
}

/*
 * Returns the documents of `within` that match, for the caller to release.
 * This never reads the store: the result is void while `ranges` has candidates,
 * and if *is_too_large is set.
 */
struct doc_set *match_find(const struct match *match,
    const struct query_node *node, const struct doc_set *within);

#endif
