/*
 * offline_tree - the elements of a large list, sorted set or stream, as far as
 * its tree can be read (common/engine/types/tree.h).
 *
 * If tables were lost, nodes are missing or appear in an older version. The
 * remaining nodes are walked in order, and none is trusted twice.
 */
#ifndef STORAGED_INSPECT_OFFLINE_TREE_H
#define STORAGED_INSPECT_OFFLINE_TREE_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/types/large.h"
#include "common/engine/types/packed.h"
#include "storaged/inspect/offline_store.h"

/* The totals of the walk, and the amount of damage found. */
struct offline_tree {
	uint64_t count; /* of elements */
	uint64_t record_count; /* of these: common/engine/types/tree_record.h */
	uint64_t bytes; /* as the head counts them */
	uint64_t digest; /* of members and scores, whatever their order */
	/*
	 * Nodes that are missing, cannot be read, or have other elements than
	 * the ones above them say.
	 */
	uint64_t damaged_nodes;
};

/* Shows `on_leaf`, unless it is NULL, the elements of each leaf. */
enum status offline_tree_read(const struct offline_store *store,
    const struct large *large, offline_on_part *on_leaf, void *context,
    struct offline_tree *out, struct error *err) MUST_CHECK;

/* Returns the element's contribution to a digest. */
uint64_t offline_tree_digest(const struct element *element);

#endif
