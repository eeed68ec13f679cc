/*
 * bucket_search - finds the buckets of a large value that may have elements, in
 * a range of hashes and in their order. A sparse hash has too many to try each.
 *
 * Private to common/engine/apply, and not for overlays. It merges the keys of
 * the store with those that the batch has written.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_BUCKET_SEARCH_H
#define COMMON_ENGINE_APPLY_HASHES_BUCKET_SEARCH_H

#include "common/engine/apply/hashes/large_buckets.h"

struct bucket_search {
	const struct bucket_change *change;
	uint64_t next; /* the hashes before it have been searched */
	uint64_t end;
	uint64_t stored; /* the store's next bucket, or `end` */
	bool has_stored;
	struct buffer written; /* an ascending array of uint32_t */
};

/*
 * Begins a search from `start` to `end`, which is at most 2^32. The batch must
 * not have written the value before the command `first_sequence`. Buckets that
 * are created from now on are not found.
 */
void bucket_search_init(struct bucket_search *search,
    const struct bucket_change *change, uint64_t start, uint64_t end,
    uint64_t first_sequence);

/* *out is `end` if none is left. The batch may have emptied the bucket. */
enum status bucket_search_next(
    struct bucket_search *search, uint64_t *out, struct error *err) MUST_CHECK;

void bucket_search_deinit(struct bucket_search *search);

#endif
