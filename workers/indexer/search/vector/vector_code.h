/*
 * vector_code - one bit for each dimension, and distances that are probable.
 *
 * The method is RaBitQ (Gao and Long, 2024). For a vector x, a query q and any
 * center c, each metric is a term of x, plus a term of q, minus a multiple of
 * the product of x - c and q - c. The code has the signs of x - c after a fixed
 * random rotation. They estimate that product, with a known standard deviation.
 * A poor center widens the bounds, but does not make them wrong.
 *
 * A block holds the codes of VECTOR_LANES vectors that have the same center.
 * A zeroed block is empty. Blocks and centers need no alignment.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_CODE_H
#define WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_CODE_H

#include "common/protocols/search/definition.h"
#include "workers/indexer/search/vector/vector_kernel.h"

/* A query, prepared for one center. */
struct vector_probe {
	vector_kernel *kernel;
	size_t rows;
	float base; /* the query's term */
	float step; /* of one unit in the tables */
	float bias; /* which makes the tables positive */
	float reach; /* times a vector's deviation: the bound */
	float slack; /* for rounding */
	uint8_t tables[4 * SEARCH_DIMENSIONS_MAX];
};

struct vector_bounds {
	float least[VECTOR_LANES];
	float most[VECTOR_LANES];
};

size_t vector_block_bytes(const struct vector_shape *shape);

/* These take a vector from vector_prepare(). */
void vector_encode(const struct vector_shape *shape, const double *vector,
    const uint8_t *center, uint8_t *block, unsigned lane);
void
vector_probe_init(struct vector_probe *probe, const struct vector_shape *shape,
    const double *query, const uint8_t *center);

/* Returns a bit for each vector that may be within `limit`, and its bounds. */
uint32_t vector_probe_block(const struct vector_probe *probe,
    const uint8_t *block, float limit, struct vector_bounds *out);

#endif
