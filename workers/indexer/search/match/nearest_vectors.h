/*
 * nearest_vectors - the documents whose vectors are nearest to that of a query.
 *
 * A scan gives each vector a least and a greatest distance. A vector is a
 * candidate unless enough others are certainly nearer. Candidates are then read
 * from the store, the most promising first, until none can be among the
 * nearest.
 *
 * HNSW first scans the bits of a segment, and then the bytes of the vectors
 * that remain.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_NEAREST_VECTORS_H
#define WORKERS_INDEXER_SEARCH_MATCH_NEAREST_VECTORS_H

#include "workers/indexer/search/match/ranking.h"
#include "workers/indexer/search/segment/segment_vectors.h"

/* Must not move after nearest_vectors_init(). */
struct nearest_vectors {
	struct vector_scan scan;
	struct ranking exact; /* the result */
	struct top_list bounds; /* the lowest of the greatest distances */
	struct candidate *candidates;
	size_t count;
	size_t capacity;
	bool is_sorted;
	/* Of the segment that is being scanned: */
	uint32_t part;
	const float *scores;
};

void nearest_vectors_init(struct nearest_vectors *nearest,
    const struct query *query, struct snapshot *snapshot);

/* Accepts a zeroed struct. */
void nearest_vectors_deinit(struct nearest_vectors *nearest);

/* Takes the same arguments as ranking_offer_all(). */
void nearest_vectors_scan(struct nearest_vectors *nearest, uint32_t part,
    const struct doc_set *docs, const float *scores);

/*
 * Reads one candidate, if `is_final` or if there are too many. Returns false if
 * there was nothing to do.
 */
bool nearest_vectors_refine(struct nearest_vectors *nearest, bool is_final);

#endif
