/*
 * stream_child - passes over the children of a stream's inner node.
 *
 * A delivery to a consumer group descends the tree about fifteen times, and
 * passes dozens of children each time. These functions decode only what that
 * needs. They stop at anything unusual, which tree_child_take() then handles.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_STREAM_CHILD_H
#define COMMON_ENGINE_TYPES_STREAM_CHILD_H

#include "common/engine/types/tree.h"

/* The size of a child whose separator key is an id. */
#define STREAM_CHILD_ID_BYTES (TREE_CHILD_BYTES + STREAM_ID_BYTES)

/* Where the record of any other child begins, if its size has one byte. */
#define STREAM_CHILD_RECORD_OFFSET (TREE_CHILD_BYTES + 1)

static inline bool
stream_child_has_id(const uint8_t *child)
{
	return u32_load(child) < TREE_NODES_MAX;
}

static inline uint32_t
stream_child_count(const uint8_t *child)
{
	return u32_load(child + sizeof(uint32_t));
}

/* Returns the size of the first child. 0: it is missing, long or malformed. */
static inline size_t
stream_child_size(struct slice row)
{
	struct element bound = {0};
	size_t size;

	if (row.size <= STREAM_CHILD_RECORD_OFFSET)
		return 0;
	if (stream_child_has_id(row.data))
		return row.size < STREAM_CHILD_ID_BYTES ? 0
							: STREAM_CHILD_ID_BYTES;
	bound.value = slice_of(
	    row.data + STREAM_CHILD_RECORD_OFFSET, row.data[TREE_CHILD_BYTES]);
	size = STREAM_CHILD_RECORD_OFFSET + bound.value.size;
	return bound.value.size < 0x80 && size <= row.size &&
		tree_is_record(&bound)
	    ? size
	    : 0;
}

/*
 * Consumes leading children while they have at most `count_max` elements in
 * all, and returns that sum. Sets *last to the start of the last of them.
 */
static inline uint64_t
stream_children_skip(
    struct slice *children, uint64_t count_max, const uint8_t **last)
{
	struct slice row = *children;
	const uint8_t *start = *last;
	uint64_t left = count_max;
	size_t size;

	while ((size = stream_child_size(row)) > 0 &&
	    stream_child_count(row.data) <= left) {
		left -= stream_child_count(row.data);
		start = row.data;
		row = slice_of(row.data + size, row.size - size);
	}
	*children = row;
	*last = start;
	return count_max - left;
}

#endif
