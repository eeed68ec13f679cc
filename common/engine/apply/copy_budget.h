/*
 * copy_budget - bounds the copies that commands cause beyond the bytes that
 * step_expand() charges (common/engine/types/FORMAT.md, "The copy budget").
 *
 * Private to common/engine/apply. A small command may copy a huge neighbour: in
 * the bucket of a sorted set, in the tree of field deadlines, or by a split, a
 * merge or a conversion of buckets. Each copy takes memory until the batch
 * ends. Work that can wait is left to a later batch, so that hardly any command
 * is refused.
 *
 * All of this needs FEATURE_APPLY_V4, and its constants are part of the format.
 */
#ifndef COMMON_ENGINE_APPLY_COPY_BUDGET_H
#define COMMON_ENGINE_APPLY_COPY_BUDGET_H

#include "common/base/attributes.h"
#include "common/engine/command/batch.h"
#include "common/base/limits.h"
#include "common/engine/apply/evaluation.h"

/* Smaller parts do not count: the write set reuses their memory. */
#define COPY_COUNTED_BYTES_MIN 3072u

/* A bulk load copies each of its bytes a few times. */
#define COPY_BYTES_PER_BATCH_BYTE 4u

/* Beyond this excess, splits wait, and merges move no large bucket. */
#define COPY_RESIZE_BYTES_MAX (16u << 20)

/* Beyond this excess, the batch ends. */
#define COPY_BATCH_BYTES_MAX BATCH_EXPANSION_BYTES_MAX

static inline bool
copy_budget_exceeds(const struct evaluation *evaluation,
    const struct expansion *expansion, uint64_t excess_bytes)
{
	return UNLIKELY(expansion->copied_bytes > excess_bytes) &&
	    evaluation->is_apply_v4 &&
	    expansion->copied_bytes - excess_bytes > expansion->bytes +
		COPY_BYTES_PER_BATCH_BYTE * evaluation->batch->commands.size;
}

#endif
