/*
 * apply_upgrade - the two batches that add FEATURE_APPLY_V2 to a store.
 */
#ifndef COMMON_COMMAND_APPLY_UPGRADE_H
#define COMMON_COMMAND_APPLY_UPGRADE_H

#include "common/base/buffer.h"

/* In the order in which the batches are sent. */
enum apply_upgrade_step {
	APPLY_UPGRADE_REGISTRATION,
	APPLY_UPGRADE_WRITE,
	APPLY_UPGRADE_STEP_COUNT
};

/*
 * Replaces the contents of `out` with the batch of this step. `writer` is a
 * random number, and the same for both steps.
 */
void apply_upgrade_encode(
    enum apply_upgrade_step step, uint64_t writer, struct buffer *out);

#endif
