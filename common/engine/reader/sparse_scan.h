/*
 * sparse_scan - reads the sparse buckets of a hash
 * (common/engine/types/large.h) by scans of the store. Only for buckets.c and
 * value_view.c.
 *
 * Failure  As in buckets.h. A scan of ELEMENTS_DATABASE fails with STATUS_COLD
 *          where a scan of keys would end its page.
 * Limits   Each scan passes a bounded number of tombstones and tree nodes.
 */
#ifndef COMMON_ENGINE_READER_SPARSE_SCAN_H
#define COMMON_ENGINE_READER_SPARSE_SCAN_H

#include "common/engine/reader/buckets.h"

/* As buckets_read_page(), for a cursor before large_sparse_end(). */
enum status sparse_scan_page(const struct buckets *buckets,
    const struct page_request *request, struct bucket_page *out,
    struct error *err) MUST_CHECK;

/* Requests the next few MiB after the cursor from the disk. */
void sparse_scan_prefetch(const struct buckets *buckets, uint32_t cursor);

enum draw_result {
	DRAW_FOUND, /* in about two of five tries */
	DRAW_MISSED,
	DRAW_ABANDONED, /* it has met too many tombstones or nodes */
};

struct draw {
	enum draw_result result;
	uint32_t bucket; /* if abandoned, a random hash near where it tried */
	uint32_t lookups; /* its cost */
};

/*
 * Tries once to draw a sparse bucket that has an entry, each with the same
 * probability.
 */
enum status sparse_scan_draw(const struct buckets *buckets, struct rng *rng,
    struct draw *out, struct error *err) MUST_CHECK;

#endif
