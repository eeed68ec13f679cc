#include "common/engine/types/members.h"

#include <string.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/types/packed.h"

/* Up to this many members are searched linearly, which is faster. */
#define FEW 8u

void
members_init(struct members *members, struct arena *memory, uint32_t count_max)
{
	uint32_t bucket_count = 2 * FEW;

	*members = (struct members){
	    .list = arena_new(memory, (count_max + 1) * sizeof(struct slice))};
	if (count_max <= FEW)
		return;
	while (bucket_count < 2 * count_max)
		bucket_count *= 2;
	members->mask = bucket_count - 1;
	members->buckets =
	    arena_new(memory, bucket_count * sizeof(*members->buckets));
	memset(members->buckets, 0xff, bucket_count * sizeof(uint32_t));
}

/*
 * Returns the member's bucket, or the empty one where it belongs. The hash is
 * seeded with the table's address, which clients cannot know, so they cannot
 * force collisions. Nothing that is written depends on the seed.
 */
static inline uint32_t *
bucket_of(const struct members *members, struct slice member)
{
	uint64_t at = checksum64(member, (uintptr_t)members->buckets);

	for (;; at++) {
		uint32_t *bucket = &members->buckets[at & members->mask];

		if (*bucket == MEMBER_NONE ||
		    member_equal(members->list[*bucket], member))
			return bucket;
	}
}

static uint32_t
find_among_few(const struct members *members, struct slice member)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (member_equal(members->list[i], member))
			return i;
	return MEMBER_NONE;
}

uint32_t
members_find(const struct members *members, struct slice member)
{
	return members->buckets != NULL ? *bucket_of(members, member)
					: find_among_few(members, member);
}

uint32_t
members_add(struct members *members, struct slice member, bool *is_new)
{
	uint32_t *bucket =
	    members->buckets != NULL ? bucket_of(members, member) : NULL;
	uint32_t number =
	    bucket != NULL ? *bucket : find_among_few(members, member);

	*is_new = number == MEMBER_NONE;
	if (!*is_new)
		return number;
	if (bucket != NULL)
		*bucket = members->count;
	members->list[members->count] = member;
	return members->count++;
}
