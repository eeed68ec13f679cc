/*
 * segment_numbers - finds documents by ranges of numbers, and by distance from
 * a point. A document may have several values.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_NUMBERS_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_NUMBERS_H

#include "common/codec/geo.h"
#include "common/protocols/search/definition.h"
#include "workers/indexer/search/segment/segment.h"

/* Both bounds are included. */
struct order_range {
	uint64_t least;
	uint64_t most;
};

/* These add a value to the newest document. */
void
segment_add_number(struct segment *segment, unsigned field, uint64_t order);
void segment_add_point(
    struct segment *segment, unsigned field, struct geo_point point);

/* Records that the field's column does not have all of its numbers. */
void segment_note_several_numbers(struct segment *segment, unsigned field);

/*
 * Adds the documents of `within` that have a number in the range to `out`.
 * Returns the field's least number above the range, or UINT64_MAX.
 */
uint64_t segment_match_numbers(struct segment *segment, unsigned field,
    struct order_range range, const struct doc_set *within, struct doc_set *out,
    struct error *err);

/* The same for a field of the schema, and quick if `within` is small. */
void segment_match_field_numbers(struct segment *segment,
    const struct index_field *field, struct order_range range,
    const struct doc_set *within, struct doc_set *out, struct error *err);

/* The same for the points in a circle. */
void segment_match_points(struct segment *segment, unsigned field,
    const struct geo_area *circle, const struct doc_set *within,
    struct doc_set *out, struct error *err);

bool point_is_valid(struct geo_point point);

#endif
