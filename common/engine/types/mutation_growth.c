#include "common/engine/types/mutation_growth.h"

#include "common/base/arithmetic.h"
#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"

/* The header of a new collection, and the trailer of a stream. */
#define COLLECTION_BYTES 8u
#define TRAILER_BYTES 72u

/* Of a field, in an inline hash or in the root of a large hash's deadlines. */
#define DEADLINE_BYTES 10u

/* A record of a stream without its names: FORMAT.md, "Consumer groups". */
#define RECORD_BYTES 56u

static uint64_t
count_named(struct slice mutation)
{
	struct packed named = elements_named(mutation);
	struct element element;
	uint64_t count = 0;

	while (packed_next(&named, &element))
		count++;
	return count;
}

uint64_t
mutation_growth_none(struct slice mutation)
{
	return 0;
}

uint64_t
mutation_growth_elements(struct slice mutation)
{
	enum value_type type = elements_list_type(mutation);
	uint64_t bytes = mutation.size + COLLECTION_BYTES;

	/* ZADD XX only changes scores, which have a fixed size. */
	if (type == VALUE_SORTED_SET &&
	    (int)elements_mutation_op(mutation) == ORDERED_PUT &&
	    (elements_list_flags(mutation) & ZSET_IF_PRESENT) != 0)
		return 0;
	/* A large sorted set is counted as a hash, which has a size more. */
	if (type == VALUE_SORTED_SET)
		return bytes + count_named(mutation);
	return type == VALUE_STREAM ? bytes + TRAILER_BYTES : bytes;
}

uint64_t
mutation_growth_sum(struct slice mutation)
{
	return mutation_growth_elements(mutation) +
	    (elements_mutation_op(mutation) == ELEMENTS_ADD
		    ? DECIMAL_BYTES_MAX
		    : EXTENDED_BYTES_MAX);
}

/* The deadlines of a large hash count only while they are in its metadata. */
static uint64_t
deadline_bytes(struct slice mutation)
{
	return u64_min(SMALL_BYTES_MAX,
	    mutation.size + count_named(mutation) * DEADLINE_BYTES);
}

uint64_t
mutation_growth_timed_fields(struct slice mutation)
{
	return mutation_growth_elements(mutation) + deadline_bytes(mutation);
}

uint64_t
mutation_growth_deadlines(struct slice mutation)
{
	return field_change_adds(mutation) ? deadline_bytes(mutation) : 0;
}

static bool
open_group_change(struct slice mutation, struct group_change *out)
{
	struct ordered_change ordered;

	return ordered_open(mutation, &ordered) &&
	    group_change_open(&ordered, out);
}

uint64_t
mutation_growth_group(struct slice mutation)
{
	/* The other variants delete a record, or rewrite one. */
	return elements_list_flags(mutation) == GROUP_CREATE
	    ? mutation_growth_elements(mutation) + RECORD_BYTES
	    : 0;
}

uint64_t
mutation_growth_pending_entry(const struct group_change *change)
{
	return 2 * (RECORD_BYTES + change->group.size + change->consumer.size);
}

uint64_t
mutation_growth_delivery(struct slice mutation)
{
	struct group_change change;
	uint64_t entry_bytes;
	uint64_t count_max;

	if (!open_group_change(mutation, &change) ||
	    (change.options & GROUP_CHECK_ONLY) != 0)
		return 0;
	entry_bytes = mutation_growth_pending_entry(&change);
	if (change.variant == DELIVER_CLAIM)
		return (count_named(mutation) - 1) * entry_bytes;
	if ((change.options & (GROUP_HISTORY | GROUP_NO_ACK)) != 0)
		return RECORD_BYTES;
	count_max = DELIVERY_BYTES_MAX / entry_bytes + 2;
	if (change.count > 0)
		count_max = u64_min(count_max, (uint64_t)change.count);
	/* XAUTOCLAIM only gives the two records another consumer. */
	return count_max *
	    (change.variant == DELIVER_READ ? entry_bytes
					    : 2 * change.consumer.size + 2);
}
