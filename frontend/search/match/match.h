/*
 * match - evaluates a query on one segment of a snapshot.
 *
 * Scores count only the snapshot's documents, so they do not depend on how a
 * node has divided those into segments.
 */
#ifndef FRONTEND_SEARCH_MATCH_MATCH_H
#define FRONTEND_SEARCH_MATCH_MATCH_H

#include "frontend/search/match/snapshot.h"

struct match {
	const struct query *query;
	struct snapshot *snapshot;
	uint32_t part;
};

/* Adds to the `frequency` of each word. Scores need that of all segments. */
void match_count_words(const struct match *match);

/* Returns the matching documents, for the caller to release. */
struct doc_set *match_find(const struct match *match);

/* The same, and sets their scores in the snapshot's scratch memory. */
struct doc_set *match_score(const struct match *match);

#endif
