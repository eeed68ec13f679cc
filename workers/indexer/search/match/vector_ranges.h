/*
 * vector_ranges - decides the VECTOR_RANGE conditions of one segment in steps.
 *
 * A pass over the query scans the codes. The vectors that these cannot decide
 * are candidates, which are read from the store one at a time, so that other
 * queries can run. The pass is then repeated, until it leaves none.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_VECTOR_RANGES_H
#define WORKERS_INDEXER_SEARCH_MATCH_VECTOR_RANGES_H

#include "workers/indexer/search/match/snapshot.h"

/* The owner sets the snapshot, and zeroes the rest. */
struct vector_ranges {
	struct snapshot *snapshot;
	uint32_t part;
	struct range_state *states; /* by the number of the query's vector */
	uint32_t state_count;
	size_t candidate_count;
	uint32_t reading; /* no earlier state has candidates */
};

/* Adds the documents of `within` that are known to be in the range. */
void vector_ranges_add(struct vector_ranges *ranges, uint32_t part,
    const struct query_vector *vector, const struct doc_set *within,
    struct doc_set *out);

/* Reads one candidate. Returns false if there is none. */
bool vector_ranges_read(struct vector_ranges *ranges);

/* Forgets the segment, before the next one or at the end. */
void vector_ranges_clear(struct vector_ranges *ranges);

#endif
