/*
 * hits - runs a query on a snapshot in steps, and yields its hits.
 *
 * A step takes at most one segment or document. A long step pauses in between.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_HITS_H
#define WORKERS_INDEXER_SEARCH_MATCH_HITS_H

#include "workers/indexer/search/match/nearest_vectors.h"
#include "workers/indexer/search/match/scoring.h"

struct hits_options {
	struct hit_order
	    order; /* zeroed: by score, or by the distance of KNN */
	size_t count_max;
	bool needs_scores; /* even if the order does not */
	bool ignores_tags; /* in an order by score, unless `needs_scores` */
	/* Yields all hits in any order, and keeps only those of one segment. */
	bool is_unordered;
};

enum hits_phase {
	HITS_COUNTING_WORDS,
	HITS_MATCHING,
	HITS_REORDERING, /* the nearest vectors, by another order */
	HITS_YIELDING,
	HITS_ENDED,
};

/* Must not move after hits_init(). */
struct hits {
	enum hits_phase phase;
	uint64_t total; /* known at the first ordered hit, or at the end */
	/* Private: */
	const struct query *query;
	struct snapshot *snapshot;
	struct hits_options options;
	uint32_t parts_done;
	/* SLOP among common words takes a part in windows of documents. */
	uint32_t window_start;
	uint32_t window_size;
	struct scoring scoring;
	double base_score;
	struct vector_ranges ranges;
	struct nearest_vectors nearest;
	struct ranking ranking;
	struct top_list *result;
	struct buffer pending; /* one segment's hits, to be yielded or ranked */
};

void hits_init(struct hits *hits, const struct query *query,
    struct snapshot *snapshot, const struct hits_options *options);

/* Accepts a zeroed struct. */
void hits_deinit(struct hits *hits);

/* Takes one step. Returns true if that has yielded a hit. */
bool hits_step(struct hits *hits, struct hit *out);

/* Returns the score that a reply shows. The query must have `needs_scores`. */
static inline double
hits_score(const struct hits *hits, const struct hit *hit)
{
	return hits->base_score + hit->score;
}

/* As snapshot_measure(), but does not read a distance that the hit has. */
bool hits_measure(struct hits *hits, const struct hit *hit,
    const struct query_vector *vector, double *distance);

#endif
