/*
 * part_prefetch - loads the buckets and the tree nodes that the next mutations
 * of large collections will need. All mutations descend together, level by
 * level, so that the cache misses of a level overlap.
 *
 * Private to common/engine/apply. It is only a hint: no result depends on it.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_PART_PREFETCH_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_PART_PREFETCH_H

#include "common/engine/types/large.h"
#include "common/engine/types/tree.h"
#include "common/engine/apply/evaluate_private.h"

/* A collection with fewer buckets stays in the processor's caches. */
#define PREFETCH_BUCKETS_MIN 256u

/* A descent searches each node again, which pays only in a set this large. */
#define DESCENT_BUCKETS_MIN 8192u

struct prefetched_mutation {
	const struct large *large;
	struct slice mutation;
	bool is_deferred; /* it needs only its bucket: deferred_edits.h */
};

static inline bool
part_prefetch_pays(const struct large *large)
{
	return large->buckets >= PREFETCH_BUCKETS_MIN;
}

static inline bool
part_prefetch_descends(const struct large *large)
{
	return large_has_index(large->type) &&
	    large->buckets >= DESCENT_BUCKETS_MIN;
}

/* `count` is at most PARTS_LOAD_MAX. */
void part_prefetch(const struct evaluation *evaluation,
    const struct prefetched_mutation *mutations, size_t count);

/* Loads the buckets of the first elements that one command names. */
void part_prefetch_buckets(const struct evaluation *evaluation,
    const struct large *large, struct packed elements);

/* Loads the paths to as many ascending elements of a sorted set. */
void part_prefetch_leaves(const struct evaluation *evaluation, uint64_t version,
    const struct tree *tree, const struct element *const *elements,
    size_t count);

#endif
