/*
 * checkpoint_message - storaged's reply to CHECKPOINT: a JSON object of numbers
 * in this order, to which a later release may append others. kvctl displays it,
 * and a replicator reads from it which log entry the checkpoint holds.
 */
#ifndef COMMON_IPC_CHECKPOINT_MESSAGE_H
#define COMMON_IPC_CHECKPOINT_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct checkpoint_message {
	uint64_t sequence; /* everything up to this one is in it */
	uint64_t store_clock_ms;
	uint64_t table_count;
	uint64_t table_bytes;
	uint64_t applied_index; /* of the replicated log; or 0 */
	uint64_t applied_term;
};

void checkpoint_message_encode(
    const struct checkpoint_message *message, struct buffer *out);

/* False if it is none. */
bool
checkpoint_message_decode(struct slice bytes, struct checkpoint_message *out);

#endif
