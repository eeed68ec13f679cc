/*
 * scoring - the scores of a query's matches.
 *
 * Scores count only the snapshot's documents, so they do not depend on how a
 * node has divided those into segments. A tag that every match must have adds
 * the same to each. Such tags form the base, which no order needs, so a query
 * that only filters computes nothing.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_SCORING_H
#define WORKERS_INDEXER_SEARCH_MATCH_SCORING_H

#include "workers/indexer/search/match/match.h"

/* Each includes those before it. */
enum scoring_scope {
	SCORE_WORDS,
	SCORE_VARYING, /* the tags that only some matches have */
	SCORE_ALL, /* the base */
};

/* Zeroed, it scores nothing. */
struct scoring {
	const struct query *query;
	struct snapshot *snapshot;
	enum scoring_scope scope;
	struct scored_term *terms;
	uint32_t term_count;
	uint32_t varying_count; /* the first terms; the others form the base */
	struct kept_counts *kept; /* for each part */
};

void scoring_init(struct scoring *scoring, const struct query *query,
    struct snapshot *snapshot, enum scoring_scope scope);
void scoring_deinit(struct scoring *scoring);

/* Counts the terms of one part. All parts come before the calls below. */
void scoring_count(struct scoring *scoring, uint32_t part);

/* Returns what every match has beyond its score from scoring_score(). */
double scoring_base(const struct scoring *scoring);

/* Returns the counts for struct match. */
const struct kept_counts *
scoring_kept(const struct scoring *scoring, uint32_t part);

/*
 * Returns the scores by the documents' numbers, in the snapshot's scratch
 * memory, or NULL if none varies. They are void if match_find() would be.
 */
const float *scoring_score(const struct scoring *scoring,
    const struct match *match, const struct doc_set *found);

/* Frees the counts of a part that is done. */
void scoring_leave(struct scoring *scoring, uint32_t part);

#endif
