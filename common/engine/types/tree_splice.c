#include "common/engine/types/tree_splice.h"

#include "common/base/arithmetic.h"
#include "common/codec/integer.h"
#include "common/engine/types/stream_child.h"
#include "common/engine/types/tree_cut.h"
#include "common/engine/types/tree_drop.h"
#include "common/engine/types/tree_editor.h"
#include "common/engine/types/tree_path.h"

/*
 * A node that shrinks below this fraction of its limit is merged with a
 * sibling, if together they fill at most this many quarters.
 */
#define POOR_SHARE 4
#define JOINED_QUARTERS 3

/* Nodes */

/* Edits a node, which then has `count` elements. Returns its row. */
static inline struct slice
edit_node(struct work *work, uint32_t level, uint32_t number, uint32_t count,
    const struct row_edit *edit)
{
	const struct tree *tree = work->tree;
	struct row_header header = level == 0
	    ? row_header_packed(tree->type, count)
	    : (struct row_header){
		  tree_node_head(tree->type), TREE_NODE_HEAD_BYTES};
	struct slice row;

	/* Only a damaged tree has a count of 0, which no header can store. */
	if (count > 0)
		return tree->editor->edit_node(
		    tree->nodes->context, number, header, edit);
	row = row_edit_copy(edit, work->memory);
	tree_put_part(work, level,
	    &(struct part){{.number = number, .count = count}, row});
	return row;
}

/* Applies an edit to the node of `child`: deletes, changes or splits it. */
static enum status
write_row(struct work *work, uint32_t level, const struct row_edit *edit,
    const struct tree_child *child, struct parts *parts, struct error *err)
{
	const struct tree_nodes *nodes = work->tree->nodes;
	size_t size = row_edit_size(edit);
	struct part part = {.child = *child};
	bool is_cut;

	if (size == 0) {
		nodes->remove(nodes->context, child->number);
		return STATUS_OK;
	}
	if (size > row_bytes_max(level)) {
		part.row = row_edit_copy(edit, work->memory);
		if (tree_row_is_full(work, level, part.row, &is_cut, err) !=
		    STATUS_OK)
			return err->code;
		if (is_cut)
			return tree_cut_row(
			    work, level, part.row, child, parts, err);
	}
	part.row =
	    edit_node(work, level, child->number, (uint32_t)child->count, edit);
	add_part(work, parts, &part);
	return STATUS_OK;
}

/* Going down */

static uint64_t
splice_end(const struct work *work)
{
	return work->splice->from + work->splice->removed;
}

/* Returns true if the insertion belongs to the range from `first`. */
static bool
takes_inserted(
    const struct work *work, uint64_t first, uint64_t count, bool is_last)
{
	uint64_t from = work->splice->from;

	return !work->is_inserted && from >= first &&
	    (from < first + count ||
		(from == first + count &&
		    (is_last || !work->splice->goes_right)));
}

/* Returns how many elements of the range from `first` are removed. */
static uint64_t
count_removed(const struct work *work, uint64_t first, uint64_t count)
{
	uint64_t from = u64_max(work->splice->from, first);
	uint64_t end = u64_min(splice_end(work), first + count);

	return u64_excess(end, from);
}

/* Applies the splice to the elements of a leaf, and updates *count. */
static enum status
splice_leaf(struct work *work, struct slice row, uint64_t first,
    uint64_t *count, bool takes, struct row_edit *out, struct error *err)
{
	uint64_t removed = count_removed(work, first, *count);
	uint64_t before = u64_excess(work->splice->from, first);
	struct slice rest = row;
	struct slice kept = row;
	struct slice gone;
	struct element element;

	/* The common case appends, or replaces the last element. */
	if (before == *count)
		rest.size = 0;
	else if (work->splice->last_bytes > 0 &&
	    work->splice->last_bytes <= row.size)
		rest = slice_of(row.data + row.size - work->splice->last_bytes,
		    work->splice->last_bytes);
	else
		for (uint64_t i = 0; i < before; i++)
			if (!element_take(&rest, work->tree->type, &element))
				return tree_fail(err);
	kept.size -= rest.size;
	gone = rest;
	for (uint64_t i = 0; i < removed; i++)
		if (!element_take(&rest, work->tree->type, &element))
			return tree_fail(err);
	gone.size -= rest.size;
	if (gone.size > 0 && work->splice->on_removed != NULL)
		work->splice->on_removed(work->splice->context, gone);
	*out = (struct row_edit){row, kept.size, gone.size,
	    takes ? work->splice->inserted : SLICE_EMPTY};
	*count += (takes ? work->inserted_count : 0) - removed;
	work->is_inserted |= takes;
	return STATUS_OK;
}

static enum status splice_row(struct work *work, uint32_t level,
    struct slice row, uint64_t first, struct row_edit *out, struct error *err);

/* Applies the splice to a child that begins at this rank, producing `parts`. */
static enum status
splice_child(struct work *work, uint32_t level, struct tree_child *child,
    uint64_t first, bool takes, struct parts *parts, struct error *err)
{
	struct row_edit edit;
	struct slice row;

	if (!takes && count_removed(work, first, child->count) == child->count)
		return tree_drop(work->tree, work->splice, level, child, err);
	if (tree_open_for_edit(work->tree, child->number, level, &row, err) !=
	    STATUS_OK)
		return err->code;
	if (level == 0) {
		if (splice_leaf(work, row, first, &child->count, takes, &edit,
			err) != STATUS_OK)
			return err->code;
	} else {
		if (splice_row(work, level, row, first, &edit, err) !=
		    STATUS_OK)
			return err->code;
		child->count += (takes ? work->inserted_count : 0) -
		    count_removed(work, first, child->count);
	}
	return write_row(work, level, &edit, child, parts, err);
}

/* The changed children of a node, and the unchanged ones around them. */
struct change {
	struct slice row; /* all children, before the change */
	struct slice before;
	struct slice last_before; /* the last child of these */
	struct parts parts;
	struct slice behind;
};

/*
 * Returns the items of a node that is appended to another. Its first child gets
 * the node's own separator key.
 */
static enum status
take_bound(struct work *work, uint32_t level, const struct tree_child *node,
    struct slice *row, struct error *err)
{
	enum value_type type = work->tree->type;
	struct tree_child first;
	uint8_t *bytes;

	if (level == 0)
		return STATUS_OK;
	if (!tree_child_take(row, type, &first))
		return tree_fail(err);
	first.bound = node->bound;
	bytes = arena_new(work->memory, tree_child_size(type, &first));
	*row = row_join(
	    work, slice_of(bytes, tree_child_store(bytes, type, &first)), *row);
	return STATUS_OK;
}

/*
 * Merges the changed child with its next or previous sibling, if it is almost
 * empty.
 */
static enum status
join_poor(
    struct work *work, uint32_t level, struct change *change, struct error *err)
{
	const struct tree_nodes *nodes = work->tree->nodes;
	enum value_type type = work->tree->type;
	struct part *part =
	    change->parts.count == 1 ? change->parts.list : NULL;
	bool is_behind = change->behind.size > 0;
	struct slice rest = is_behind ? change->behind : change->last_before;
	struct tree_child other;
	struct part joined;
	struct slice row;

	if (!work->joins || part == NULL || rest.size == 0 ||
	    part->row.size >= row_bytes_max(level) / POOR_SHARE)
		return STATUS_OK;
	if (!tree_child_take(&rest, type, &other))
		return tree_fail(err);
	if (tree_open_child(work->tree, &other, level, &row, err) != STATUS_OK)
		return err->code;
	if (row.size + part->row.size >
	    row_bytes_max(level) / 4 * JOINED_QUARTERS)
		return STATUS_OK;
	if (take_bound(work, level, is_behind ? &other : &part->child,
		is_behind ? &row : &part->row, err) != STATUS_OK)
		return err->code;
	joined.child = is_behind ? part->child : other;
	joined.child.count = part->child.count + other.count;
	joined.row = is_behind ? row_join(work, part->row, row)
			       : row_join(work, row, part->row);
	if (is_behind)
		change->behind = rest;
	else
		change->before.size -= change->last_before.size;
	nodes->remove(
	    nodes->context, is_behind ? other.number : part->child.number);
	tree_put_part(work, level, &joined);
	*part = joined;
	return STATUS_OK;
}

/* Encodes the changed children. The first child keeps its key. */
static enum status
finish_row(struct work *work, struct change *change,
    const struct element *bound, struct row_edit *out, struct error *err)
{
	enum value_type type = work->tree->type;
	struct parts *parts = &change->parts;
	size_t size = 0;
	uint8_t *bytes;

	if (change->before.size == 0 && parts->count == 0 &&
	    change->behind.size > 0) {
		struct part next = {0};

		if (!tree_child_take(&change->behind, type, &next.child))
			return tree_fail(err);
		add_part(work, parts, &next);
	}
	if (change->before.size == 0 && parts->count > 0)
		parts->list[0].child.bound = *bound;
	for (uint32_t i = 0; i < parts->count; i++)
		size += tree_child_size(type, &parts->list[i].child);
	bytes = arena_new(work->memory, size + 1);
	size = 0;
	for (uint32_t i = 0; i < parts->count; i++)
		size +=
		    tree_child_store(bytes + size, type, &parts->list[i].child);
	*out = (struct row_edit){change->row, change->before.size,
	    change->row.size - change->before.size - change->behind.size,
	    slice_of(bytes, size)};
	return STATUS_OK;
}

/*
 * Skips all children of a fixed size but the last two, if they have fewer than
 * *left elements. That sum needs no branch for each child.
 */
static inline void
pass_to_end(struct slice *children, size_t size, uint64_t *left)
{
	size_t count = u64_excess(children->size / size, 2);
	const uint8_t *child = children->data;
	uint32_t numbers = 0;
	uint64_t sum = 0;

#pragma GCC unroll 4
	for (size_t i = 0; i < count; i++, child += size) {
		numbers |= u32_load(child);
		sum += u32_load(child + sizeof(uint32_t));
	}
	/* The caller must pass one more, to find the preceding child. */
	if (count == 0 || numbers >= TREE_NODES_MAX ||
	    u32_load(child) >= TREE_NODES_MAX ||
	    sum + u32_load(child + sizeof(uint32_t)) >= *left)
		return;
	*left -= sum;
	*children = slice_of(child, children->size - count * size);
}

/*
 * Skips the children before the splice, except the last. These are often almost
 * all, because most changes are at the right end.
 */
static enum status
pass_before(struct work *work, uint64_t *first, struct change *change,
    struct error *err)
{
	enum value_type type = work->tree->type;
	const struct type_layout *layout = type_layout(type);
	const size_t size = layout->tree_key == TREE_KEY_ELEMENT
	    ? 0
	    : TREE_CHILD_BYTES + layout->member_bytes;
	uint64_t left = work->splice->from - *first;
	struct slice rest = change->behind;
	const uint8_t *last = rest.data;
	const uint8_t *before;
	struct tree_child child;

	if (work->splice->from <= *first)
		return STATUS_OK;
	if (size > 0 && splice_end(work) == work->tree->count)
		pass_to_end(&rest, size, &left);
	before = rest.data;
	/* Children of a fixed size need no decoding, unlike records. */
	for (; size > 0 && rest.size >= size &&
	     u32_load(rest.data) < TREE_NODES_MAX &&
	     u32_load(rest.data + sizeof(uint32_t)) < left;
	     before = rest.data) {
		left -= u32_load(rest.data + sizeof(uint32_t));
		last = before;
		rest = slice_of(rest.data + size, rest.size - size);
	}
	if (work->tree->has_records) {
		left -= stream_children_skip(&rest, left - 1, &last);
		before = rest.data;
	}
	for (; rest.size > 0; before = rest.data) {
		/* A constant type lets the compiler specialize the decoder. */
		if (type == VALUE_SORTED_SET
			? !tree_child_take(&rest, VALUE_SORTED_SET, &child)
			: !tree_child_take(&rest, type, &child))
			return tree_fail(err);
		if (child.count >= left)
			break;
		left -= child.count;
		last = before;
	}
	change->last_before = slice_of(last, (size_t)(before - last));
	change->before.size = (size_t)(before - change->before.data);
	change->behind.size -= change->before.size;
	change->behind.data = before;
	*first = work->splice->from - left;
	return STATUS_OK;
}

/* Changes the children of a node of that level, 1 or more. */
static enum status
splice_row(struct work *work, uint32_t level, struct slice row, uint64_t first,
    struct row_edit *out, struct error *err)
{
	struct change change = {
	    .row = row, .before = slice_of(row.data, 0), .behind = row};
	struct tree_child least;
	struct slice children = row;

	if (!tree_child_take(&children, work->tree->type, &least) ||
	    pass_before(work, &first, &change, err) != STATUS_OK)
		return tree_fail(err);
	while (change.behind.size > 0) {
		struct slice rest = change.behind;
		struct tree_child child;
		uint64_t count;
		bool takes;

		if (!tree_child_take(&rest, work->tree->type, &child))
			return tree_fail(err);
		count = child.count;
		takes = takes_inserted(work, first, count, rest.size == 0);
		if (takes || count_removed(work, first, count) > 0) {
			if (splice_child(work, level - 1, &child, first, takes,
				&change.parts, err) != STATUS_OK)
				return err->code;
		} else if (change.parts.count > 0 ||
		    first >= splice_end(work)) {
			break;
		} else {
			change.last_before = slice_of(
			    change.behind.data, change.behind.size - rest.size);
			change.before.size += change.last_before.size;
		}
		change.behind = rest;
		first += count;
	}
	if (join_poor(work, level - 1, &change, err) != STATUS_OK)
		return err->code;
	return finish_row(work, &change, &least.bound, out, err);
}

/* The root */

/* Splits a root that is too large, which adds a level. */
static enum status
grow(struct work *work, struct error *err)
{
	struct tree *tree = work->tree;

	for (;;) {
		struct change change = {0};
		struct row_edit edit;
		bool is_cut;

		if (tree->root.size <= (tree->level == 0
					       ? TREE_ROOT_BYTES_MAX
					       : TREE_ROOT_CHILDREN_BYTES_MAX))
			return STATUS_OK;
		if (tree_row_is_full(work, tree->level, tree->root, &is_cut,
			err) != STATUS_OK)
			return err->code;
		if (!is_cut)
			return STATUS_OK;
		if (tree_cut_root(work, &change.parts, err) != STATUS_OK ||
		    finish_row(work, &change, &change.parts.list->child.bound,
			&edit, err) != STATUS_OK)
			return err->code;
		tree->root = row_edit_copy(&edit, work->memory);
		tree->level++;
	}
}

/* Replaces a root by its only child, unless that is one large element. */
static enum status
shrink(struct work *work, struct error *err)
{
	struct tree *tree = work->tree;
	const struct tree_nodes *nodes = tree->nodes;

	if (tree->root.size == 0)
		tree->level = 0;
	while (tree->level > 0) {
		struct slice rest = tree->root;
		struct tree_child child;
		struct slice row;

		if (tree->type == VALUE_SORTED_SET
			? !tree_child_take(&rest, VALUE_SORTED_SET, &child)
			: !tree_child_take(&rest, tree->type, &child))
			return tree_fail(err);
		if (rest.size > 0)
			return STATUS_OK;
		if (tree_open_child(work->tree,
			&(struct tree_child){.number = child.number},
			tree->level - 1, &row, err) != STATUS_OK)
			return err->code;
		if (tree->level == 1 && row.size > TREE_LEAF_BYTES_MAX)
			return STATUS_OK;
		tree->root = row_join(work, row, SLICE_EMPTY);
		tree->level--;
		nodes->remove(nodes->context, child.number);
	}
	return STATUS_OK;
}

static bool
count_inserted(struct work *work)
{
	struct slice rest = work->splice->inserted;
	struct element element;

	for (; rest.size > 0; work->inserted_count++)
		if (!element_take(&rest, work->tree->type, &element))
			return false;
	return true;
}

static struct work
begin_work(
    struct tree *tree, uint64_t from, uint64_t removed, struct arena *memory)
{
	uint64_t end = from + removed;

	/* Appending to a value with a trailer replaces the trailer. */
	return (struct work){.tree = tree,
	    .memory = memory,
	    .is_at_end = end == tree->count &&
		(removed == 0 || type_layout(tree->type)->has_trailer),
	    .is_at_start = removed == 0 && from == 0 && tree->count > 0,
	    .joins = removed > 0 && from > 0 && end < tree->count};
}

/* Applies the last edit of a splice, and then adds or removes levels. */
static enum status
edit_root(struct work *work, const struct row_edit *edit, struct error *err)
{
	struct tree *tree = work->tree;

	tree->root = tree->editor == NULL
	    ? row_edit_copy(edit, work->memory)
	    : tree->editor->edit_row(tree->nodes->context, TREE_ROW_ROOT, edit);
	if (tree->root.size > TREE_ROOT_CHILDREN_BYTES_MAX &&
	    grow(work, err) != STATUS_OK)
		return err->code;
	return tree->level > 0 ? shrink(work, err) : STATUS_OK;
}

enum status
tree_splice(struct tree *tree, const struct tree_splice *splice,
    struct arena *memory, struct error *err)
{
	struct work work =
	    begin_work(tree, splice->from, splice->removed, memory);
	uint64_t count = tree->count;
	struct row_edit edit;
	enum status status;

	work.splice = splice;
	/* The counts in the nodes of a corrupt value may exceed its own. */
	if (splice->from > count || splice->removed > count - splice->from ||
	    !count_inserted(&work))
		return tree_fail(err);
	status = tree->level == 0
	    ? splice_leaf(&work, tree->root, 0, &count, true, &edit, err)
	    : splice_row(&work, tree->level, tree->root, 0, &edit, err);
	if (status != STATUS_OK)
		return status;
	tree->count += work.inserted_count - splice->removed;
	return edit_root(&work, &edit, err);
}

/* Splits, merges or deletes a child. *edit is its own, then its parent's. */
static enum status
reshape_child(struct work *work, uint32_t level, const struct tree_step *step,
    uint32_t count, struct row_edit *edit, struct error *err)
{
	struct change change = {.row = step->row,
	    .before = slice_of(
		step->row.data, (size_t)(step->chosen.data - step->row.data)),
	    .last_before = step->previous,
	    .behind = tree_step_after(step)};
	struct slice children[] = {step->row, step->chosen};
	struct tree_child least;
	struct tree_child child;

	if (!tree_child_take(&children[0], work->tree->type, &least) ||
	    !tree_child_take(&children[1], work->tree->type, &child))
		return tree_fail(err);
	child.count = count;
	if (write_row(work, level, edit, &child, &change.parts, err) !=
		STATUS_OK ||
	    join_poor(work, level, &change, err) != STATUS_OK)
		return err->code;
	return finish_row(work, &change, &least.bound, edit, err);
}

enum status
tree_splice_leaf(struct tree *tree, struct tree_path *path,
    const struct leaf_splice *splice, struct arena *memory, struct error *err)
{
	struct work work =
	    begin_work(tree, splice->from, splice->removed, memory);
	const uint32_t growth = (uint32_t)(splice->inserted - splice->removed);
	const struct row_edit *edit = &splice->edit;
	struct row_edit parent_edit;
	const uint32_t height = tree->level;
	uint8_t stored_count[sizeof(uint32_t)];

	path->is_resumable = height > 0;
	for (uint32_t level = 0; level < height; level++) {
		const struct tree_step *step = &path->steps[level];
		size_t offset = (size_t)(step->chosen.data - step->row.data) +
		    sizeof(uint32_t);
		uint32_t count = u32_load(step->row.data + offset) + growth;
		size_t bytes_max = row_bytes_max(level);
		size_t size = row_edit_size(edit);

		if (size <= bytes_max &&
		    size >= (work.joins ? bytes_max / POOR_SHARE : 1)) {
			struct slice row = edit_node(
			    &work, level, tree_step_number(step), count, edit);

			if (level > 0 && path->is_resumable)
				tree_step_move(
				    &path->steps[level - 1], row.data);
			u32_store(stored_count, count);
			parent_edit.row = step->row;
			parent_edit.offset = offset;
			parent_edit.removed = sizeof(stored_count);
			parent_edit.inserted =
			    slice_of(stored_count, sizeof(stored_count));
			edit = &parent_edit;
			continue;
		}
		path->is_resumable = false;
		parent_edit = *edit;
		edit = &parent_edit;
		if (reshape_child(&work, level, step, count, &parent_edit,
			err) != STATUS_OK)
			return err->code;
	}
	tree->count += splice->inserted - splice->removed;
	if (edit_root(&work, edit, err) != STATUS_OK)
		return err->code;
	path->is_resumable &= tree->level == height;
	if (path->is_resumable)
		tree_step_move(&path->steps[height - 1], tree->root.data);
	return STATUS_OK;
}
