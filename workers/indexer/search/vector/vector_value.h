/*
 * vector_value - reads vectors, and computes exact distances.
 *
 * A component must be finite as a FLOAT32, so that no distance overflows.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_VALUE_H
#define WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_VALUE_H

#include "common/protocols/search/definition.h"

size_t vector_blob_bytes(const struct vector_shape *shape);

/*
 * These fill `dimensions` numbers, and return NULL or the reason of failure.
 * For COSINE they may scale the vector.
 */
const char *vector_from_blob(
    const struct vector_shape *shape, struct slice blob, double *out);
const char *vector_from_json(
    const struct vector_shape *shape, struct slice array, double *out);

/* Copies a vector for its codes. COSINE scales it to length 1. */
void vector_prepare(
    const struct vector_shape *shape, const double *vector, double *out);

double vector_dot(const double *a, const double *b, size_t count);

/* L2 is squared. IP and COSINE are 1 minus the similarity. */
double vector_distance(
    const struct vector_shape *shape, const double *a, const double *b);

#endif
