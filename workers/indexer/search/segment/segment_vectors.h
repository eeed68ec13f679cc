/*
 * segment_vectors - the codes of a segment's vectors, and their scan.
 *
 * Each vector has a code of bytes, whose bounds are certain. For HNSW it also
 * has a code of bits, which is scanned faster, but whose bounds may be wrong.
 *
 * A segment takes a new center at the documents 0, 32, 1,024 and 32,768: the
 * mean of its vectors until then. So each vector is encoded when it is added,
 * and no segment depends on another.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_VECTORS_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_VECTORS_H

#include "common/protocols/search/definition.h"
#include "workers/indexer/search/segment/segment.h"

struct vector_scan {
	const struct index_field *field;
	const double *query; /* from vector_prepare() */
	float limit; /* the visitor may lower it */
	/* Gets each document that may be within the limit. Reads no segment. */
	void (*visit)(
	    struct vector_scan *scan, uint32_t doc, float least, float most);
};

/* Returns the size of one vector's codes. */
double segment_vector_bytes(const struct vector_shape *shape);

/* Sets the vector of the newest document. */
void segment_add_vector(struct segment *segment,
    const struct index_field *field, const double *vector);

/* These scan one kind of code. Only HNSW has bits. */
void segment_scan_bytes(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err);
void segment_scan_bits(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err);

/* Scans the bytes, for HNSW only of the vectors that the bits leave. */
void segment_scan_vectors(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err);

#endif
