/*
 * tree_path - the nodes from the root of a sorted set to one of its leaves.
 * record_search.h finds those of a stream.
 *
 * A path records where the search went in each node. A change of the leaf then
 * updates its ancestors without searching them again: tree_splice_leaf().
 *
 * Failure    Errors of the store, and CORRUPT for a malformed node.
 * Ownership  The steps last until the tree is changed. The leaf is borrowed
 *            until the next lookup.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_PATH_H
#define COMMON_ENGINE_TYPES_TREE_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/tree.h"

/* An inner node, and the child that a search has chosen. */
struct tree_step {
	struct slice row; /* all children */
	struct slice previous; /* the child before the chosen one, or empty */
	struct slice chosen;
	uint64_t skipped; /* the elements of the children before it */
};

struct tree_path {
	struct tree_step steps[TREE_LEVEL_MAX]; /* by the level of the child */
	struct slice leaf; /* its elements */
	uint64_t first; /* the rank of the first of them */
	/* The steps are valid, and the next search may continue from them. */
	bool is_resumable;
	bool has_limit; /* false for the last leaf */
	struct element limit; /* the separator key of the next leaf */
};

/* Returns the node number of the chosen child. */
static inline uint32_t
tree_step_number(const struct tree_step *step)
{
	return u32_load(step->chosen.data) & ~TREE_CHILD_IS_RECORD;
}

/* Moves a step to another copy of its row. */
static inline void
tree_step_move(struct tree_step *step, const uint8_t *row)
{
	if (row == step->row.data)
		return;
	step->previous.data = row + (step->previous.data - step->row.data);
	step->chosen.data = row + (step->chosen.data - step->row.data);
	step->row.data = row;
}

/* Returns the children after the chosen one. */
static inline struct slice
tree_step_after(const struct tree_step *step)
{
	const uint8_t *start = step->chosen.data + step->chosen.size;

	return slice_of(
	    start, (size_t)(step->row.data + step->row.size - start));
}

/*
 * Chooses the child of step->row to which an element belongs. The search
 * continues at step->chosen, unless that is empty. False if the row is
 * malformed.
 */
bool tree_step_choose(struct tree_step *step, const struct element *element);

/*
 * Finds the leaf to which an element belongs. Clear path->is_resumable, unless
 * the path is that of a smaller element and only it has changed the tree since.
 */
enum status
tree_path_find(const struct tree *tree, const struct element *element,
    struct tree_path *path, struct error *err) MUST_CHECK;

/* Consumes the elements of a leaf that sort before one, and counts them. */
uint64_t tree_leaf_skip(struct slice *leaf, const struct element *element);

#endif
