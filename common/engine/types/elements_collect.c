/* The encoding of COLLECT, the mutation of the collector: elements.h. */
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"

/* The flags of a COLLECT, after its first byte and two numbers. */
#define COLLECT_HAS_ALL 1u
#define COLLECT_IS_LAST 2u

void
elements_collect(struct buffer *mutation, const struct collection *collection)
{
	elements_begin(mutation, ELEMENTS_COLLECT, VALUE_HASH);
	u64_append(mutation, collection->version);
	u64_append(mutation, collection->due_ms);
	buffer_append_byte(mutation,
	    (uint8_t)((collection->has_all ? COLLECT_HAS_ALL : 0) |
		(collection->is_last ? COLLECT_IS_LAST : 0)));
	buffer_append_slice(mutation, collection->buckets);
}

bool
elements_collection(struct slice mutation, struct collection *out)
{
	uint8_t flags;

	if (elements_mutation_op(mutation) != ELEMENTS_COLLECT ||
	    !u8_take(&mutation, &flags) ||
	    !u64_take(&mutation, &out->version) ||
	    !u64_take(&mutation, &out->due_ms) || !u8_take(&mutation, &flags))
		return false;
	out->has_all = (flags & COLLECT_HAS_ALL) != 0;
	out->is_last = (flags & COLLECT_IS_LAST) != 0;
	out->buckets = mutation;
	return flags <= (COLLECT_HAS_ALL | COLLECT_IS_LAST) &&
	    mutation.size % sizeof(uint32_t) == 0 &&
	    mutation.size <= COLLECTION_BUCKETS_MAX * sizeof(uint32_t);
}
