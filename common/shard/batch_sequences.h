/*
 * batch_sequences - how many sequences a batch takes.
 *
 * The number follows from the batch and its first sequence, and not from its
 * results. So the readers of a journal or of an archived log, which apply
 * nothing, number the batches as the store does.
 */
#ifndef COMMON_SHARD_BATCH_SEQUENCES_H
#define COMMON_SHARD_BATCH_SEQUENCES_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/command/batch.h"
#include "common/command/features.h"

/* Like batch_sequences(), for a batch that has a SLOTS command. */
uint64_t
batch_sequences_with_slots(const struct batch *batch, uint64_t first_sequence);

/*
 * A batch takes one sequence for itself, and one for each command. The batch in
 * which a store becomes a shard also takes all up to the shard's range.
 */
static inline uint64_t
batch_sequences(const struct batch *batch, uint64_t first_sequence)
{
	return UNLIKELY((batch->features & FEATURE_SHARDS) != 0)
	    ? batch_sequences_with_slots(batch, first_sequence)
	    : batch->command_count + UINT64_C(1);
}

#endif
