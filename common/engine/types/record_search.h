/*
 * record_search - finds the records of a stream (tree_record.h) by their keys.
 *
 * Failure    Errors of the store, and CORRUPT for a malformed node.
 * Ownership  A position borrows its leaf until the next lookup.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_RECORD_SEARCH_H
#define COMMON_ENGINE_TYPES_RECORD_SEARCH_H

#include "common/engine/types/tree_path.h"

struct record_position {
	uint64_t rank; /* of the first record that is not before the key */
	uint64_t first; /* the rank of the first element of the key's leaf */
	struct slice rest; /* of the leaf, from `rank` on */
	bool is_found;
	struct element record; /* at `rank`; empty if the leaf has none */
};

/*
 * Finds the key of a record in a stream that exists. With `is_prefix`,
 * finds the position after all records whose keys begin with it.
 */
enum status stream_find_record(const struct tree *tree, struct slice key,
    bool is_prefix, struct record_position *out, struct error *err) MUST_CHECK;

/* Also records the path, for tree_splice_leaf(). The tree needs an editor. */
enum status record_path_find(const struct tree *tree, struct slice key,
    struct tree_path *path, struct record_position *out,
    struct error *err) MUST_CHECK;

/* Returns true if a greater key than the path's belongs to the same leaf. */
bool record_path_covers(const struct tree_path *path, struct slice key);

/* Moves a position forward to a key that belongs to its leaf. */
enum status record_position_advance(const struct tree *tree, struct slice key,
    struct record_position *position, struct error *err) MUST_CHECK;

#endif
