/*
 * bucket_resize - splits and merges the buckets of a large collection
 * (common/engine/types/FORMAT.md, "Buckets").
 *
 * Private to common/engine/apply.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_BUCKET_RESIZE_H
#define COMMON_ENGINE_APPLY_HASHES_BUCKET_RESIZE_H

#include "common/engine/apply/hashes/large_buckets.h"

/*
 * Splits or merges buckets to fit the elements. Buckets are merged only when a
 * quarter of them would do, so that the table does not oscillate.
 */
enum status
bucket_resize_fit(struct bucket_change *change, struct error *err) MUST_CHECK;

/* Makes the bucket at large_sparse_end() sparse. *size is what it had. */
enum status bucket_resize_scatter(
    struct bucket_change *change, size_t *size, struct error *err) MUST_CHECK;

/* The rest is for stores without APPLY_V4, which cannot cut a bucket. */

/*
 * Returns true if `result` means that a bucket overflowed, and that all buckets
 * may be split and the change retried. Older format versions refuse it instead.
 */
bool bucket_resize_may_double(
    const struct bucket_change *change, enum group_result result);
enum status bucket_resize_double(
    struct bucket_change *change, struct error *err) MUST_CHECK;

/*
 * Splits buckets until none that the command has written is too large, or until
 * the command may split no more.
 */
enum status bucket_resize_separate(
    struct bucket_change *change, struct error *err) MUST_CHECK;

#endif
