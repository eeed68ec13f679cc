/*
 * tree - the counted B+ tree that stores lists, sorted sets and streams.
 *
 * Leaves hold the elements. An inner node holds the number, the element count
 * and the separator key of each child. So an element is found by rank or by key
 * in one lookup for each level. Each node is an entry of the store, except the
 * root, which is in the key's own entry. A small value is only a root.
 *
 * Bytes: FORMAT.md, "Trees". Splitting and merging are part of the format:
 * tree_splice.h.
 *
 * Failure    Errors of the store. After STATUS_COLD, the nodes that are needed
 *            next are being prefetched too.
 * Ownership  Elements are borrowed until the next lookup.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_TREE_H
#define COMMON_ENGINE_TYPES_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/codec/integer.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/value_type.h"

/* Where a child or an element begins in its node. */
struct tree_item {
	uint32_t offset; /* in the encoded items */
	uint32_t rank; /* the elements of the node before it */
};

/* An opened node. With `items`, a search in it is binary. */
struct tree_node {
	struct slice row; /* the encoded items */
	const struct tree_item *items; /* or NULL */
	uint32_t count; /* of `items`, at least 1 */
};

/* Stands for the root, which is not among the numbered nodes. */
#define TREE_ROOT_NUMBER UINT32_MAX

/* Decoded copies of nodes. */
struct tree_cache {
	void *context;
	/* Borrowed until the next call, or the next lookup. */
	enum status (*open)(void *context, uint32_t number, uint32_t level,
	    struct tree_node *out, struct error *err);
};

/* The storage of all nodes except the root, by node number. */
struct tree_nodes {
	void *context;
	/* Borrowed until the next call. */
	enum status (*get)(void *context, uint32_t number, struct slice *node,
	    struct error *err);
	/* NULL for readers. */
	void (*put)(void *context, uint32_t number, struct slice node);
	void (*remove)(void *context, uint32_t number);
};

/* The bound of node numbers, and the greatest number of elements. */
#define TREE_NODES_MAX ((uint64_t)1 << 31)
#define TREE_ELEMENTS_MAX UINT32_MAX

/* The limit of an intact tree, whose nodes have at least two children. */
#define TREE_LEVEL_MAX 64

/* The first or the last elements of a list, beside the nodes: tree_ends.h. */
struct tree_end {
	struct slice row;
	uint64_t count;
};

struct tree_editor;

struct tree {
	enum value_type type;
	uint32_t level; /* of the root; 0: it has elements */
	uint64_t count; /* of elements */
	uint64_t next; /* node numbers allocated so far */
	struct slice root; /* encoded elements or children */
	struct tree_end first; /* both ends are empty at level 0 */
	struct tree_end last;
	uint64_t record_count; /* of the elements: tree_record.h */
	bool has_records; /* now or earlier, so separator keys may be records */
	const struct tree_nodes *nodes;
	const struct tree_editor *editor; /* or NULL: tree_editor.h */
	const struct tree_cache *cache; /* or NULL */
};

/* Returns the tree of an inline value. */
struct tree tree_of_packed(const struct packed *packed);

/* The part of elements that is compared. The ids of a stream are members. */
enum tree_order {
	TREE_BY_SCORE = 1,
	TREE_BY_MEMBER = 2,
	TREE_BY_BOTH = 3, /* by member where scores are equal */
};

/* A position: before the elements that equal `element`, or after them. */
struct tree_target {
	struct element element;
	enum tree_order order;
	bool is_behind;
};

struct tree_position {
	uint64_t rank; /* how many elements are before it */
	uint64_t first; /* the rank of the first element of its leaf */
};

enum status tree_find(const struct tree *tree, const struct tree_target *target,
    struct tree_position *out, struct error *err) MUST_CHECK;

/* Finds an element by its rank, which is below the tree's count. */
enum status tree_at(const struct tree *tree, uint64_t rank, struct element *out,
    struct error *err) MUST_CHECK;

/* Called for each element. Returns false to stop. */
typedef bool
tree_visitor(void *context, uint64_t rank, const struct element *element);

/*
 * Visits the ranks from `from` up to, but excluding, `end`, in either
 * direction.
 */
struct tree_range {
	uint64_t from;
	uint64_t end;
	bool is_backwards;
};

enum status tree_visit(const struct tree *tree, const struct tree_range *range,
    tree_visitor *visit, void *context, struct error *err) MUST_CHECK;

/* Memory for the encoded elements of a short range. */
struct tree_copy {
	uint8_t *bytes;
	size_t capacity;
	size_t size;
	bool fits; /* if not, `bytes` has only some of them */
};

/* Copies a range of a sorted set in ascending order, whatever its direction. */
enum status tree_copy(const struct tree *tree, const struct tree_range *range,
    struct tree_copy *out, struct error *err) MUST_CHECK;

/* Nodes */

/* How many elements are in nodes, and not at the ends. */
static inline uint64_t
tree_inner_count(const struct tree *tree)
{
	return tree->count - tree->first.count - tree->last.count;
}

/* The elements of the first or the last leaf of a list. */
enum status tree_outer_leaf(const struct tree *tree, bool is_last,
    struct tree_end *out, struct error *err) MUST_CHECK;

/* A child of a node. */
struct tree_child {
	uint32_t number;
	uint64_t count; /* of its elements */
	/*
	 * The separator key, if the type has keys: at most the child's first
	 * element, and greater than all elements before it. It may be a prefix.
	 */
	struct element bound;
};

/* Returns the encoded items of a child, which is a node of this level. */
enum status
tree_open_child(const struct tree *tree, const struct tree_child *child,
    uint32_t level, struct slice *out, struct error *err) MUST_CHECK;

/* Opens the root, through the cache if the tree has one. */
static inline MUST_CHECK enum status
tree_open_root(
    const struct tree *tree, struct tree_node *out, struct error *err)
{
	*out = (struct tree_node){.row = tree->root};
	return tree->cache == NULL
	    ? STATUS_OK
	    : tree->cache->open(tree->cache->context, TREE_ROOT_NUMBER,
		  tree->level, out, err);
}

/* Likewise for a child. A leaf goes through the cache only if `is_hot`. */
static inline MUST_CHECK enum status
tree_open_node(const struct tree *tree, const struct tree_child *child,
    uint32_t level, bool is_hot, struct tree_node *out, struct error *err)
{
	if (tree->cache != NULL && (level > 0 || is_hot))
		return tree->cache->open(
		    tree->cache->context, child->number, level, out, err);
	out->items = NULL;
	return tree_open_child(tree, child, level, &out->row, err);
}

/* The fixed-size fields of a child, which precede its key. */
#define TREE_CHILD_BYTES 8u

/* Set in the stored number of a child whose separator key is a record. */
#define TREE_CHILD_IS_RECORD ((uint32_t)1 << 31)

/* Decodes and consumes the key of such a child, and clears that bit. */
static inline bool
tree_child_take_record(struct slice *rest, struct tree_child *child)
{
	uint64_t size;

	child->number &= ~TREE_CHILD_IS_RECORD;
	child->bound.member = slice_of(tree_record_member, STREAM_ID_BYTES);
	return varint_take(rest, &size) &&
	    bytes_take(rest, size, &child->bound.value) &&
	    tree_is_record(&child->bound);
}

/* Decodes and consumes the first child; false if there is none. */
static inline bool
tree_child_take(
    struct slice *children, enum value_type type, struct tree_child *out)
{
	const struct type_layout *layout = type_layout(type);
	struct slice rest = *children;

	if (rest.size < TREE_CHILD_BYTES)
		return false;
	out->number = u32_load(rest.data);
	out->count = u32_load(rest.data + sizeof(uint32_t));
	out->bound = (struct element){0};
	rest.data += TREE_CHILD_BYTES;
	rest.size -= TREE_CHILD_BYTES;
	if (out->number >= TREE_NODES_MAX) {
		*children = rest;
		return layout->has_records &&
		    tree_child_take_record(children, out);
	}
	if ((layout->tree_key == TREE_KEY_MEMBER &&
		!bytes_take(&rest, layout->member_bytes, &out->bound.member)) ||
	    (layout->tree_key == TREE_KEY_ELEMENT &&
		!element_take(&rest, type, &out->bound)))
		return false;
	*children = rest;
	return true;
}

size_t tree_child_size(enum value_type type, const struct tree_child *child);
size_t tree_child_store(
    uint8_t *bytes, enum value_type type, const struct tree_child *child);

/*
 * Sets the items of a node of this level, and returns their count.
 * Returns 0 if the row is malformed, or has more than `count_max`.
 */
uint32_t tree_node_decode(enum value_type type, struct slice row,
    uint32_t level, struct tree_item *items, uint32_t count_max);

/* Sets `err` for a tree that cannot be read, and returns CORRUPT. */
enum status tree_fail(struct error *err);

/* The header of an inner node. A leaf is an inline value. */
#define TREE_NODE_HEAD_BYTES 1u
#define TREE_NODE_FORM 0x40u /* in its high bits, above the type */

static inline uint8_t
tree_node_head(enum value_type type)
{
	return (uint8_t)(TREE_NODE_FORM | type);
}

/* Returns a node's encoded items. CORRUPT if it does not fit that level. */
static inline MUST_CHECK enum status
tree_node_open(struct slice node, enum value_type type, uint32_t level,
    struct slice *out, struct error *err)
{
	struct packed packed;
	uint8_t head;

	if (level == 0) {
		if (!packed_open(node, &packed) || packed.type != type)
			return tree_fail(err);
		*out = packed.elements;
		return STATUS_OK;
	}
	if (!u8_take(&node, &head) || head != tree_node_head(type))
		return tree_fail(err);
	*out = node;
	return STATUS_OK;
}

#endif
