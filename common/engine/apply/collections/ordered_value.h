/*
 * ordered_value - the common part of applying mutations to lists, sorted sets
 * and streams.
 *
 * Private to common/engine/apply. Each such value is a B+ tree
 * (common/engine/types/tree.h), and an inline value is a tree with only a root.
 * Every change is a splice: remove a range of ranks, and insert elements there.
 * So each command is implemented once for all sizes. This module opens the
 * value, calls the type's table (type_apply.h), and writes the changed nodes
 * and the metadata.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_ORDERED_VALUE_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_ORDERED_VALUE_H

#include "common/base/arena_mark.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/large_nodes.h"

/* A value while a command changes it. */
struct ordered {
	struct step *step;
	struct ordered_change change;
	struct large large;
	struct tree tree;
	struct large_nodes nodes;
	uint64_t bytes; /* element_size() of all */
	bool was_large;
	bool is_changed;
	enum group_result result;
};

/*
 * Returns true for a TAKE_ONCE that follows a successful pop. It is skipped,
 * whatever the type of its key.
 */
bool ordered_value_is_passed(struct step *step);

/* Applies the command's mutation. */
enum status ordered_value_change(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

/*
 * Opens the step's value, which is absent or has this type, only to read it.
 * Returns false if it is malformed.
 */
bool ordered_value_read(
    struct step *step, enum value_type type, struct ordered *out);

/* Helpers for all ordered types */

/* Changes the tree, and accounts for the inserted and removed bytes. */
enum status ordered_splice(struct ordered *value,
    const struct tree_splice *splice, struct error *err) MUST_CHECK;

/* The same for one leaf of a sorted set. */
enum status ordered_splice_leaf(struct ordered *value, struct tree_path *path,
    const struct leaf_splice *splice, struct error *err) MUST_CHECK;

enum status ordered_remove(struct ordered *value, uint64_t from, uint64_t count,
    struct error *err) MUST_CHECK;

/*
 * For a command with many splices, between two of them: frees the step's memory
 * after the mark once that is worthwhile. Only the tree stays valid. Returns
 * true if it has done so.
 */
bool ordered_reclaim(struct ordered *value, const struct arena_mark *mark);

/*
 * Removes the first elements. If many are removed and few are left, the time
 * depends only on the remainder.
 */
enum status ordered_remove_first(
    struct ordered *value, uint64_t count, struct error *err) MUST_CHECK;

/* Marks the value as changed, so that it is rewritten. */
enum status ordered_touch(struct ordered *value, struct error *err) MUST_CHECK;

/*
 * Returns true if the command is charged once for each node that it writes, and
 * not for the elements that it inserts: FORMAT.md, "Trees".
 */
bool ordered_counts_once(const struct ordered *value);

/* Charges bytes to the batch's limit: step_expand(). */
void ordered_expand(struct ordered *value, size_t size);

/* Returns true if the value would now be written inline. */
bool ordered_is_small(const struct ordered *value);

/* These set the result and the reply of the command. */
enum status ordered_refuse(struct ordered *value, enum elements_reason reason);
void ordered_reply_number(struct ordered *value, int64_t number);
void ordered_reply_bytes(struct ordered *value, struct slice bytes);
/*
 * Returns how many elements a TAKE pops. Refuses the group if TAKE_SOME is set
 * and the value is empty.
 */
uint64_t ordered_take_count(struct ordered *value);

/* Copies encoded elements to `bytes`, the last one first. */
void ordered_copy_reversed(
    uint8_t *bytes, enum value_type type, struct slice elements);

/* The elements of a list that a search has found. */
struct list_matches {
	uint64_t count;
	uint64_t first; /* the least rank */
	uint64_t end; /* after the greatest rank */
	/*
	 * Their ranks, u64 each, in the order of the search. A search without
	 * hints lists no more than the first LIST_RANKS_MAX.
	 */
	struct buffer ranks;
};

#define LIST_RANKS_MAX 65536u

/*
 * Finds elements of a list that are equal to `wanted`: `count` from the left,
 * or if that is negative from the right; 0: all. `rest` has hints, if anything
 * (common/engine/types/list_hints.h). `out` must be zeroed.
 */
enum status
list_search(struct ordered *value, struct slice wanted, int64_t count,
    struct slice rest, struct list_matches *out, struct error *err) MUST_CHECK;

/* Finds the last LIST_RANKS_MAX of them in a range, from the right. */
enum status
list_search_back(struct ordered *value, struct slice wanted, uint64_t from,
    uint64_t end, struct list_matches *out, struct error *err) MUST_CHECK;

#endif
