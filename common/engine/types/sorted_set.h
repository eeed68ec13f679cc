/*
 * sorted_set - the order of a sorted set: by score, then by member.
 *
 * A score is a double other than NaN, stored as the 8-byte value of an element.
 * -0 and 0 compare equal.
 */
#ifndef COMMON_ENGINE_TYPES_SORTED_SET_H
#define COMMON_ENGINE_TYPES_SORTED_SET_H

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree.h"

/* <0, 0 or >0 */
static inline int
sorted_set_compare(const struct element *a, const struct element *b)
{
	double x = score_load(a->value);
	double y = score_load(b->value);

	return x < y ? -1 : x > y ? 1 : slice_compare(a->member, b->member);
}

/* A range by rank, by score or by member. A CUT sets the first five fields. */
struct sorted_set_range {
	uint32_t flags; /* enum sorted_set_flag */
	int64_t first; /* negative: from the end */
	int64_t last;
	struct element from;
	struct element to;
	bool is_backwards; /* ranks and the offset count from the greatest */
	bool has_limit;
	uint64_t offset; /* elements of the range that are skipped */
	uint64_t limit; /* the most that are selected after those */
};

static inline bool
sorted_set_range_is_by_rank(const struct sorted_set_range *range)
{
	return (range->flags & (ZSET_BY_SCORE | ZSET_BY_MEMBER)) == 0;
}

/* Finds the ranks that the range selects. */
enum status sorted_set_find_range(const struct tree *tree,
    const struct sorted_set_range *range, struct tree_range *out,
    struct error *err) MUST_CHECK;

/* Sorts the elements in this order. */
void sorted_set_sort(struct element *elements, size_t count);

#endif
