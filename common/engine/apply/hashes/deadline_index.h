/*
 * deadline_index - the tree of field deadlines of a large hash, while a
 * command changes the hash.
 *
 * Private to common/engine/apply. The tree is that of a sorted set whose
 * members are the fields and whose scores are their deadlines. A command
 * collects its changes, and then applies them in order, adjacent ones in one
 * splice.
 *
 * Failure  A damaged tree fails with CORRUPT, and leaves tree.has_failed false.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_DEADLINE_INDEX_H
#define COMMON_ENGINE_APPLY_HASHES_DEADLINE_INDEX_H

#include "common/base/buffer.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/large_nodes.h"

/* Must not be copied. */
struct deadline_index {
	struct step *step;
	struct large *large;
	struct large_nodes tree;
	struct arena memory; /* of the pending changes */
	struct arena scratch; /* of one splice */
	struct buffer removed; /* arrays of struct element */
	struct buffer added;
	struct buffer root;
};

/* `large` is borrowed, and its root is valid until deinit. */
void deadline_index_init(
    struct deadline_index *index, struct step *step, struct large *large);
void deadline_index_deinit(struct deadline_index *index);

/* Records that a field changes its deadline; 0: none. Copies the name. */
void deadline_index_move(struct deadline_index *index, struct slice name,
    uint64_t old_ms, uint64_t new_ms);

/* Applies the recorded changes to the tree and to the metadata. */
enum status deadline_index_commit(struct deadline_index *index,
    enum group_result *result, struct error *err) MUST_CHECK;

/*
 * Finds the tag of the step's key, which is a hash with deadlines. It is 0 if
 * the tree is damaged.
 */
enum status deadline_index_find_tag(
    struct step *step, uint64_t *out, struct error *err) MUST_CHECK;

#endif
