#include "common/engine/types/tree.h"

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/integer.h"
#include "common/engine/types/stream_child.h"

/* The elements of a leaf that are buffered to visit them backwards. */
#define FEW 256

/*
 * Only the leaves with records, or within this many elements of an end, go
 * through the cache. Others are seldom read again.
 */
#define OUTER_ELEMENTS 128u

struct tree
tree_of_packed(const struct packed *packed)
{
	uint64_t records = tree_record_count(packed->type, packed->elements);

	return (struct tree){.type = packed->type,
	    .count = packed->count,
	    .record_count = records,
	    .has_records = records > 0,
	    .root = packed->elements};
}

enum status
tree_fail(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "some elements of the value cannot be read");
}

/* Nodes */

/* Such keys vary in size. */
static bool
has_element_keys(enum value_type type)
{
	return type_layout(type)->tree_key == TREE_KEY_ELEMENT;
}

size_t
tree_child_size(enum value_type type, const struct tree_child *child)
{
	size_t size = child->bound.value.size;

	if (element_is_record(type, &child->bound))
		return TREE_CHILD_BYTES + varint_size(size) + size;
	return TREE_CHILD_BYTES +
	    (has_element_keys(type) ? element_size(type, &child->bound)
				    : child->bound.member.size);
}

size_t
tree_child_store(
    uint8_t *bytes, enum value_type type, const struct tree_child *child)
{
	bool is_record = element_is_record(type, &child->bound);
	struct slice id = child->bound.member;

	u32_store(
	    bytes, child->number | (is_record ? TREE_CHILD_IS_RECORD : 0));
	u32_store(bytes + sizeof(uint32_t), (uint32_t)child->count);
	bytes += TREE_CHILD_BYTES;
	if (is_record) {
		struct slice key = child->bound.value;

		memcpy(
		    bytes + varint_store(bytes, key.size), key.data, key.size);
		return tree_child_size(type, child);
	}
	if (has_element_keys(type))
		return TREE_CHILD_BYTES +
		    element_store(bytes, type, &child->bound);
	if (id.size > 0)
		memcpy(bytes, id.data, id.size);
	return TREE_CHILD_BYTES + id.size;
}

enum status
tree_open_child(const struct tree *tree, const struct tree_child *child,
    uint32_t level, struct slice *out, struct error *err)
{
	struct slice node;

	if (tree->nodes->get(tree->nodes->context, child->number, &node, err) !=
	    STATUS_OK)
		return err->code;
	return tree_node_open(node, tree->type, level, out, err);
}

static inline uint32_t
decode_items(enum value_type type, struct slice row, uint32_t level,
    struct tree_item *items, uint32_t count_max)
{
	struct tree_child child = {.count = 1};
	struct slice rest = row;
	uint32_t count = 0;

	for (uint64_t rank = 0; rest.size > 0; rank += child.count) {
		if (count == count_max || rank > UINT32_MAX)
			return 0;
		items[count++] = (struct tree_item){
		    (uint32_t)(rest.data - row.data), (uint32_t)rank};
		if (level > 0 ? !tree_child_take(&rest, type, &child)
			      : !element_take(&rest, type, &child.bound))
			return 0;
	}
	return count;
}

uint32_t
tree_node_decode(enum value_type type, struct slice row, uint32_t level,
    struct tree_item *items, uint32_t count_max)
{
	/* A constant type lets the compiler specialize the loop. */
	return type == VALUE_SORTED_SET
	    ? decode_items(VALUE_SORTED_SET, row, level, items, count_max)
	    : decode_items(type, row, level, items, count_max);
}

/* Finding */

/* Inlined, because a search calls it about fifty times. */
static inline bool
is_before(const struct tree_target *target, const struct element *element)
{
	int order = 0;

	if ((target->order & TREE_BY_SCORE) != 0) {
		double score = score_load(element->value);
		double wanted = score_load(target->element.value);

		if (LIKELY(score != wanted))
			return score < wanted;
	}
	if ((target->order & TREE_BY_MEMBER) != 0)
		order = slice_compare(element->member, target->element.member);
	return order < 0 || (order == 0 && target->is_behind);
}

/* Adds the elements before the target in a leaf to *rank. */
static inline bool
pass_elements(enum value_type type, struct slice row,
    const struct tree_target *target, uint64_t *rank)
{
	struct element element;

	for (; row.size > 0; ++*rank) {
		if (!element_take(&row, type, &element))
			return false;
		if (!is_before(target, &element))
			break;
	}
	return true;
}

/*
 * Returns the children from the target's own on, and adds the counts of the
 * others to *rank. The members of a sorted set need not be in order, so no
 * binary search is possible for them alone.
 */
static inline struct slice
skip_to_target(enum value_type type, const struct tree_node *node,
    const struct tree_target *target, uint64_t *rank)
{
	const struct tree_item *item = node->items;

	if (item == NULL ||
	    (type == VALUE_SORTED_SET && target->order == TREE_BY_MEMBER))
		return node->row;
	for (uint32_t left = node->count; left > 1; left -= left / 2) {
		struct slice rest =
		    text_behind(node->row, item[left / 2].offset);
		struct tree_child child;

		if (tree_child_take(&rest, type, &child) &&
		    is_before(target, &child.bound))
			item += left / 2;
	}
	*rank += item->rank;
	return text_behind(node->row, item->offset);
}

/* Adds the counts of the children before the target. *out is its child. */
static inline bool
pass_children(enum value_type type, const struct tree_node *node,
    const struct tree_target *target, uint64_t *rank, struct tree_child *out)
{
	struct slice row = skip_to_target(type, node, target, rank);
	struct tree_child next;

	if (!tree_child_take(&row, type, out))
		return false;
	while (row.size > 0) {
		if (!tree_child_take(&row, type, &next))
			return false;
		if (!is_before(target, &next.bound))
			break;
		*rank += out->count;
		out->number = next.number;
		out->count = next.count;
	}
	return true;
}

/* Returns the items from the one that has a rank on, and adjusts the rank. */
static inline struct slice
skip_to_rank(const struct tree_node *node, uint64_t *rank)
{
	const struct tree_item *item = node->items;

	if (item == NULL)
		return node->row;
	for (uint32_t left = node->count; left > 1; left -= left / 2)
		if (item[left / 2].rank <= *rank)
			item += left / 2;
	*rank -= item->rank;
	return text_behind(node->row, item->offset);
}

enum status
tree_find(const struct tree *tree, const struct tree_target *target,
    struct tree_position *out, struct error *err)
{
	/* A constant type lets the compiler specialize the loops. */
	bool is_set = tree->type == VALUE_SORTED_SET;
	struct tree_node node;
	uint64_t rank = 0;

	if (tree_open_root(tree, &node, err) != STATUS_OK)
		return err->code;
	for (uint32_t level = tree->level; level > 0; level--) {
		struct tree_child child;

		if (is_set ? !pass_children(
				 VALUE_SORTED_SET, &node, target, &rank, &child)
			   : !pass_children(
				 tree->type, &node, target, &rank, &child))
			return tree_fail(err);
		if (tree_open_node(tree, &child, level - 1, false, &node,
			err) != STATUS_OK)
			return err->code;
	}
	out->first = rank;
	if (is_set ? !pass_elements(VALUE_SORTED_SET, node.row, target, &rank)
		   : !pass_elements(tree->type, node.row, target, &rank))
		return tree_fail(err);
	out->rank = rank;
	return STATUS_OK;
}

/*
 * Skips directly to the last child, if all children have the same size. The
 * last element is the one that is read most often.
 */
static void
pass_to_last(const struct tree *tree, struct slice *row)
{
	size_t size = TREE_CHILD_BYTES + type_layout(tree->type)->member_bytes;

	if (row->size > size)
		*row = slice_of(row->data + row->size - size, size);
}

enum status
tree_outer_leaf(const struct tree *tree, bool is_last, struct tree_end *out,
    struct error *err)
{
	*out = (struct tree_end){.row = tree->root};
	for (uint32_t level = tree->level; level > 0; level--) {
		struct tree_child child;

		if (is_last)
			pass_to_last(tree, &out->row);
		if (!tree_child_take(&out->row, tree->type, &child) ||
		    child.count == 0)
			return tree_fail(err);
		out->count = child.count;
		if (tree_open_child(tree, &child, level - 1, &out->row, err) !=
		    STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Finds the child that has a rank, and makes that the rank within it. */
static inline bool
find_child(enum value_type type, struct slice row, uint64_t *rank,
    struct tree_child *out)
{
	struct tree_child child;
	uint64_t left = *rank;

	for (;; left -= child.count) {
		if (!tree_child_take(&row, type, &child))
			return false;
		if (left < child.count)
			break;
	}
	*rank = left;
	out->number = child.number;
	return true;
}

/*
 * For an element that is in a node: finds elements of its leaf, and its rank
 * among them.
 */
static enum status
find_leaf(const struct tree *tree, struct slice *row, uint64_t *rank,
    struct error *err)
{
	bool is_hot = *rank < OUTER_ELEMENTS ||
	    tree_inner_count(tree) - *rank <=
		OUTER_ELEMENTS + tree->record_count;
	struct tree_node node;
	struct tree_end leaf;

	if (*rank + 1 == tree_inner_count(tree) && tree->level > 0 &&
	    !has_element_keys(tree->type) && !tree->has_records &&
	    tree->cache == NULL) {
		if (tree_outer_leaf(tree, true, &leaf, err) != STATUS_OK)
			return err->code;
		*row = leaf.row;
		*rank = leaf.count - 1;
		return STATUS_OK;
	}
	if (tree_open_root(tree, &node, err) != STATUS_OK)
		return err->code;
	for (uint32_t level = tree->level; level > 0; level--) {
		struct slice children = skip_to_rank(&node, rank);
		const uint8_t *last = NULL;
		struct tree_child child;

		if (tree->type == VALUE_STREAM)
			*rank -= stream_children_skip(&children, *rank, &last);
		/* A constant type lets the compiler specialize the loop. */
		if (tree->type == VALUE_SORTED_SET
			? !find_child(VALUE_SORTED_SET, children, rank, &child)
			: !find_child(tree->type, children, rank, &child))
			return tree_fail(err);
		if (tree_open_node(tree, &child, level - 1, is_hot, &node,
			err) != STATUS_OK)
			return err->code;
	}
	*row = skip_to_rank(&node, rank);
	return STATUS_OK;
}

/* Also finds an element that is in the ends of a list. */
static enum status
find_rank(const struct tree *tree, struct slice *row, uint64_t *rank,
    struct error *err)
{
	uint64_t inner = tree_inner_count(tree);

	*row = tree->first.row;
	if (*rank < tree->first.count)
		return STATUS_OK;
	*rank -= tree->first.count;
	if (*rank < inner)
		return find_leaf(tree, row, rank, err);
	*row = tree->last.row;
	*rank -= inner;
	return STATUS_OK;
}

static inline bool
element_at(
    enum value_type type, struct slice row, uint64_t rank, struct element *out)
{
	struct element skipped;

	for (; rank > 0; rank--)
		if (!element_take(&row, type, &skipped))
			return false;
	return element_take(&row, type, out);
}

enum status
tree_at(const struct tree *tree, uint64_t rank, struct element *out,
    struct error *err)
{
	struct slice row;

	if (find_rank(tree, &row, &rank, err) != STATUS_OK)
		return err->code;
	/* Each command on a stream reads its trailer: specialize that. */
	return (tree->type == VALUE_STREAM
		       ? element_at(VALUE_STREAM, row, rank, out)
		       : element_at(tree->type, row, rank, out))
	    ? STATUS_OK
	    : tree_fail(err);
}

/* Consumes up to *count elements of a sorted set, and subtracts them. */
static inline bool
consume_elements(struct slice *row, uint64_t *count)
{
	struct slice rest = *row;
	struct element element;
	uint64_t left = *count;

	for (; left > 0 && rest.size > 0; left--)
		if (!element_take(&rest, VALUE_SORTED_SET, &element))
			return false;
	*row = rest;
	*count = left;
	return true;
}

enum status
tree_copy(const struct tree *tree, const struct tree_range *range,
    struct tree_copy *out, struct error *err)
{
	uint64_t left = range->end - range->from;

	out->size = 0;
	out->fits = true;
	while (left > 0) {
		uint64_t rank = range->end - left;
		const uint8_t *start;
		struct slice row;
		size_t size;

		if (find_leaf(tree, &row, &rank, err) != STATUS_OK)
			return err->code;
		if (!consume_elements(&row, &rank) || row.size == 0)
			return tree_fail(err);
		start = row.data;
		if (!consume_elements(&row, &left))
			return tree_fail(err);
		size = (size_t)(row.data - start);
		out->fits = size <= out->capacity - out->size;
		if (!out->fits)
			break;
		memcpy(out->bytes + out->size, start, size);
		out->size += size;
	}
	return STATUS_OK;
}

/* Visiting */

struct visit {
	const struct tree *tree;
	struct tree_range range;
	tree_visitor *visit;
	void *context;
	bool is_over;
};

static bool
show(struct visit *visit, uint64_t rank, const struct element *element)
{
	visit->is_over = !visit->visit(visit->context, rank, element);
	return !visit->is_over;
}

/*
 * Decodes the elements with ranks from `start` up to `end` into `out`. *rank is
 * that of the row's first element, and afterwards of the first unread one.
 */
static inline bool
decode_elements(enum value_type type, struct slice row, uint64_t *rank,
    uint64_t start, uint64_t end, struct element *out)
{
	struct element skipped;
	uint64_t at = *rank;

	for (; at < start && row.size > 0; at++)
		if (!element_take(&row, type, &skipped))
			return false;
	for (; at < end && row.size > 0; at++)
		if (!element_take(&row, type, out++))
			return false;
	*rank = at;
	return true;
}

/*
 * Visits elements backwards. They can only be decoded forwards, so they are
 * buffered in chunks.
 */
static enum status
visit_leaf_backwards(
    struct visit *visit, struct slice row, uint64_t first, struct error *err)
{
	enum value_type type = visit->tree->type;
	uint64_t end = visit->range.end;
	struct element few[FEW];

	while (end > first && end > visit->range.from && !visit->is_over) {
		uint64_t rank = first;
		uint64_t start = end - first > FEW ? end - FEW : first;

		if (type == VALUE_SORTED_SET
			? !decode_elements(
			      VALUE_SORTED_SET, row, &rank, start, end, few)
			: !decode_elements(type, row, &rank, start, end, few))
			return tree_fail(err);
		/* The leaf has fewer elements than requested. */
		end = rank;
		while (end > start && end > visit->range.from &&
		    show(visit, end - 1, &few[end - 1 - start]))
			end--;
	}
	return STATUS_OK;
}

static enum status
visit_leaf(
    struct visit *visit, struct slice row, uint64_t first, struct error *err)
{
	struct element element;

	if (visit->range.is_backwards)
		return visit_leaf_backwards(visit, row, first, err);
	for (; row.size > 0 && first < visit->range.end; first++) {
		if (!element_take(&row, visit->tree->type, &element))
			return tree_fail(err);
		if (first >= visit->range.from && !show(visit, first, &element))
			break;
	}
	return STATUS_OK;
}

static enum status visit_children(struct visit *visit, struct slice row,
    uint32_t level, uint64_t first, struct error *err);

/* Returns a node's children from the range's first on, and adjusts *first. */
static struct slice
skip_to_range(
    const struct visit *visit, const struct tree_node *node, uint64_t *first)
{
	uint64_t rank = visit->range.from - *first;
	struct slice row;

	if (visit->range.from <= *first)
		return node->row;
	row = skip_to_rank(node, &rank);
	*first = visit->range.from - rank;
	return row;
}

/* Visits the part of the range in a child that begins at this rank. */
static enum status
visit_child(struct visit *visit, const struct tree_child *child, uint32_t level,
    uint64_t first, struct error *err)
{
	struct buffer copy = {0};
	enum status status;
	struct tree_node node;

	if (tree_open_node(visit->tree, child, level, false, &node, err) !=
	    STATUS_OK)
		return err->code;
	if (level == 0)
		return visit_leaf(visit, node.row, first, err);
	/* The node is borrowed until the next lookup. */
	buffer_append_slice(&copy, skip_to_range(visit, &node, &first));
	status = visit_children(visit, buffer_slice(&copy), level, first, err);
	buffer_deinit(&copy);
	return status;
}

/* After a cache miss, prefetches the nodes that are visited next. */
static void
ask_ahead(const struct visit *visit, struct slice row, uint64_t first)
{
	const struct tree_nodes *nodes = visit->tree->nodes;
	struct tree_child child;
	struct slice node;
	struct error ignored;

	for (; first < visit->range.end &&
	     tree_child_take(&row, visit->tree->type, &child);
	     first += child.count)
		if (first + child.count > visit->range.from)
			(void)!nodes->get(
			    nodes->context, child.number, &node, &ignored);
}

/* Visits children forwards, and skips those before the range. */
static enum status
visit_forwards(struct visit *visit, struct slice row, uint32_t level,
    uint64_t first, struct error *err)
{
	const uint8_t *last = NULL;
	struct tree_child child;

	if (visit->tree->type == VALUE_STREAM && visit->range.from > first)
		first += stream_children_skip(
		    &row, visit->range.from - first, &last);
	for (; row.size > 0 && first < visit->range.end && !visit->is_over;
	     first += child.count) {
		if (!tree_child_take(&row, visit->tree->type, &child))
			return tree_fail(err);
		if (first + child.count <= visit->range.from)
			continue;
		if (visit_child(visit, &child, level - 1, first, err) ==
		    STATUS_OK)
			continue;
		if (err->code == STATUS_COLD)
			ask_ahead(visit, row, first + child.count);
		return err->code;
	}
	return STATUS_OK;
}

/*
 * Finds the child that has the rank before `end`, or else the last one. Adds
 * the counts of the children before it to *start.
 */
static inline bool
find_child_before(enum value_type type, struct slice row, uint64_t end,
    uint64_t *start, struct tree_child *out)
{
	struct tree_child child;
	uint64_t rank = *start;

	for (;; rank += child.count) {
		if (!tree_child_take(&row, type, &child))
			return false;
		if (rank + child.count >= end || row.size == 0)
			break;
	}
	*start = rank;
	*out =
	    (struct tree_child){.number = child.number, .count = child.count};
	return true;
}

/* Visits children backwards. Finding each one takes a linear search. */
static enum status
visit_backwards(struct visit *visit, struct slice row, uint32_t level,
    uint64_t first, struct error *err)
{
	enum value_type type = visit->tree->type;

	while (!visit->is_over && visit->range.end > first &&
	    visit->range.end > visit->range.from) {
		uint64_t end = visit->range.end;
		uint64_t start = first;
		struct tree_child child;

		/* A constant type lets the compiler specialize the loop. */
		if (type == VALUE_SORTED_SET
			? !find_child_before(
			      VALUE_SORTED_SET, row, end, &start, &child)
			: !find_child_before(type, row, end, &start, &child))
			return tree_fail(err);
		if (visit_child(visit, &child, level - 1, start, err) !=
		    STATUS_OK) {
			if (err->code == STATUS_COLD)
				ask_ahead(visit, row, first);
			return err->code;
		}
		/* The rest of the range precedes this child. */
		visit->range.end = start;
	}
	return STATUS_OK;
}

static enum status
visit_children(struct visit *visit, struct slice row, uint32_t level,
    uint64_t first, struct error *err)
{
	return (visit->range.is_backwards ? visit_backwards : visit_forwards)(
	    visit, row, level, first, err);
}

/* The first elements, those in nodes, the last ones. */
#define PARTS 3

static enum status
visit_root(struct visit *visit, uint64_t first, struct error *err)
{
	const struct tree *tree = visit->tree;
	struct tree_node root;
	struct slice row;

	if (tree_open_root(tree, &root, err) != STATUS_OK)
		return err->code;
	/* Unlike its copy in the cache, this outlasts other lookups. */
	root.row = tree->root;
	row = skip_to_range(visit, &root, &first);
	return visit_children(visit, row, tree->level, first, err);
}

static enum status
visit_part(struct visit *visit, int part, uint64_t first, struct error *err)
{
	const struct tree *tree = visit->tree;

	if (part == 1 && tree->level > 0)
		return visit_root(visit, first, err);
	return visit_leaf(visit,
	    part == 0       ? tree->first.row
		: part == 1 ? tree->root
			    : tree->last.row,
	    first, err);
}

enum status
tree_visit(const struct tree *tree, const struct tree_range *range,
    tree_visitor *visit, void *context, struct error *err)
{
	struct visit all = {
	    .tree = tree, .range = *range, .visit = visit, .context = context};
	const uint64_t ranks[PARTS + 1] = {
	    0, tree->first.count, tree->count - tree->last.count, tree->count};

	if (tree->level > TREE_LEVEL_MAX)
		return tree_fail(err);
	for (int i = 0; i < PARTS && !all.is_over; i++) {
		int part = range->is_backwards ? PARTS - 1 - i : i;
		uint64_t end = ranks[part + 1];

		all.range.end = range->end < end ? range->end : end;
		if (all.range.end > ranks[part] && range->from < end &&
		    visit_part(&all, part, ranks[part], err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}
