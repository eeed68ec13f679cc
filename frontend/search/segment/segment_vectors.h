/*
 * segment_vectors - the codes of a segment's vectors, and their scan.
 *
 * A segment takes a new center at the documents 0, 32, 1,024 and 32,768: the
 * mean of its vectors until then. So each vector is encoded when it is added,
 * and no segment depends on another.
 */
#ifndef FRONTEND_SEARCH_SEGMENT_SEGMENT_VECTORS_H
#define FRONTEND_SEARCH_SEGMENT_SEGMENT_VECTORS_H

#include "frontend/search/schema/definition.h"
#include "frontend/search/segment/segment.h"

struct vector_scan {
	const struct index_field *field;
	const float *query; /* from vector_prepare() */
	float limit; /* the visitor may lower it */
	/* Gets each document that may be within the limit. Reads no segment. */
	void (*visit)(
	    struct vector_scan *scan, uint32_t doc, float least, float most);
};

/* Sets the vector of the newest document. */
void segment_add_vector(struct segment *segment,
    const struct index_field *field, const double *vector);

void segment_scan_vectors(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err);

#endif
