/*
 * score_range - removes a range of a large sorted set from the set's hash:
 * ZPOPMIN, ZREMRANGEBYSCORE and their like.
 *
 * Private to common/engine/apply. The range may have any size, so its members
 * are not collected. A bucket has the score of each member, and the first and
 * the last element of the range therefore decide which members leave it. Only
 * these two and the numbers of the affected buckets are kept. The batch's
 * expansion limit bounds how many buckets a command may write.
 *
 * Ownership  Memory is the step's.
 */
#ifndef COMMON_ENGINE_APPLY_SORTED_SETS_SCORE_RANGE_H
#define COMMON_ENGINE_APPLY_SORTED_SETS_SCORE_RANGE_H

#include "common/engine/apply/collections/ordered_value.h"

struct bucket_place;

/* A copy of an element, in memory that the next copy uses again. */
struct score_bound {
	struct element element;
	uint8_t *bytes;
	size_t capacity;
};

struct score_range {
	struct ordered *value;
	struct score_bound first;
	struct score_bound last;
	struct bucket_place *buckets; /* NULL: no more are collected */
	uint32_t bucket_count;
	uint32_t bucket_capacity;
};

/* Call before `count` elements leave the tree. */
struct score_range score_range_begin(struct ordered *value, uint64_t count);

/* Notes the next encoded elements that have left the tree. */
void score_range_add(struct score_range *range, struct slice elements);

/* Removes the members from the hash, if the set still needs one. */
enum status
score_range_remove(struct score_range *range, struct error *err) MUST_CHECK;

#endif
