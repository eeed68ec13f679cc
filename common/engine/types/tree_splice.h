/*
 * tree_splice - the one way in which a tree changes: some elements in a row go,
 * and others come in their place.
 *
 * Which nodes are cut or joined, and which numbers new ones get, follows from
 * the tree and the splice alone, so that it is the same on every node of a
 * cluster. It is part of the rules by which commands are applied: it can never
 * change for those that there are.
 *
 * Ownership  Nodes that are put, and the root, are in the arena. With an editor
 *            (tree_editor.h), nodes and the root change in place.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_SPLICE_H
#define COMMON_ENGINE_TYPES_TREE_SPLICE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/engine/types/row_edit.h"
#include "common/engine/types/tree.h"

/*
 * Of a root with elements, and of one with children. A value with no more
 * elements than that is in one piece.
 */
#define TREE_ROOT_BYTES_MAX 2040u
#define TREE_ROOT_CHILDREN_BYTES_MAX 1024u

/*
 * Of the elements of a leaf, and of the children of a node. One that is larger
 * has a node of its own.
 */
#define TREE_LEAF_BYTES_MAX 512u
#define TREE_NODE_BYTES_MAX 512u

struct tree_splice {
	uint64_t from;
	uint64_t removed; /* how many from there on */
	struct slice inserted; /* elements in a row, all in their order */
	/* An insertion between two nodes goes to the second one. */
	bool goes_right;
	/* Of what goes, where it is the last element; 0: not known. */
	size_t last_bytes;
	/* Called with each run of removed elements. May be NULL. */
	void (*on_removed)(void *context, struct slice elements);
	void *context;
};

/* Elements that are inserted must fit the order. */
enum status tree_splice(struct tree *tree, const struct tree_splice *splice,
    struct arena *memory, struct error *err) MUST_CHECK;

struct tree_path;

/* A splice within one leaf, whose new elements the caller has encoded. */
struct leaf_splice {
	uint64_t from; /* a rank in the tree */
	uint64_t removed;
	uint64_t inserted;
	struct row_edit edit; /* of the leaf */
};

/*
 * Has the result of tree_splice() for the leaf of a path (tree_path.h). Unless
 * nodes are split or merged, only a count changes in each ancestor, and the
 * path becomes resumable.
 */
enum status tree_splice_leaf(struct tree *tree, struct tree_path *path,
    const struct leaf_splice *splice, struct arena *memory,
    struct error *err) MUST_CHECK;

#endif
