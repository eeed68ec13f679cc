/*
 * tree_editor - storage whose nodes a splice changes in place.
 *
 * Every splice of a tree that has nodes needs an editor. Only the nodes that a
 * split or a merge produces are written whole, through tree_nodes.put.
 *
 * Ownership  An edit invalidates all slices of that node's row.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_EDITOR_H
#define COMMON_ENGINE_TYPES_TREE_EDITOR_H

#include <stdint.h>

#include "common/engine/types/row_edit.h"
#include "common/engine/types/tree.h"

/* The rows of a tree that are in its metadata entry. */
enum tree_row {
	TREE_ROW_ROOT,
	TREE_ROW_FIRST,
	TREE_ROW_LAST,
	TREE_ROWS,
};

/* The context of each function is that of struct tree_nodes. */
struct tree_editor {
	/* As tree_nodes.get, but the node lasts until it is changed. */
	enum status (*hold)(void *context, uint32_t number, struct slice *node,
	    struct error *err);
	/* These two return the edited row. */
	struct slice (*edit_node)(void *context, uint32_t number,
	    struct row_header header, const struct row_edit *edit);
	/* For the root, or an end. */
	struct slice (*edit_row)(
	    void *context, enum tree_row row, const struct row_edit *edit);
};

/*
 * Returns the items of a node of that level. Those of a leaf are borrowed until
 * the next lookup, and children last until their node is changed.
 */
static inline enum status
tree_open_for_edit(const struct tree *tree, uint32_t number, uint32_t level,
    struct slice *out, struct error *err)
{
	const struct tree_nodes *nodes = tree->nodes;
	struct slice node;

	if ((level > 0 ? tree->editor->hold : nodes->get)(
		nodes->context, number, &node, err) != STATUS_OK)
		return err->code;
	return tree_node_open(node, tree->type, level, out, err);
}

#endif
