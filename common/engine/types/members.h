/*
 * members - a table of members, each once, numbered in the order in which they
 * came.
 *
 * What goes over many members at once finds them by it: so each value is gone
 * over once, however many are named.
 *
 * Ownership  Members are borrowed; the table is in an arena of the caller's.
 * Limits     As many as it was made for.
 */
#ifndef COMMON_ENGINE_TYPES_MEMBERS_H
#define COMMON_ENGINE_TYPES_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/slice.h"

#define MEMBER_NONE UINT32_MAX

struct members {
	struct slice *list;
	uint32_t count;
	uint32_t *buckets; /* numbers, or MEMBER_NONE; NULL: there are few */
	uint32_t mask;
};

/* For at most `count_max` members. */
void
members_init(struct members *members, struct arena *memory, uint32_t count_max);

/* Its number; adds it if *is_new. */
uint32_t
members_add(struct members *members, struct slice member, bool *is_new);

/* Its number, or MEMBER_NONE. */
uint32_t members_find(const struct members *members, struct slice member);

#endif
