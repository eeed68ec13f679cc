/*
 * batch_sequences - how many sequences a batch takes.
 *
 * The number follows from the batch and its first sequence, and not from its
 * results. So the readers of a journal or of an archived log, which apply
 * nothing, number the batches as the store does.
 */
#ifndef COMMON_ENGINE_SHARD_BATCH_SEQUENCES_H
#define COMMON_ENGINE_SHARD_BATCH_SEQUENCES_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/features.h"

/* Like batch_sequences(), for a batch that may have a jump. */
uint64_t
batch_sequences_with_jumps(const struct batch *batch, uint64_t first_sequence);

/*
 * A batch takes one sequence for itself, and one for each command. It also
 * takes all up to the target of a jump (common/engine/command/sequence_jump.h).
 */
static inline uint64_t
batch_sequences(const struct batch *batch, uint64_t first_sequence)
{
	return UNLIKELY(
		   (batch->features & (FEATURE_SHARDS | FEATURE_APPLY_V5)) != 0)
	    ? batch_sequences_with_jumps(batch, first_sequence)
	    : batch->command_count + UINT64_C(1);
}

#endif
