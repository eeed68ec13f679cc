#include "common/engine/types/tree_ends.h"

#include "common/base/check.h"
#include "common/engine/types/tree_editor.h"

/*
 * An end that outgrows a leaf keeps half a leaf, so that neither pushes nor
 * pops need a node again soon.
 */
#define KEPT_BYTES (TREE_LEAF_BYTES_MAX / 2)

struct work {
	struct tree *tree;
	const struct tree_splice *splice;
	struct arena *memory;
};

static enum status
fail(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "some elements of the list cannot be read");
}

/*
 * Removes `count` elements from the front of `row`, and returns them in *out.
 */
static bool
take_elements(struct slice *row, uint64_t count, struct slice *out)
{
	struct slice rest = *row;
	struct element element;

	for (; count > 0; count--)
		if (!element_take(&rest, VALUE_LIST, &element))
			return false;
	*out = slice_of(row->data, row->size - rest.size);
	*row = rest;
	return true;
}

static uint64_t
count_elements(struct slice row)
{
	struct element element;
	uint64_t count = 0;

	while (row.size > 0 && element_take(&row, VALUE_LIST, &element))
		count++;
	return count;
}

/* Changes what is in nodes; the splice counts from their first element. */
static enum status
splice_nodes(
    struct work *work, const struct tree_splice *splice, struct error *err)
{
	struct tree *tree = work->tree;
	struct tree nodes = *tree;
	uint64_t before = tree_inner_count(tree);

	if (splice->removed == 0 && splice->inserted.size == 0)
		return STATUS_OK;
	nodes.count = before;
	nodes.first = nodes.last = (struct tree_end){0};
	if (tree_splice(&nodes, splice, work->memory, err) != STATUS_OK)
		return err->code;
	tree->count += nodes.count - before;
	tree->level = nodes.level;
	tree->next = nodes.next;
	tree->root = nodes.root;
	return STATUS_OK;
}

/*
 * Refills an empty end for a pop with all elements of the adjacent leaf, if
 * that has more than the pop removes.
 */
static enum status
fill_end(struct work *work, struct tree_end *end, struct error *err)
{
	bool is_last = end == &work->tree->last;
	struct tree_end leaf;
	struct tree_splice splice = {0};

	if (tree_outer_leaf(work->tree, is_last, &leaf, err) != STATUS_OK)
		return err->code;
	if (leaf.count <= work->splice->removed)
		return STATUS_OK;
	leaf.row = arena_dup(work->memory, leaf.row);
	splice.from = is_last ? tree_inner_count(work->tree) - leaf.count : 0;
	splice.removed = leaf.count;
	if (splice_nodes(work, &splice, err) != STATUS_OK)
		return err->code;
	*end = leaf;
	work->tree->count += leaf.count;
	return STATUS_OK;
}

/* Changes the elements of an end. */
static enum status
splice_end(struct work *work, struct tree_end *end,
    const struct tree_splice *splice, struct error *err)
{
	uint64_t come = count_elements(splice->inserted);
	struct slice rest = end->row;
	struct slice kept;
	struct slice gone;

	if (!take_elements(&rest, splice->from, &kept) ||
	    !take_elements(&rest, splice->removed, &gone))
		return fail(err);
	if (gone.size > 0 && splice->on_removed != NULL)
		splice->on_removed(splice->context, gone);
	end->count += come - splice->removed;
	work->tree->count += come - splice->removed;
	end->row = work->tree->editor->edit_row(work->tree->nodes->context,
	    end == &work->tree->last ? TREE_ROW_LAST : TREE_ROW_FIRST,
	    &(struct row_edit){
		end->row, kept.size, gone.size, splice->inserted});
	return STATUS_OK;
}

/*
 * Moves the elements of an end to the nodes, except for the outer ones, up to
 * `kept_bytes`.
 */
static enum status
empty_end(struct work *work, struct tree_end *end, size_t kept_bytes,
    struct error *err)
{
	bool is_last = end == &work->tree->last;
	struct tree_splice splice = {
	    .from = is_last ? tree_inner_count(work->tree) : 0};
	struct slice row = end->row;
	struct slice rest = row;
	struct tree_end front = {0};

	while (rest.size > 0) {
		struct slice next = rest;
		struct element element;

		if (!element_take(&next, VALUE_LIST, &element))
			return fail(err);
		if (is_last ? rest.size <= kept_bytes
			    : row.size - next.size > kept_bytes)
			break;
		rest = next;
		front.count++;
	}
	front.row = slice_of(row.data, row.size - rest.size);
	splice.inserted = is_last ? front.row : rest;
	work->tree->count -= is_last ? front.count : end->count - front.count;
	*end =
	    is_last ? (struct tree_end){rest, end->count - front.count} : front;
	return splice_nodes(work, &splice, err);
}

/* The part in which a splice puts what comes. */
static int
find_part(const struct tree *tree, uint64_t from)
{
	if (from == 0 || from < tree->first.count)
		return 0;
	return from == tree->count || (from >= tree->count - tree->last.count)
	    ? 2
	    : 1;
}

/* Each part does what concerns its elements. */
static enum status
splice_parts(struct work *work, struct error *err)
{
	struct tree *tree = work->tree;
	const struct tree_splice *all = work->splice;
	const uint64_t ranks[] = {
	    0, tree->first.count, tree->count - tree->last.count, tree->count};
	uint64_t end = all->from + all->removed;
	int taker = find_part(tree, all->from);

	for (int i = 0; i < 3; i++) {
		struct tree_splice one = *all;
		uint64_t from = all->from > ranks[i] ? all->from : ranks[i];
		uint64_t until = end < ranks[i + 1] ? end : ranks[i + 1];

		one.from = from - ranks[i];
		one.removed = until > from ? until - from : 0;
		if (i != taker)
			one.inserted = SLICE_EMPTY;
		if (one.removed == 0 && one.inserted.size == 0)
			continue;
		if ((i == 1 ? splice_nodes(work, &one, err)
			    : splice_end(work,
				  i == 0 ? &tree->first : &tree->last, &one,
				  err)) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Keeps an end no larger than a leaf, and empty if there are no nodes. */
static enum status
settle(struct work *work, struct tree_end *end, struct error *err)
{
	if (work->tree->level == 0)
		return empty_end(work, end, 0, err);
	return end->row.size > TREE_LEAF_BYTES_MAX
	    ? empty_end(work, end, KEPT_BYTES, err)
	    : STATUS_OK;
}

enum status
tree_ends_splice(struct tree *tree, const struct tree_splice *splice,
    struct arena *memory, struct error *err)
{
	struct work work = {tree, splice, memory};
	uint64_t end = splice->from + splice->removed;
	bool pops = splice->inserted.size == 0;

	CHECK(end >= splice->from && end <= tree->count);
	if (tree->level == 0)
		return tree_splice(tree, splice, memory, err);
	if ((pops && splice->from == 0 && tree->first.count == 0 &&
		fill_end(&work, &tree->first, err) != STATUS_OK) ||
	    (pops && end == tree->count && tree->last.count == 0 &&
		fill_end(&work, &tree->last, err) != STATUS_OK) ||
	    splice_parts(&work, err) != STATUS_OK ||
	    settle(&work, &tree->first, err) != STATUS_OK)
		return err->code;
	return settle(&work, &tree->last, err);
}
