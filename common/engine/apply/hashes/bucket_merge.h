/*
 * bucket_merge - passes over a bucket of a sorted set, removes and adds
 * members on the way, and applies all of that as one edit.
 *
 * Private to common/engine/apply.
 *
 * Ownership  Memory is the step's. No lookup may come between begin and finish.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_BUCKET_MERGE_H
#define COMMON_ENGINE_APPLY_HASHES_BUCKET_MERGE_H

#include "common/engine/apply/hashes/large_buckets.h"

struct bucket_merge {
	struct bucket_change *hash;
	uint32_t bucket;
	uint32_t count; /* of elements, after the changes so far */
	struct packed rest; /* not passed yet */
	size_t last_offset; /* of the element that was passed last */
	struct row_edit edit; /* from the first change to the last */
	uint8_t *inserted; /* its bytes */
	bool is_changed;
};

/* `added_bytes_max` bounds the encoded size of the added elements. */
enum status
bucket_merge_begin(struct bucket_merge *merge, struct bucket_change *hash,
    uint32_t bucket, size_t added_bytes_max, struct error *err) MUST_CHECK;

/* Passes the next element. Returns false at the end, or if it is malformed. */
static inline bool
bucket_merge_next(struct bucket_merge *merge, struct element *out)
{
	merge->last_offset = merge->edit.row.size - merge->rest.elements.size;
	if (merge->rest.count == 0 ||
	    !element_take(&merge->rest.elements, VALUE_HASH, out))
		return false;
	merge->rest.count--;
	return true;
}

static inline void
bucket_merge_skip_rest(struct bucket_merge *merge)
{
	merge->rest = (struct packed){0};
}

/* Removes the element that was passed last. */
void bucket_merge_remove(struct bucket_merge *merge);

/* Adds an element after those that were passed. */
void
bucket_merge_add(struct bucket_merge *merge, const struct element *element);

/* Writes the bucket, even if nothing has changed. */
void bucket_merge_finish(const struct bucket_merge *merge);

#endif
