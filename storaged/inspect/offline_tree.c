#include "storaged/inspect/offline_tree.h"

#include "common/base/buffer.h"
#include "common/codec/checksum.h"
#include "common/codec/name_table.h"
#include "common/engine/types/type_encoding.h"

/* Of a tree that is not damaged. */
#define LEVEL_MAX 64u

struct walk {
	const struct offline_store *store;
	const struct large *large;
	offline_on_part *on_leaf;
	void *context;
	struct offline_tree *found;
	struct name_table seen; /* numbers of nodes */
	/* Sorted elements must not precede the last element or the bound. */
	struct buffer last;
	struct element last_element;
	struct element bound;
	bool has_last;
	bool has_bound;
	bool is_over;
};

uint64_t
offline_tree_digest(const struct element *element)
{
	return checksum64(element->member, checksum64(element->value, 0));
}

/* Whether the walk comes to this node for the first time. */
static bool
is_new(struct walk *walk, uint32_t number)
{
	struct slice name = slice_of(&number, sizeof(number));

	if (name_table_find(&walk->seen, 0, name) != NULL)
		return false;
	(void)name_table_add(&walk->seen, 0, name, sizeof(struct named));
	return true;
}

/* Elements */

static bool
has_keys(const struct walk *walk)
{
	return type_layout(walk->large->type)->tree_key != TREE_KEY_NONE;
}

/* Returns true if the element may come next. */
static bool
is_in_order(const struct walk *walk, const struct element *element)
{
	const struct type_encoding *encoding = type_encoding(walk->large->type);

	return !has_keys(walk) ||
	    ((!walk->has_last ||
		 encoding->compare(&walk->last_element, element) < 0) &&
		(!walk->has_bound ||
		    encoding->compare(&walk->bound, element) <= 0));
}

/* The last element is kept, since its node goes. */
static void
keep_last(struct walk *walk, const struct element *element)
{
	const uint8_t *bytes;

	if (!has_keys(walk))
		return;
	buffer_replace(&walk->last, element->member);
	buffer_append_slice(&walk->last, element->value);
	bytes = buffer_slice(&walk->last).data;
	walk->last_element =
	    (struct element){slice_of(bytes, element->member.size),
		slice_of(bytes + element->member.size, element->value.size)};
	walk->has_last = true;
}

/* Counts the elements of a leaf; false if something is wrong with them. */
static bool
read_leaf(struct walk *walk, struct packed leaf)
{
	enum value_type counted = large_counted_type(leaf.type);
	struct offline_tree *found = walk->found;
	struct packed rest = leaf;
	struct element element;
	bool is_right = true;

	while (packed_next(&rest, &element)) {
		is_right &= is_in_order(walk, &element);
		walk->has_bound = false;
		found->count++;
		found->record_count += element_is_record(leaf.type, &element);
		found->bytes += element_size(counted, &element);
		found->digest += offline_tree_digest(&element);
		keep_last(walk, &element);
	}
	walk->is_over = walk->on_leaf != NULL &&
	    !walk->on_leaf(
		walk->context, &(struct offline_part){.elements = leaf});
	return is_right && rest.elements.size == 0;
}

static enum status read_row(
    struct walk *walk, struct slice row, uint32_t level, struct error *err);

/* Reads a node of that level. *is_right is set if it is readable. */
static enum status
read_node(struct walk *walk, struct slice node, uint32_t level, bool *is_right,
    struct error *err)
{
	struct packed leaf;
	struct slice row;
	struct error ignored;

	*is_right = tree_node_open(node, walk->large->type, level, &row,
			&ignored) == STATUS_OK;
	if (!*is_right)
		return STATUS_OK;
	if (level > 0)
		return read_row(walk, row, level, err);
	*is_right = packed_open(node, &leaf) && read_leaf(walk, leaf);
	return STATUS_OK;
}

static enum status
read_child(struct walk *walk, const struct tree_child *child, uint32_t level,
    struct error *err)
{
	struct offline_tree *found = walk->found;
	uint64_t before = found->count;
	struct buffer node = {0};
	bool is_right = false;
	enum status status = STATUS_OK;

	if (is_new(walk, child->number))
		status = offline_store_get(walk->store,
		    large_node_key(walk->large->version, child->number), &node,
		    err);
	if (status == STATUS_OK && buffer_size(&node) > 0)
		status =
		    read_node(walk, buffer_slice(&node), level, &is_right, err);
	buffer_deinit(&node);
	if (!walk->is_over &&
	    (!is_right || found->count - before != child->count))
		found->damaged_nodes++;
	return status;
}

/* The children of a node of that level. */
static enum status
read_row(struct walk *walk, struct slice row, uint32_t level, struct error *err)
{
	bool is_first = true;

	while (row.size > 0 && !walk->is_over) {
		struct tree_child child;

		if (!tree_child_take(&row, walk->large->type, &child)) {
			walk->found->damaged_nodes++;
			return STATUS_OK;
		}
		/* The first one's means nothing. */
		if (!is_first && has_keys(walk)) {
			if (walk->has_last &&
			    type_encoding(walk->large->type)
				    ->compare(
					&walk->last_element, &child.bound) >= 0)
				walk->found->damaged_nodes++;
			walk->bound = child.bound;
			walk->has_bound = true;
		}
		is_first = false;
		if (read_child(walk, &child, level - 1, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Reads the elements that are stored in the head. */
static void
read_loose(struct walk *walk, struct slice row)
{
	const struct packed loose = {walk->large->type, UINT32_MAX, row};

	if (row.size > 0 && !walk->is_over && !read_leaf(walk, loose))
		walk->found->damaged_nodes++;
}

enum status
offline_tree_read(const struct offline_store *store, const struct large *large,
    offline_on_part *on_leaf, void *context, struct offline_tree *out,
    struct error *err)
{
	struct walk walk = {.store = store,
	    .large = large,
	    .on_leaf = on_leaf,
	    .context = context,
	    .found = out};
	enum status status = STATUS_OK;

	*out = (struct offline_tree){0};
	read_loose(&walk, large->first.row);
	if (large->level > LEVEL_MAX)
		out->damaged_nodes++;
	else if (large->level == 0)
		read_loose(&walk, large->root);
	else
		status = read_row(&walk, large->root, large->level, err);
	if (status == STATUS_OK)
		read_loose(&walk, large->last.row);
	name_table_deinit(&walk.seen);
	buffer_deinit(&walk.last);
	return status;
}
