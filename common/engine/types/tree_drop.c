#include "common/engine/types/tree_drop.h"

#include "common/base/buffer.h"

enum status
tree_drop(const struct tree *tree, const struct tree_splice *splice,
    uint32_t level, const struct tree_child *child, struct error *err)
{
	struct buffer copy = {0};
	enum status status = STATUS_OK;
	struct tree_child next;
	struct element element;
	uint64_t count = 0;
	struct slice row;
	struct slice rest;

	if (tree->nodes->get(tree->nodes->context, child->number, &row, err) !=
		STATUS_OK ||
	    tree_node_open(row, tree->type, level, &row, err) != STATUS_OK)
		return err->code;
	/* The row is borrowed until the next lookup. */
	if (level > 0)
		buffer_append_slice(&copy, row);
	rest = level > 0 ? buffer_slice(&copy) : row;
	while (level == 0 && element_take(&rest, tree->type, &element))
		count++;
	while (level > 0 && status == STATUS_OK &&
	    tree_child_take(&rest, tree->type, &next)) {
		status = tree_drop(tree, splice, level - 1, &next, err);
		count += next.count;
	}
	buffer_deinit(&copy);
	if (status != STATUS_OK)
		return status;
	if (rest.size > 0 || count != child->count)
		return error_set(err, STATUS_CORRUPT,
		    "some elements of the value cannot be read");
	if (level == 0 && splice->on_removed != NULL)
		splice->on_removed(splice->context, row);
	tree->nodes->remove(tree->nodes->context, child->number);
	return STATUS_OK;
}
