/*
 * value_parts - splits a collection of any size into a series of mutations.
 *
 * The first mutation replaces the value, and the others append to it. If the
 * trailer does not follow from the elements, a last mutation restores it.
 *
 * Ownership  Elements are borrowed.
 */
#ifndef COMMON_ENGINE_TYPES_VALUE_PARTS_H
#define COMMON_ENGINE_TYPES_VALUE_PARTS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/engine/types/packed.h"

struct value_parts {
	struct packed rest; /* the remaining elements, without the trailer */
	size_t bytes_max; /* of a mutation, unless it has a single element */
	bool is_begun;
	bool is_over;
	struct slice trailer; /* encoded; empty if there is none */
	struct element last; /* of the elements that were returned */
	uint64_t count; /* of these elements */
};

void value_parts_init(
    struct value_parts *parts, struct packed value, size_t bytes_max);

/*
 * As value_parts_init(), for a collection that is read in several chunks, none
 * of them empty. Only the last chunk may have a trailer.
 */
void value_parts_init_chunk(struct value_parts *parts, struct packed chunk,
    size_t bytes_max, bool is_first, bool is_last);

/* Encodes the next mutation into an empty buffer. Returns false at the end. */
bool value_parts_next(struct value_parts *parts, struct buffer *mutation);

#endif
