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

/* A range, as a CUT has it: by rank, or by the scores or members of places. */
struct sorted_set_range {
	uint32_t flags; /* enum sorted_set_flag */
	int64_t first; /* negative: from the end */
	int64_t last;
	struct element from;
	struct element to;
};

/* Which ranks it is. */
enum status sorted_set_find_range(const struct tree *tree,
    const struct sorted_set_range *range, struct tree_range *out,
    struct error *err) MUST_CHECK;

/* Sorts the elements in this order. */
void sorted_set_sort(struct element *elements, size_t count);

#endif
