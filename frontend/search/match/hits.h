/*
 * hits - runs a query on a snapshot in steps, and yields its hits.
 *
 * A step takes one segment or one document, so that queries can alternate.
 */
#ifndef FRONTEND_SEARCH_MATCH_HITS_H
#define FRONTEND_SEARCH_MATCH_HITS_H

#include "frontend/search/match/nearest_vectors.h"

struct hits_options {
	struct hit_order
	    order; /* zeroed: by score, or by the distance of KNN */
	size_t count_max;
	bool needs_scores; /* even if the order does not */
	/* Yields all hits in any order, and keeps only those of one segment. */
	bool is_unordered;
};

enum hits_phase {
	HITS_COUNTING_WORDS,
	HITS_MATCHING,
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
	bool has_scores;
	uint32_t parts_done;
	struct nearest_vectors nearest;
	struct ranking ranking;
	struct top_list *result;
	size_t yielded;
	struct buffer unordered;
};

void hits_init(struct hits *hits, const struct query *query,
    struct snapshot *snapshot, const struct hits_options *options);

/* Accepts a zeroed struct. */
void hits_deinit(struct hits *hits);

/* Takes one step. Returns true if that has yielded a hit. */
bool hits_step(struct hits *hits, struct hit *out);

/* As snapshot_measure(), but does not read a distance that the hit has. */
bool hits_measure(struct hits *hits, const struct hit *hit,
    const struct query_vector *vector, double *distance);

#endif
