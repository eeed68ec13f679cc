/*
 * element_walk - visits one page of a collection of any type and size, from a
 * cursor or a position, in either direction.
 *
 * A cursor is a boundary between two elements, which survives changes:
 *
 *   hash, set   a hash of members. An inline value is always one page.
 *   sorted set  a score and the start of a member
 *   stream      an id
 *   list        an index, which follows pushes and pops
 *
 * Failure    That of value_view.h. After STATUS_COLD, repeat the whole walk.
 * Limits     A walk examines about ELEMENT_WALK_STEPS_MAX elements and buckets,
 *            and ends after ELEMENT_WALK_BYTES_MAX.
 */
#ifndef FRONTEND_CORE_STORE_ELEMENT_WALK_H
#define FRONTEND_CORE_STORE_ELEMENT_WALK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/types/stream.h"
#include "common/engine/reader/value_view.h"

#define ELEMENT_WALK_STEPS_MAX 8192u
#define ELEMENT_WALK_BYTES_MAX (8u << 20)

/* The position of a page in its collection. */
struct page_bounds {
	uint64_t count; /* of the whole collection */
	uint64_t position; /* the number of elements before the walk's start */
	bool is_estimate; /* the position is one */
	/* Cursors to continue, and to go the other way; empty: nothing left. */
	struct buffer next;
	struct buffer previous;
};

void page_bounds_deinit(struct page_bounds *bounds);

struct walked_element {
	struct element element;
	uint64_t rank; /* in a large hash or set: the member's hash */
	uint64_t deadline_ms; /* of a hash field; 0: none */
};

struct element_walk {
	/* The start is the first of these that is set, or else an end. */
	struct slice cursor;
	const struct stream_id *id; /* the boundary before this id */
	struct slice member; /* of a hash or set: the boundary before it */
	const uint64_t *position;
	bool is_reverse;
	/* Returns false if the page is full. A few more calls may follow. */
	bool (*visit)(void *context, const struct walked_element *walked);
	void *context;
};

/* Returns the number of elements of an open value, as clients count them. */
uint64_t element_walk_count(struct value_tree *value);

/*
 * Walks a collection whose view is open on a copy of its entry's value. INVALID
 * if the cursor is malformed, or belongs to another type.
 */
enum status
element_walk_run(struct value_tree *value, const struct element_walk *walk,
    struct page_bounds *out, struct error *err) MUST_CHECK;

/* Appends the cursor before an element. A visitor may call this. */
void element_walk_append_cursor(const struct value_view *view,
    const struct walked_element *walked, struct buffer *out);

#endif
