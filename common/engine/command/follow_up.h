/*
 * follow_up - the marker by which a commit declares that a full quota has
 * admitted it only as the follow-up of a pop, and how much it adds. So every
 * node can keep those bytes out of the allowance
 * (storaged/usage/quota_policy.h).
 *
 * The marker is an unconditional CHECK, which has no effect in any release. Its
 * key has the form of a staged value's, so clients cannot send it.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_COMMAND_FOLLOW_UP_H
#define COMMON_ENGINE_COMMAND_FOLLOW_UP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"

struct follow_up {
	uint32_t database;
	uint32_t bytes;
};

/* Returns false if the batch has no room. */
bool
follow_up_add(struct batch_builder *out, struct follow_up follow_up) MUST_CHECK;

/* Returns false if the command is not such a marker. */
bool follow_up_decode(const struct command *command, struct follow_up *out);

#endif
