#include "common/engine/types/tree_cut.h"

#include "common/engine/types/type_encoding.h"

/*
 * Keys may be long. To bound the height, every inner node except the last has
 * at least this many children, and is split only at twice as many.
 */
#define CHILDREN_MIN 4

/* An item of a node: an element or a child. */
struct item {
	size_t size;
	uint64_t count; /* of elements */
	struct element key; /* or bound */
};

static bool
item_take(const struct work *work, struct slice *row, uint32_t level,
    struct item *out)
{
	size_t before = row->size;
	struct tree_child child;

	if (level == 0) {
		out->count = 1;
		if (!element_take(row, work->tree->type, &out->key))
			return false;
	} else {
		if (!tree_child_take(row, work->tree->type, &child))
			return false;
		out->count = child.count;
		out->key = child.bound;
	}
	out->size = before - row->size;
	return true;
}

/* Nodes */

/* Allocates a node number. After a wraparound, skips those in use. */
static uint32_t
new_number(struct work *work)
{
	struct tree *tree = work->tree;
	const struct tree_nodes *nodes = tree->nodes;
	struct slice node;
	struct error ignored;
	uint32_t number;

	do
		number = (uint32_t)(tree->next++ % TREE_NODES_MAX);
	while (tree->next > TREE_NODES_MAX &&
	    nodes->get(nodes->context, number, &node, &ignored) == STATUS_OK);
	return number;
}

void
tree_put_part(struct work *work, uint32_t level, const struct part *part)
{
	const struct tree *tree = work->tree;
	uint8_t *bytes = (uint8_t *)(uintptr_t)part->row.data;
	struct slice node;

	if (level == 0) {
		node = packed_finish(bytes, part->row.size, tree->type,
		    (uint32_t)part->child.count);
	} else {
		bytes -= TREE_NODE_HEAD_BYTES;
		bytes[0] = tree_node_head(tree->type);
		node = slice_of(bytes, part->row.size + TREE_NODE_HEAD_BYTES);
	}
	tree->nodes->put(tree->nodes->context, part->child.number, node);
}

/* Returns the shortest separator key between two elements. */
static struct element
bound_between(
    struct work *work, const struct element *a, const struct element *b)
{
	const struct type_encoding *encoding = type_encoding(work->tree->type);

	return encoding->separator != NULL
	    ? encoding->separator(a, b, work->memory)
	    : (struct element){0};
}

enum status
tree_row_is_full(struct work *work, uint32_t level, struct slice row, bool *out,
    struct error *err)
{
	struct item item;
	uint32_t items = 0;

	*out = row.size > row_bytes_max(level);
	if (!*out || level == 0)
		return STATUS_OK;
	for (; row.size > 0 && items < 2 * CHILDREN_MIN; items++)
		if (!item_take(work, &row, level, &item))
			return tree_fail(err);
	*out = items == 2 * CHILDREN_MIN;
	return STATUS_OK;
}

/* Consecutive items that become a node. */
struct piece {
	struct slice row;
	uint32_t items;
	uint64_t count; /* of elements */
	struct element first;
	struct element last;
};

/*
 * Cuts a piece off the front of a row. It ends at the limit of a node, or once
 * it has `bytes_enough`.
 */
static bool
take_piece(const struct work *work, uint32_t level, struct slice *row,
    size_t bytes_enough, struct piece *out)
{
	uint32_t least = level == 0 ? 1 : CHILDREN_MIN;
	struct slice rest = *row;
	struct item item;

	*out = (struct piece){.row = slice_of(row->data, 0)};
	while (rest.size > 0 &&
	    (out->row.size < bytes_enough || out->items < least)) {
		if (!item_take(work, &rest, level, &item))
			return false;
		if (out->items >= least &&
		    out->row.size + item.size > row_bytes_max(level))
			break;
		if (out->items++ == 0)
			out->first = item.key;
		out->last = item.key;
		out->row.size += item.size;
		out->count += item.count;
		*row = rest;
	}
	return true;
}

/*
 * After an insertion at the start, returns the prefix that must be split off
 * for the rest to fit a node.
 */
static bool
take_surplus(const struct work *work, uint32_t level, struct slice *row,
    struct slice *out)
{
	struct item item;

	*out = slice_of(row->data, 0);
	while (row->size > row_bytes_max(level)) {
		if (!item_take(work, row, level, &item))
			return false;
		out->size += item.size;
	}
	return true;
}

static size_t
bytes_enough(const struct work *work, uint32_t level, size_t size)
{
	size_t bytes_max = row_bytes_max(level);
	size_t pieces = (size + bytes_max - 1) / bytes_max;

	return work->is_at_start || work->is_at_end || pieces == 0
	    ? bytes_max
	    : (size + pieces - 1) / pieces;
}

enum status
tree_cut_row(struct work *work, uint32_t level, struct slice row,
    const struct tree_child *first, struct parts *parts, struct error *err)
{
	size_t enough = bytes_enough(work, level, row.size);
	struct slice runs[2] = {row, SLICE_EMPTY};
	struct piece before = {0};

	if (work->is_at_start) {
		runs[1] = row;
		if (!take_surplus(work, level, &runs[1], &runs[0]))
			return tree_fail(err);
	}
	for (int i = 0; i < 2; i++)
		while (runs[i].size > 0) {
			bool is_first = before.row.size == 0;
			struct part part;
			struct piece piece;

			if (!take_piece(work, level, &runs[i], enough, &piece))
				return tree_fail(err);
			part.child = (struct tree_child){
			    is_first ? first->number : new_number(work),
			    piece.count,
			    is_first         ? first->bound
				: level == 0 ? bound_between(work, &before.last,
						   &piece.first)
					     : piece.first};
			part.row = row_join(work, piece.row, SLICE_EMPTY);
			tree_put_part(work, level, &part);
			add_part(work, parts, &part);
			before = piece;
		}
	return STATUS_OK;
}

enum status
tree_cut_root(struct work *work, struct parts *parts, struct error *err)
{
	const struct tree *tree = work->tree;
	struct tree_child first = {0};
	struct slice row = tree->root;
	struct item item;

	/* The first child needs no key, but must have a well-formed one. */
	if (!item_take(work, &row, tree->level, &item))
		return tree_fail(err);
	if (type_layout(tree->type)->tree_key != TREE_KEY_NONE)
		first.bound = tree->level == 0
		    ? type_encoding(tree->type)->first_key(&item.key)
		    : item.key;
	first.number = new_number(work);
	return tree_cut_row(work, tree->level, tree->root, &first, parts, err);
}
