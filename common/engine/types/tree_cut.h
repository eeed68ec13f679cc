/*
 * tree_cut - splits a row that has outgrown its node, during a splice.
 *
 * Private to tree_splice.c, whose rules of the format apply here too.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_CUT_H
#define COMMON_ENGINE_TYPES_TREE_CUT_H

#include <string.h>

#include "common/engine/types/tree_splice.h"

/* A child that replaces another. */
struct part {
	struct tree_child child;
	struct slice row; /* its encoded items */
};

struct parts {
	struct part *list;
	uint32_t count;
	uint32_t capacity;
};

struct work {
	struct tree *tree;
	const struct tree_splice *splice;
	struct arena *memory;
	uint64_t inserted_count;
	bool is_inserted;
	/*
	 * After an insertion at one end more will follow, so nodes are filled
	 * instead of being split in half.
	 */
	bool is_at_start;
	bool is_at_end;
	bool joins;
};

static inline size_t
row_bytes_max(uint32_t level)
{
	return level == 0 ? TREE_LEAF_BYTES_MAX : TREE_NODE_BYTES_MAX;
}

static inline void
add_part(struct work *work, struct parts *parts, const struct part *part)
{
	if (parts->count == parts->capacity) {
		struct part *old = parts->list;

		parts->capacity = 2 * parts->capacity + 4;
		parts->list = arena_new(
		    work->memory, parts->capacity * sizeof(*parts->list));
		if (parts->count > 0)
			memcpy(parts->list, old, parts->count * sizeof(*old));
	}
	parts->list[parts->count++] = *part;
}

/* Concatenates two slices, with room for a header before them. */
static inline struct slice
row_join(struct work *work, struct slice a, struct slice b)
{
	return row_edit_copy(
	    &(struct row_edit){.row = a, .offset = a.size, .inserted = b},
	    work->memory);
}

/* Puts a row of row_join() as a node. */
void tree_put_part(struct work *work, uint32_t level, const struct part *part);

/* Finds whether a row of that level must be split. */
enum status tree_row_is_full(struct work *work, uint32_t level,
    struct slice row, bool *out, struct error *err) MUST_CHECK;

/*
 * Makes nodes of a row, and adds them to `parts`. The first takes the number
 * and the bound of `first`.
 */
enum status tree_cut_row(struct work *work, uint32_t level, struct slice row,
    const struct tree_child *first, struct parts *parts,
    struct error *err) MUST_CHECK;

/* Makes new nodes of the root. */
enum status tree_cut_root(
    struct work *work, struct parts *parts, struct error *err) MUST_CHECK;

#endif
