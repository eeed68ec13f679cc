/*
 * member_heap - yields the members of a table in the order of a sorted set.
 * Unlike a sort, it can do that in steps of bounded work.
 *
 * Ownership  The members and the scores are borrowed.
 */
#ifndef FRONTEND_REDIS_BULK_MEMBER_HEAP_H
#define FRONTEND_REDIS_BULK_MEMBER_HEAP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/engine/types/members.h"

struct member_heap {
	const struct members *members;
	const double *scores; /* by the numbers of the members */
	uint32_t *numbers; /* NULL until it is initialized */
	uint32_t count;
	uint32_t unordered_count; /* of the first positions */
};

void member_heap_init(struct member_heap *heap, const struct members *members,
    const double *scores, struct arena *memory);

/* Orders up to `count` more positions. Returns true once all are ordered. */
bool member_heap_order(struct member_heap *heap, uint32_t count);

/* Removes the least member of an ordered heap, and returns its number. */
uint32_t member_heap_pop(struct member_heap *heap);

#endif
