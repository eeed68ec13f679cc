/*
 * byte_code - one byte for each dimension, and distances that are certain.
 *
 * As in vector_code.h, a distance needs only the product of two residuals. A
 * code has its residual's length, its direction rounded to bytes, and the angle
 * by which that rounding turned it. A probe has the same in 16 bits. Angles
 * obey the triangle inequality, so the true angle between the residuals differs
 * from that of their roundings by at most the sum of these two.
 *
 * The bounds hold for the result of vector_distance(), rounded to a float.
 * A zeroed code is empty. Codes and centers need no alignment.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_VECTOR_BYTE_CODE_H
#define WORKERS_INDEXER_SEARCH_VECTOR_BYTE_CODE_H

#include "common/protocols/search/definition.h"
#include "workers/indexer/search/vector/vector_kernel.h"

/* A query, prepared for one center. */
struct byte_probe {
	byte_kernel *kernel;
	size_t count; /* of levels */
	double base; /* the query's term */
	double weight; /* of a vector's term */
	double scale; /* of a vector's length times the cosine */
	double inverse; /* of the length of the levels */
	double angle;
	double slack; /* for rounding */
	double length_slack; /* times a vector's length: more slack */
	int16_t levels[SEARCH_DIMENSIONS_MAX];
};

size_t byte_code_size(const struct vector_shape *shape);

/* These take a vector from vector_prepare(), and a center of finite floats. */
void byte_code_encode(const struct vector_shape *shape, const double *vector,
    const uint8_t *center, uint8_t *code);
void byte_code_aim(struct byte_probe *probe, const struct vector_shape *shape,
    const double *query, const uint8_t *center);

/* Sets the bounds of the distance. Returns false if the code is empty. */
bool byte_code_bound(const struct byte_probe *probe, const uint8_t *code,
    float *least, float *most);

#endif
