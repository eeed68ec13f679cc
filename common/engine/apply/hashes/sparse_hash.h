/*
 * sparse_hash - converts a large hash to sparse buckets and back, a few buckets
 * with each command (common/engine/types/FORMAT.md, "Sparse hashes").
 *
 * Private to common/engine/apply. In a sparse hash a write copies no other
 * field, and no bucket is split. That pays while values are long. A hash that
 * has lost or replaced most of its fields goes back, so that readers need not
 * pass their tombstones.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_SPARSE_HASH_H
#define COMMON_ENGINE_APPLY_HASHES_SPARSE_HASH_H

#include "common/engine/apply/hashes/large_buckets.h"

/*
 * Call after a command has changed a hash that still has fields, and before
 * bucket_resize_fit(). Does nothing without FEATURE_APPLY_V3.
 */
enum status
sparse_hash_convert(struct bucket_change *change, struct error *err) MUST_CHECK;

#endif
